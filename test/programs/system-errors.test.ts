/** What Orrery's own process has met must not show in a program. */
import { getSystemErrorName } from 'node:util';
import { expect, test } from 'vitest';
import { logOf, runPrograms } from '../support/programs/programs.ts';

test("a program has its system errors after Orrery's own process has named one", async () => {
  expect(getSystemErrorName(-1)).toBeTypeOf('string');
  const run = await runPrograms({
    app: `import { readFile } from 'node:fs';
      import { connect } from 'node:net';
      connect(9, '127.0.0.1').on('error', (error) => console.log(error.message));
      readFile('absent', (error) => console.log(error.code));`,
  });
  expect(logOf(run, 'app-00').sort()).toEqual(['ENOENT', 'connect ECONNREFUSED 127.0.0.1:9']);
});
