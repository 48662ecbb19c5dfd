/** The files and commands of the guide to operations, in a folder outside of the checkout. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readGuideWithCases } from '../docs/pages.ts';

const page = readGuideWithCases('operations');
const commands = Array.from(
  page.matchAll(/^npx orrery (.+?) {2}# (.+)$/gmu),
  ([, command, says]) => [command!, says!] as const,
);
const folder = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-operations-'));

function said(command: string, script = 'bin/orrery.mjs'): string {
  const words = command.replaceAll("'", '').split(' ');
  const { stdout, stderr } = spawnSync(process.execPath, [resolve(script), ...words], {
    cwd: folder,
    encoding: 'utf8',
  });
  return stdout + stderr;
}

beforeAll(() => {
  for (const [, name, text] of page.matchAll(/^```(?:ts|yaml)\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu)) {
    writeFileSync(join(folder, name!), text!);
  }
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('the types of the examples are right', () => {
  const compilerOptions = { incremental: false, tsBuildInfoFile: null, typeRoots: [resolve('node_modules/@types')] };
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({ extends: resolve('tsconfig.json'), compilerOptions, include: ['*.ts'] }),
  );
  expect(said('-p .', 'node_modules/typescript/bin/tsc')).toBe('');
});

test.each(commands)('orrery %s', (command, says) => expect(said(command)).toContain(says));

test('the failure of a hunt with a generator is explained and shrunk after that file is gone', () => {
  writeFileSync(join(folder, 'gone.ts'), readFileSync(join(folder, 'appends.ts')));
  const scenario = 'load.yaml --set shelf.hasty=true --set workload={"generator":"./gone.ts"}';
  const [, seed] = /--seed (\d+)/u.exec(said(`hunt ${scenario} --seeds 1..10`))!;
  expect(said(`run ${scenario} --seed ${seed} --out failed --no-report`)).toContain('verdict=fail');
  rmSync(join(folder, 'gone.ts'));
  expect(said('why failed')).toMatch(/operation get c\d-\d+ \{key:.\}.* answered: null/u);
  expect(said('shrink failed')).toMatch(/shrink=minimal .* calls=\d+\.\.2 /u);
  expect(readFileSync(join(folder, 'failed.shrunk.yaml'), 'utf8')).not.toContain('gone.ts');
});

test('--pure finds a generator that counts outside of its memory', () => {
  const text = "let count = 0;\nexport default () => ({ name: 'get', input: { key: String((count += 1)) } });";
  writeFileSync(join(folder, 'counting.ts'), text);
  expect(said('run load.yaml --pure --no-report --set workload={"generator":"./counting.ts"}')).toContain(
    'keep its state in `memory`',
  );
});
