/** The bugs of Automerge and Helia in docs/guides/package-bugs.md: simulated, and in real processes with a cut file. */
import { spawnSync } from 'node:child_process';
import { globSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { runScenario } from '../../src/testing/testing.ts';
import { installPackagesOf } from '../support/programs/published-packages.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const folder = join(import.meta.dirname, 'stores');

beforeAll(() => installPackagesOf(folder));

describe.each([
  { name: 'automerge', error: 'unable to parse chunk', damaged: 'data/**/snapshot/*', bytesLeft: 512 },
  { name: 'helia', error: 'Invalid datastore version', damaged: 'data/version.data', bytesLeft: 0 },
])('$name', ({ name, error, damaged, bytesLeft }) => {
  test('fails after a simulated loss of power, and its twin passes', async () => {
    const file = join(folder, `${name}.yaml`);
    expect((await runScenario(file)).findings[0].message).toContain(error);
    expect((await runScenario(file, { set: { 'roles.store.env.TWIN': 'yes' } })).verdict).toBe('pass');
  });

  test('fails in a real process if its file is cut', () => {
    const cwd = temporaryFolder();
    const start = () => spawnSync(process.execPath, [join(folder, `${name}.mjs`), 'once'], { cwd, encoding: 'utf8' });
    expect(start().stdout).toContain('stored');
    expect(start().stdout).toContain('recovered');

    const files = globSync(damaged, { cwd }).map((path) => join(cwd, path));
    expect(statSync(files[0]).size).toBeGreaterThan(bytesLeft);
    for (const path of files) truncateSync(path, bytesLeft);
    expect(start().stderr).toContain(error);
  });
});
