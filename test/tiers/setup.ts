/** Runs before each test file: seeds fast-check, and measures what the file costs. */
import { configureGlobal } from 'fast-check';
import { TestRunner, afterAll } from 'vitest';
import { testSeed } from '../support/seed.ts';
import { processorSeconds } from './costs.ts';

declare module 'vitest' {
  interface TaskMeta {
    processorSeconds?: number;
  }
}

configureGlobal({ seed: testSeed });

const { file } = TestRunner.getCurrentSuite();
const before = processorSeconds();
afterAll(() => {
  file.meta.processorSeconds = processorSeconds() - before;
});
