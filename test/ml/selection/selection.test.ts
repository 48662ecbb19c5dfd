import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { isAvailable, parseAvailability } from '../../../src/ml/selection/availability.ts';
import { firstHistory, historyAfter, oortScores, selectByUtility, type Trial } from '../../../src/ml/selection/oort.ts';
import { sampleWorkers, selectionKey } from '../../../src/ml/selection/sampling.ts';

const workers = Array.from({ length: 20 }, (_, index) => makeNodeId('worker', index));

it('a sample takes workers in proportion to their weights, in whatever order they stand', () => {
  const weightOf = (worker: string): number => (worker === 'worker-00' ? 3 : 1);
  const taken = Array.from(
    { length: 2_000 },
    (_, round) => sampleWorkers(workers.slice(0, 2), 1, selectionKey(1, round), weightOf)[0],
  );
  expect(taken.filter((worker) => worker === 'worker-00').length / 2_000).toBeCloseTo(0.75, 1);
  expect(sampleWorkers(workers.toReversed(), 5, selectionKey(1, 1))).toEqual(
    sampleWorkers(workers, 5, selectionKey(1, 1)),
  );
});

describe('Oort', () => {
  it('scales clipped utility, adds staleness and penalises stragglers', () => {
    const trials: Trial[] = [
      ['worker-00', 1, 10, 100],
      ['worker-01', 4, 20, 100],
      ['worker-02', 4, 30, 200],
      ['worker-03', 4, 1e30, 100],
    ];
    const stale = Math.sqrt(0.1 * Math.log(5));
    const expected = [stale, 0.5 + stale / 2, (1 + stale / 2) / 4, 1 + stale / 2];
    expect([...oortScores({ ...firstHistory, trials }, 5, 2).values()]).toEqual(
      expected.map((score) => expect.closeTo(score, 12)),
    );
  });

  it.each([
    [1, 9],
    [200, 3],
  ])('in round %d gives %d of 10 places to untried workers, and the others to useful ones', (round, untried) => {
    const history = historyAfter(
      firstHistory,
      1,
      workers.slice(0, 10).map((worker, index) => [worker, 1, index + 1, 100]),
    );
    const selected = selectByUtility(workers, 10, selectionKey(1, round), history, round, 2);
    expect(new Set(selected).size).toBe(10);
    expect(selected.filter((worker) => workers.indexOf(worker) >= 10)).toHaveLength(untried);
    expect(selected).not.toContain('worker-00');
  });

  it.each([
    [1, 35],
    [0.5, 30],
    [7, 25],
  ])('with %d times the utility of the window before prefers percentile %d', (factor, percentile) => {
    let history = firstHistory;
    for (let round = 1; round <= 40; round += 1) {
      history = historyAfter(history, round, [['worker-00', round, round > 20 ? factor : 1, 1]]);
    }
    expect(history.percentile).toBe(percentile);
  });
});

describe('availability', () => {
  const read = (text: string) =>
    parseAvailability({ name: 'a.csv', bytes: new TextEncoder().encode(text) }, 3, gunzipSync);

  it.each([
    'worker,from,to\nworker-01,1.5,60\n',
    '\uFEFFTraces\r\n\r\nEnd;Worker;Start;note\r\n60;1;1,5;x\r\n;;;\r\n',
    'worker\tfrom\tto\n# night\nworker-1\t1500ms\t1m',
  ])('reads %j', (text) =>
    expect(read(text)).toEqual({ traces: [[], [[1_500_000, 60_000_000]], []], periodUs: 60_000_000 }),
  );

  it('deals devices out in turn, and repeats their traces', () => {
    const traces = read('device,from,to\na,0,1\nb,1,2\n');
    const at = (atUs: number) => workers.slice(0, 3).map((worker) => isAvailable(traces, worker, atUs));
    expect([at(0), at(1_000_000), at(2_000_000)]).toEqual([
      [true, false, true],
      [false, true, false],
      [true, false, true],
    ]);
  });

  it.each([
    ['worker,from\n0,1', 'no line names the columns'],
    ['worker,from,to\n', 'there are no rows'],
    ['worker,from,to\n3,0,1', 'a.csv:2: "3" is none of worker-0 to worker-2'],
    ['worker,from,to\n0,2,1', 'not after its start'],
    ['worker,from,to\n0,-1,1', '"-1" is not a time'],
    ['worker,from,to\n0,0,1,5', 'more fields'],
    ['worker;from;to\n0;0;1.200', 'a fraction or thousands'],
    ['device,from,to\nphone,0,1\nPhone,2,3', 'may be one device'],
    ['device,from,to\nphone,0,1\nTotal,0,1', 'a row of sums'],
  ])('refuses %j', (text, words) => expect(() => read(text)).toThrow(words));
});
