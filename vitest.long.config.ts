/** The tests that take minutes (`npm run test:long`): everything else is as in vitest.config.ts. */
import { defineConfig } from 'vitest/config';
import { LongestFirst } from './test/support/longest-first.ts';
import base from './vitest.config.ts';

const { projects: _, ...shared } = base.test!;

/**
 * Node loads the tests that simulate and search in their own process. Vite's module runner turns each use of an imported name into
 * the call of a getter, which makes them 10 to 20 % slower.
 */
const computing = [
  'test/{actors,analysis,canaries,checker,host,ml,protocols}/**/*.long.test.ts',
  'test/scenarios/!(stolen-device).long.test.ts', // That one replaces a module, which takes Vite.
  'test/gallery.long.test.ts',
];
const loadedByNode = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ['--import', new URL('test/support/own-package.ts', import.meta.url).href],
};

export default defineConfig({
  test: {
    ...shared,
    projects: [
      { extends: true, test: { name: 'computing', include: computing, ...loadedByNode } },
      { extends: true, test: { name: 'others', include: ['test/**/*.long.test.ts'], exclude: computing } },
    ],
    // One of them measures the memory of its process, which must be its own.
    isolate: true,
    sequence: { shuffle: { files: false, tests: true }, sequencer: LongestFirst },
    testTimeout: 1_200_000,
  },
});
