/**
 * How the tests run: two workers, files and tests in a shuffled order, one quiet reporter.
 *
 * The seed of the order is printed first; `npm test -- --sequence.seed=N` takes the same order again.
 * A worker keeps what it has loaded from one file to the next, since to load and to compile the same
 * modules for each of them would cost a quarter of the time; so a test must restore any module
 * state that it changes. test/run.mjs switches coverage on for the first project alone. Files named
 * *.long.test.ts take minutes and belong to vitest.long.config.ts.
 */
import { fileURLToPath } from 'node:url';
import { configDefaults, defineConfig } from 'vitest/config';
import { CountingReporter } from './test/support/reporter.ts';

/**
 * The tests of the folders whose code is pure. They cover nearly all of it and run with coverage. Tests that explore
 * thousands of states add no coverage, and collecting it makes them 50 % slower.
 */
const pureFolders = [
  'test/{judge,kernel,protocols}/**/!(acceptance|echoes|proof|random).test.ts',
  // The acts of a chain are tested through the roles that call them.
  'test/actors/chain/{validator,client/*}.test.ts',
];
const exclude = [...configDefaults.exclude, 'test/**/*.long.test.ts'];

export default defineConfig({
  test: {
    projects: [
      { extends: true, test: { name: 'pure folders', include: pureFolders, exclude } },
      { extends: true, test: { name: 'other folders', include: ['test/**/*.test.ts'], exclude: [...exclude, ...pureFolders] } },
    ],
    alias: [{ find: /^orrery$/u, replacement: fileURLToPath(new URL('src/index.ts', import.meta.url)) }],
    maxWorkers: 2,
    isolate: false,
    sequence: { shuffle: true },
    // No test is about speed, so these limits only end what hangs: a machine that has twenty other processes to serve
    // takes ten times as long as a quiet one.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    reporters: [new CountingReporter()],
    coverage: {
      provider: 'v8',
      include: ['src/kernel/**', 'src/protocols/**', 'src/judge/**'],
      reporter: [['text', { skipFull: true }]],
      reportOnFailure: true,
      thresholds: { lines: 95 },
    },
  },
});
