/** Data that scikit-learn makes for all tests of a file, because importing it takes longer than most trainings. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, type TestContext } from 'vitest';
import { needs } from '../../../support/python.ts';

/** Returns the function that gives a test the data. Its first call lets `write` fill a folder, which no test may change. */
export function dataForFile<Data>(write: (folder: string) => Data): (context: TestContext) => Data {
  let data: Data | undefined;
  let folder: string | undefined;
  afterAll(() => {
    if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
  });
  return (context) => {
    if (data !== undefined) return data;
    needs(context, 'sklearn');
    folder ??= mkdtempSync(join(realpathSync(tmpdir()), 'orrery-test-'));
    return (data = write(folder));
  };
}
