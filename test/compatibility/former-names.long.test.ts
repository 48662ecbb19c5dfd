/** A checkout generates the modules of former names as they are loaded. package.long.test.ts tries the package's. */
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { sourceRoot } from '../../src/scenario/roles/stored-roles.ts';
import { orrery } from '../end-to-end/orrery-process.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { promisedValuesProgram } from './promised-values.ts';

test('a checkout gives every promised value to `import` and to `require`', () => {
  const file = join(temporaryFolder(), 'promised.mjs');
  writeFileSync(file, promisedValuesProgram(sourceRoot, '.ts'));
  expect(spawnSync(process.execPath, [file], { encoding: 'utf8' })).toMatchObject({ stderr: '', status: 0 });
});

test('a role file with former names runs, is hunted in other processes, and replays from its copy', async () => {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'gossiper.ts'),
    `import { ok } from 'node:assert';
import { oneDecreeAtEachIndex } from 'orrery/protocols/round-commit/invariants';
import * as byPath from ${JSON.stringify(relative(folder, join(sourceRoot, 'protocols/raft/invariants.ts')))};
ok(oneDecreeAtEachIndex === byPath.oneEntryAtEachIndex && oneDecreeAtEachIndex === byPath.oneDecreeAtEachIndex);
export { gossiper as default } from 'orrery/actors/gossiper';
`,
  );
  writeFileSync(
    join(folder, 'rumours.yaml'),
    `name: rumours
roles: { gossiper: ./gossiper.ts }
nodes: { gossiper: 3 }
expect: [{ sometimes: a rumour was heard from another }]
`,
  );
  const succeed = async (...words: string[]): Promise<void> => {
    const { stdout, stderr, exitCode } = await orrery(words, { folder });
    expect(exitCode, stdout + stderr).toBe(0);
  };
  await succeed('run', 'rumours.yaml', '--out', 'stored');
  await succeed('hunt', 'rumours.yaml', '--seeds', '1..2', '--jobs', '2');
  rmSync(join(folder, 'gossiper.ts'));
  await succeed('replay', 'stored');
});
