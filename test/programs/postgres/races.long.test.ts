/** Races inside transactions are found, and their sound variants pass. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../src/testing/testing.ts';
import { logOf } from '../../support/programs/programs.ts';
import { packagesFolder } from '../../support/programs/published-packages.ts';

const counter = { add: 'POST /add', read: 'GET /read' };
const queue = { enqueue: 'POST /enqueue/{item}', dequeue: 'POST /dequeue' };
const sound = ['row-locks', 'advisory-locks', 'table-lock', 'locked-claim', 'read-through-pool'];

function race(way: string, words: object = {}, pool: object = {}): Promise<ScenarioRun> {
  const isQueue = way.endsWith('claim');
  return runScenario({
    name: 'races',
    roles: {
      api: {
        program: join(packagesFolder, 'postgres', 'races.mjs'),
        env: { WAY: way, POOL: JSON.stringify(pool) },
        http: { port: 8080, operations: isQueue ? queue : counter },
      },
      postgres: { program: join(packagesFolder, 'postgres', 'races.sql') },
    },
    nodes: { api: 2, postgres: 1 },
    workload: { calls: 40, every: '20ms', ...(!isQueue && { mix: { add: 1 } }) },
    expect: [{ always: isQueue ? 'queue' : 'counter' }, { eventually: 'recovers' }],
    ...words,
  });
}

const describeRun = ({ verdict, findings }: ScenarioRun): string =>
  `${verdict}: ${findings.map(({ message }) => message)}`;

test.each([
  ['lost-update', /^fail.*too low/u],
  ['ignored-try-lock', /^fail.*too low/u],
  ['unlocked-claim', /^fail.*dequeue/u],
  ['own-row', /^(?:fail|stalled).*`update tally set n = n \+ 1` of api-0. waits for a lock of the program's own/u],
  ['own-advisory-lock', /^(?:fail|stalled).*waits for a lock of the program's own/u],
])('%s is found', async (way, pattern) => {
  expect(describeRun(await race(way))).toMatch(pattern);
});

test.each([
  ['own-row', [{ always: 'counter' }]],
  ['own-advisory-lock', []],
])('%s is found without `recovers`', async (way, lines) => {
  expect(describeRun(await race(way, { expect: lines }))).toMatch(/^fail: `[^`]+` of api-0. waits for a lock/u);
});

test('a block that a time-out ends is no find without `recovers`', async () => {
  const words = { expect: [], workload: { calls: 2, mix: { add: 1 } }, finally: { settle: '20s' } };
  const { verdict, observations } = await race('own-row', words, { query_timeout: 3_000 });
  expect(observations.map(({ kind }) => kind)).toContain('program-blocked');
  expect(verdict).not.toBe('fail');
});

test('a pool that transactions exhaust is found', async () => {
  expect(describeRun(await race('read-through-pool', {}, { max: 2 }))).toMatch(/^(?:fail|stalled)/u);
});

test.each(sound)('%s passes without an error', async (way) => {
  const result = await race(way);
  expect([describeRun(result), ...logOf(result, 'api-00'), ...logOf(result, 'api-01')]).toEqual(['pass: ']);
  expect(String(result.execution.evidence.unexplored)).toContain('after their first write');
});

test.each(sound)('%s passes under chaos', async (way) => {
  const workload = { every: '400ms', ...(!way.endsWith('claim') && { mix: { add: 1 } }) };
  const words = { workload, seed: 1 + sound.indexOf(way), chaos: { until: '3s', atOnce: { api: 1, postgres: 1 } } };
  expect(describeRun(await race(way, words, { query_timeout: 3_000, connectionTimeoutMillis: 3_000 }))).toBe('pass: ');
});
