/** The bugs of docs/guides/package-bugs.md: each fails simulated and over real sockets, and its twin passes in both. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { runScenario } from '../../src/testing/testing.ts';
import { orrery } from '../end-to-end/orrery-process.ts';
import { installPackages, packagesFolder } from '../support/programs/published-packages.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { bugs, runForReal, type Bug } from './packages/for-real.ts';

beforeAll(installPackages);

/** A machine that stalls for seconds lets a package's own timers hide its bug, or end the patience of its twin. */
const realAttemptsMax = 5;

async function outcomeForReal(bug: Bug, isTwin: boolean, expected: string): Promise<string> {
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  for (let attempt = 1; ; attempt += 1) {
    const outcome = await runForReal(bug, isTwin, ended.signal);
    if (outcome.includes(expected) || attempt === realAttemptsMax || ended.signal.aborted) return outcome;
  }
}

test('the page lists these bugs', () => {
  const page = readFileSync(join(repositoryRoot, 'docs/guides/package-bugs.md'), 'utf8');
  expect(page.split('\n## ')[0]!.match(/(?<=^\| `)[a-z-]+/gmu)).toEqual(Object.keys(bugs));
});

test('a hunt finds the bug of aedes without a written fault', async () => {
  const words = [
    'hunt',
    join(packagesFolder, 'bugs/aedes-hunt.yaml'),
    ...'--search guided --first --jobs 1 --runs 200'.split(' '),
  ];
  const { stdout, stderr } = await orrery(words, { folder: temporaryFolder() });
  expect(stdout, stderr + stdout).toContain('was delivered twice');
});

describe.each(Object.entries(bugs))('%s', (name, bug) => {
  const file = join(packagesFolder, 'bugs', `${name}.yaml`);

  test('fails simulated, and its twin passes', async () => {
    const { verdict, findings } = await runScenario(file);
    expect(verdict).toBe('crash');
    expect(findings[0]!.message).toContain(bug.error);
    const twin = await runScenario(file, { set: { [`roles.${bug.mended}.env.TWIN`]: 'yes' } });
    expect([twin.verdict, twin.findings]).toEqual(['pass', []]);
  });

  test('fails over real sockets, and its twin passes', async () => {
    expect(await outcomeForReal(bug, false, bug.error)).toContain(bug.error);
    expect(await outcomeForReal(bug, true, 'recovered')).toBe('recovered');
  });
});
