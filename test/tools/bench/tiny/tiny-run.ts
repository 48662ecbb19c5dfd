/** Runs `npm run bench -- --tiny`, and checks that it gives figures. Their values decide nothing. */
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, vi, type TestContext } from 'vitest';
import { isolated } from '../../../../tools/bench/flower.ts';
import { packedTarball } from '../../../end-to-end/deployed/packed-package.ts';
import { hasSwiftShader, useSwiftShader } from '../../../support/learning/swiftshader.ts';
import { programOrSkip } from '../../../support/outside-programs.ts';
import { skipWithout } from '../../../support/platform.ts';
import { needs } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

/** Saves most of the time that a benchmark takes to start. */
const useCodeCache = `--import=${new URL('../../../../src/platform/code-cache/loader.ts', import.meta.url).href}`;

const needsFlower = (context: TestContext, ...modules: string[]): void => needsIsolated(context, 'flwr', ...modules);

function needsIsolated(context: TestContext, ...modules: string[]): void {
  skipWithout('linux');
  for (const name of modules) needs(context, name);
  const { status } = spawnSync('unshare', [...isolated, 'ip', 'link']);
  context.skip(status !== 0, 'needs network namespaces, with unshare and ip');
}

/** By benchmark: provides what it needs from outside, or skips its test. */
const preparations: Readonly<Record<string, (context: TestContext) => void | Promise<void>>> = {
  flower: (context) => needsFlower(context, 'ray', 'torch'),
  'flower-hunt': (context) => needsFlower(context),
  'flower-run': (context) => needsFlower(context, 'ray'),
  'large-models': (context) => needsFlower(context, 'ray'),
  'large-live-flower': (context) => needsFlower(context),
  'large-live-scaling': (context) => needsIsolated(context, 'numpy'),
  'plain-loop': (context) => needsIsolated(context, 'torch'),
  'plain-loop-cnn': (context) => needsIsolated(context, 'torch'),
  'plain-loop-table': (context) => needsIsolated(context, 'torch'),
  features: (context) => needsIsolated(context, 'pandas', 'sklearn'),
  pfl: (context) => needsIsolated(context, 'pfl', 'torch'),
  byzfl: (context) => needsIsolated(context, 'byzfl', 'torch'),
  pytorch: (context) => needs(context, 'torch'),
  simpy: (context) => needs(context, 'simpy'),
  trainer: (context) => needs(context, 'numpy'),
  'llama-cpp': (context) => programOrSkip(context, 'llama-bench'),
  'language-accuracy': ({ skip }) => skip(!process.env['ORRERY_TEST_MODELS'], 'needs ORRERY_TEST_MODELS'),
  explorer: async ({ skip }) => {
    const { chromiumPath } = await import('../../../report/chromium.ts'); // It loads Playwright.
    skip(chromiumPath === undefined, 'needs Chromium');
  },
  webgpu: ({ skip }) => {
    skip(!hasSwiftShader, 'needs SwiftShader');
    useSwiftShader();
  },
  'lossy-ring-installed': () => {
    vi.stubEnv('ORRERY_TEST_TARBALL', packedTarball());
    onTestFinished(() => void vi.unstubAllEnvs());
  },
};

/** Fails unless the text that `--json` wrote has a figure, and each figure has three finite numbers. */
export function expectFigures(json: string): void {
  let figures = 0;
  JSON.parse(json, (key, value: unknown) => {
    // JSON has null for a number that is not finite, and for the median of no values.
    expect(value, `${key} in ${json}`).not.toBeNull();
    if (key === 'median') figures += 1;
    return value;
  });
  expect(figures, 'the number of figures').toBeGreaterThan(0);
}

/** Runs a benchmark in an empty folder, checks its exit code and figures, and gives what it printed. */
export async function expectTinyRun(
  name: string,
  context: TestContext,
  flags: readonly string[] = [],
): Promise<string> {
  skipWithout('linux');
  await preparations[name]?.(context);

  const cwd = temporaryFolder();
  const main = join(repositoryRoot, 'tools/bench/main.ts');
  const words = [useCodeCache, main, '--tiny', '--only', name, '--json', 'figures.json', ...flags];
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd, signal: context.signal });

  expect(stdout).toContain('Its figures mean nothing');
  expectFigures(readFileSync(join(cwd, 'figures.json'), 'utf8'));
  return stdout;
}
