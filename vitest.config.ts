/**
 * How test files run. test/run.ts chooses them; `npx vitest run FILE` runs any one.
 *
 * Node loads them itself, with the code cache of the command line: Vite's module runner would transform every file at
 * every run, and makes each imported name a getter. A worker keeps its modules from one file to the next, so a test
 * must restore any state that it changes.
 */
import { readFileSync } from 'node:fs';
import { delimiter } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitest/config';
import { pythonStartFolder } from './test/support/python.ts';
import { entrySources } from './test/support/releases/entry-sources.ts';
import { testSeed } from './test/support/seed.ts';
import { testFiles } from './test/tiers/files.ts';
import { CountingReporter } from './test/tiers/reporter.ts';
import { SeededSequencer } from './test/tiers/sequencer.ts';
import { isLong } from './test/tiers/tiers.ts';
import { findWorkerGroup } from './test/tiers/workers.ts';

const list = process.env['ORRERY_TEST_LIST'];
const files = list === undefined ? testFiles() : readFileSync(list, 'utf8').split('\n');

/** These replace a module or its exports, which takes Vite. */
const mocking = new Set([
  'test/apps/peers/seed-links.test.ts',
  'test/apps/tunnels/carrying/first-contact.test.ts',
  'test/live/node/storage/journal.test.ts',
  'test/platform/wide-vectors.test.ts',
  'test/protocols/chain/ledger/state-tree.test.ts',
  'test/scenarios/stolen-device.long.test.ts',
]);
const [mocked, plain] = [files.filter((file) => mocking.has(file)), files.filter((file) => !mocking.has(file))];

// Coverage is reported by offsets into files, which the code cache shifts.
const cache = process.argv.includes('--coverage') ? [] : ['src/platform/code-cache/loader.ts'];
const loadedByNode = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: [
    ...[...cache, 'test/support/own-package.ts'].map((path) => `--import=${new URL(path, import.meta.url).href}`),
    '--disable-warning=MODULE_TYPELESS_PACKAGE_JSON', // Tests write role files into folders without a package.json.
  ],
};

// No test is about speed, so this limit only ends what hangs, also on a busy machine.
const timeoutMs = 600_000;

/** The files without a group have a process each. They come first, because the costliest files are among them. */
const longProjects = [...Map.groupBy(plain.filter(isLong), findWorkerGroup)]
  .toSorted(([a = ''], [b = '']) => a.localeCompare(b))
  .map(([group, include]) => ({
    extends: true as const,
    test: {
      name: group === undefined ? 'long' : `long ${group}`,
      include,
      isolate: group === undefined,
      testTimeout: 2 * timeoutMs,
      ...loadedByNode,
    },
  }));

export default defineConfig({
  test: {
    projects: [
      ...longProjects,
      { extends: true, test: { name: 'mocked', include: mocked, testTimeout: 2 * timeoutMs } },
      {
        extends: true,
        test: { name: 'shared', include: plain.filter((file) => !isLong(file)), isolate: false, ...loadedByNode },
      },
    ],
    alias: [...entrySources].map(([name, url]) => ({
      find: new RegExp(`^${name}$`, 'u'),
      replacement: fileURLToPath(url),
    })),
    env: {
      ORRERY_TEST_SEED: String(testSeed),
      // How much of a failure's story is found depends on the machine's speed, so tests of it set their own time.
      ORRERY_STORY_SECONDS: '0',
      PYTHONPATH: [pythonStartFolder, process.env['PYTHONPATH'] ?? []].flat().join(delimiter),
    },
    globalSetup: ['test/tiers/made-once.ts'],
    setupFiles: ['test/tiers/setup.ts'],
    maxWorkers: 2,
    sequence: { seed: testSeed, shuffle: { files: false, tests: true }, sequencer: SeededSequencer },
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    reporters: [new CountingReporter()],
    coverage: {
      provider: 'v8',
      include: ['src/kernel/**', 'src/authoring/protocols/**', 'src/protocols/**', 'src/judge/**'],
      reporter: ['text-summary'],
      reportOnFailure: true,
      thresholds: { lines: 95 },
    },
  },
});
