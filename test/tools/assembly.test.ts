import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { assemblyModules, compiledText } from '../support/learning/compiled-kernels.ts';

test.each(assemblyModules)('what is kept of $source is what its source compiles to', async (one) => {
  expect(readFileSync(one.file, 'utf8')).toBe(await compiledText(one));
});
