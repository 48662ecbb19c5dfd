/** The checkers of data types in whole runs: against broken systems, their sound twins, and a program. */
import { describe, expect, test } from 'vitest';
import { runScenario, scenarioOf } from '../../../src/testing/testing.ts';
import { runPrograms } from '../../support/programs/programs.ts';
import { flawedType, mappings, scenarioFor, type Flaw, type Phrase } from './flawed-types.ts';

async function judge(phrase: Phrase, flaw: Flaw, words: object = {}): Promise<string> {
  const { findings, verdict } = await runScenario(
    { ...scenarioFor(phrase, flaw), ...words },
    { roles: [flawedType(phrase)] },
  );
  const own = findings.find(({ property }) => property === phrase);
  return own === undefined ? verdict : `${own.class}: ${own.message}`;
}

describe.each([
  ['set', /is lost/u, /is duplicated/u, /is unexpected.*was declined/u],
  ['counter', /too low/u, /too high/u, /too high/u],
  ['queue', /is lost/u, /is duplicated/u, /is unexpected.*was declined/u],
  ['read-your-writes', /missed its own write.*initial/u, /missed its own write.*older/u, /is unexpected/u],
] as const)('%s', (phrase, lost, repeated, unexpected) => {
  test.each([1, 2])('passes a sound role with seed %i', async (seed) => {
    expect(await judge(phrase, 'none', { seed })).toBe('pass');
  });

  test.each([
    ['silent', /^vacuous: no /u],
    ['errs', /^vacuous: no /u],
    ['discards', lost],
    ['forgets', lost],
    ['repeats', repeated],
    ['lies', unexpected],
  ] as const)('does not pass with the flaw "%s"', async (flaw, finding) => {
    expect(await judge(phrase, flaw)).toMatch(finding);
  });

  test('is refused before the run if the names say nothing', async () => {
    const scenario = { ...scenarioFor(phrase, 'none'), expect: [{ always: phrase }] };
    await expect(scenarioOf(scenario, { roles: [flawedType(phrase)] })).rejects.toThrow(
      /cannot tell which of the operations .* write with: \{ \w+: NAME \}/u,
    );
  });

  test('is not misled by the probes of recovers', async () => {
    const lines = [{ always: phrase, with: mappings[phrase] }, { eventually: 'recovers' }];
    expect(await judge(phrase, 'none', { expect: lines })).toBe('pass');
  });
});

test.each(['set', 'counter', 'queue'] as const)('%s is vacuous if the role stops after a fault', async (phrase) => {
  expect(await judge(phrase, 'stops')).toMatch(/^vacuous: for the key .* final/u);
});

test('a node that answers no final read leaves a set unchecked, although another one has every item', async () => {
  const operate = [{ at: '100ms', node: 'all', name: 'store', input: { key: 'a', value: 1 } }];
  const faults = [{ id: 'crash', at: '1s', restart: { id: 'keeper-01' } }];
  const words = { nodes: { keeper: 2 }, workload: [], operate, faults };
  expect(await judge('set', 'none', words)).toBe('pass');
  expect(await judge('set', 'stops', words)).toMatch(/^vacuous: keeper-01 answered no final read/u);
});

test('read-your-writes holds for a role that stops after a fault, which is for recovers to find', async () => {
  const lines = [...scenarioFor('read-your-writes', 'stops').expect, { eventually: 'recovers' }];
  expect(await judge('read-your-writes', 'stops', { expect: lines })).toBe('fail');
});

test('an at-least-once queue may repeat items, but not lose them', async () => {
  const words = { expect: [{ always: 'queue', with: { ...mappings.queue, delivery: 'at-least-once' } }] };
  expect(await judge('queue', 'repeats', words)).toBe('pass');
  expect(await judge('queue', 'forgets', words)).toMatch(/is lost/u);
});

test('written final calls have to drain every key', async () => {
  const drain = (keys: string[]): object => ({
    finally: { verify: keys.map((key) => ({ name: 'fetch', input: { key }, until: { result: { value: null } } })) },
  });
  expect(await judge('queue', 'none', drain(['a', 'b', 'c']))).toBe('pass');
  expect(await judge('queue', 'none', drain(['a', 'b']))).toMatch(/^vacuous: for the key "c", the final dequeues/u);
});

const server = `
import { createServer } from 'node:http';
const values = [];
createServer((request, response) => {
  const [, verb, value] = request.url.split('/');
  if (verb === 'write') values.push(value);
  const answers = {
    write: () => 'ok',
    list: () => JSON.stringify(values),
    total: () => values.reduce((sum, one) => sum + Number(one), 0) + '\\n',
    pop: () => values.shift() ?? '',
    get: () => values.at(-1) ?? '',
  };
  response.end(answers[verb]());
}).listen(8080);`;

test.each([
  ['set', 'add', 'list'],
  ['counter', 'increment', 'total'],
  ['queue', 'push', 'pop'],
  ['read-your-writes', 'put', 'get'],
])('%s judges a program that returns numbers as text, and forgets them in a crash', async (always, write, read) => {
  const operations = { [write]: { request: 'POST /write/{value}', integers: ['value'] }, [read]: `POST /${read}` };
  const words = {
    roles: { server: { program: './server.ts', http: { port: 8080, operations } } },
    operate: [
      { name: write, input: { value: 5 } },
      { name: write, input: { value: 7 } },
      { at: '4s', name: read },
    ],
    expect: [{ always }],
    limits: {},
  };
  expect((await runPrograms({ server }, words)).findings).toEqual([]);

  const crashed = await runPrograms(
    { server },
    { ...words, faults: [{ id: 'crash', at: '2s', kill: { server: 1 }, restart: '1s' }] },
  );
  expect(crashed.findings).toMatchObject([{ class: 'fail', property: always }]);
});
