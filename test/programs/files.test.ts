/** Files of programs across restarts and disk faults. */
import { expect, test } from 'vitest';
import { logOf, runPrograms } from '../support/programs.ts';

test('after a kill, all that was written is there', async () => {
  const app = `
    import fs from 'node:fs';
    fs.appendFileSync('starts', 'x');
    await fs.promises.appendFile('starts', 'y', { flush: true });
    fs.appendFileSync('starts', 'z', { flush: true });
    fs.appendFileSync('starts', '.');
    console.log(fs.readFileSync('starts', 'utf8'));
    setInterval(() => {}, 1000);`;
  const faults = ['1s', '2s'].map((at) => ({ id: `at-${at}`, at, kill: { id: 'app-00' }, restart: '100ms' }));
  const run = await runPrograms({ app }, { faults });
  expect(logOf(run, 'app-00')).toEqual(['xyz.', 'xyz.xyz.', 'xyz.xyz.xyz.']);
});
