/** Under the faults of a search, the `expect` of a call finds bugs, and raises no false alarm. */
import { expect, test } from 'vitest';
import { WholeRuns } from '../../../src/analysis/search/whole-runs.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { searchScenario } from '../../../src/testing/search-scenario.ts';
import { subjectOfText } from './subject.ts';
import { till } from './till.ts';

const textOf = (read: string, keys: string): string => `name: till
nodes: { till: 1 }
disk: { save: 100us }
operate: [{ at: 1s, name: move }, { id: read, at: 5s, ${read} }]
${keys}
`;
const total = 'name: total, expect: { result: 10 }';
const moved = 'name: moved, expect: { result: 1 }';
const missed = 'the call read ends as expected';

test.each([
  ['before its call', 'chaos: { until: 4s, atOnce: { till: 1 }, kinds: [kill, powerOff] }'],
  ['where the search assumes it', ''],
])('a search finds a wrong total, with chaos %s', async (_, chaos) => {
  const { failure } = await searchScenario(textOf(total, `till: { atomic: false }\n${chaos}`), { roles: [till] });
  expect(failure?.message).toContain(`"${missed}": total was answered with 9`);
});

test.each([total, moved])('a search of a sound role is clean: %s', async (read) => {
  const { hunt } = await searchScenario(textOf(read, 'till: { warmUp: 2s }'), { roles: [till], runs: 60 });
  expect(hunt).toBe('clean');
});

test.each([
  ['its node is down', total, 'at: 4500ms, restart: 1s', Infinity, []],
  ['its node is dead', total, 'at: 2s', 4e6, []],
  ['the write before it was declined', moved, 'at: 900ms, restart: 200ms', 4e6, []],
  ['its node is still recovering', total, 'at: 3s, restart: 900ms', Infinity, []],
  ['its node recovers more slowly than the file allows', total, 'at: 3s, restart: 900ms', 4e6, [missed]],
])('a call misses its expectation because %s', async (_, read, kill, calmFromUs, expected) => {
  const keys = `till: { warmUp: 2s }\nfaults: [{ id: crash, drawn: true, kill: till-00, ${kill} }]`;
  const subject = await subjectOfText(textOf(read, keys), [till]);
  const runs = new WholeRuns(subject.scenario, new TrialRunner(), subject);
  const failed = async (isAsWritten: boolean): Promise<string[]> =>
    (await runs.judge(subject.scenario, { isAsWritten, calmFromUs })).failures.map(({ property }) => property);

  expect(await failed(true)).toEqual([missed]);
  expect(await failed(false)).toEqual(expected);
});
