import { expect, test } from 'vitest';
import { logOf, runPrograms } from '../support/programs/programs.ts';

const server = `
  import { createServer } from 'node:http';
  createServer((request, response) => response.end(request.url + ' ' + Math.random())).listen(80);`;
const client = `
  import { get } from 'node:http';
  setTimeout(() => get('http://server-00/a', async (response) => console.log(String(await response.toArray()))), 100);`;

test('programs reach each other by name, and a seed decides what they draw', async () => {
  const [first, again, other] = [
    await runPrograms({ server, client }, {}, { seed: 1 }),
    await runPrograms({ server, client }, {}, { seed: 1 }),
    await runPrograms({ server, client }, {}, { seed: 2 }),
  ];
  expect(logOf(first, 'client-00')).toEqual([expect.stringMatching(/^\/a 0\.\d+$/u)]);
  expect(again.trace).toBe(first.trace);
  expect(logOf(other, 'client-00')).not.toEqual(logOf(first, 'client-00'));
});
