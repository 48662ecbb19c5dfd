/** The rules of examples/own-rule, as the committee runs them, against NumPy and PyTorch. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as foolsgold from '../../examples/own-rule/foolsgold.ts';
import * as zeno from '../../examples/own-rule/zeno.ts';
import { seedKey } from '../../src/kernel/draws.ts';
import { decodeDataset, type NumberDataset } from '../../src/ml/data/dataset.ts';
import { streamOf } from '../../src/ml/streams.ts';
import { onTable, OwnRounds } from '../ml/rules/own-rounds.ts';
import { needs, python } from '../support/python.ts';

/** Six rounds of eight workers. One is absent from each round, and the last two send nearly the same. */
function playRounds(rounds: OwnRounds) {
  const stream = streamOf(seedKey(3, 0));
  const draw = (): number[] => Array.from({ length: 9 }, () => Math.fround(stream() - 0.5));
  return Array.from({ length: 6 }, (_, absent) => {
    const drawn = Array.from({ length: 7 }, draw);
    drawn.push(drawn[6]!.map((value) => Math.fround(value + stream() / 50)));
    const entries = drawn.map((update, index) => [`worker-0${index}`, update] as const);
    const updates = Object.fromEntries(entries.toSpliced(absent, 1));
    const weights = rounds.read();
    const after = rounds.merge(updates).read();
    return { weights, updates, aggregate: after.map((weight, at) => weight - weights[at]!) };
  });
}

function askPython(rule: string, given: object) {
  const program = join(import.meta.dirname, 'own-rule.py');
  return JSON.parse(execFileSync(python, [program, rule], { input: JSON.stringify(given), encoding: 'utf8' }));
}

const near = (numbers: number[]) => numbers.map((value) => expect.closeTo(value, 5));

test('FoolsGold gives the aggregates of NumPy', (context) => {
  needs(context, 'torch');
  const rounds = playRounds(new OwnRounds({ ...foolsgold }, onTable));
  const expected = askPython('foolsgold', { rounds });
  expect(rounds.map(({ aggregate }) => aggregate)).toEqual(expected.map(({ aggregate }) => near(aggregate)));
  expect(expected.flatMap(({ shares }) => shares.slice(-2))).toEqual(Array.from({ length: 12 }, () => 0));
  expect(expected.some(({ shares }) => shares.some((share) => share > 0 && share < 1))).toBe(true);
});

test('Zeno gives the scores and the aggregates of PyTorch', (context) => {
  needs(context, 'torch');
  const scores: object[] = [];
  const aggregate: typeof zeno.aggregate = (updates, given) =>
    zeno.aggregate(updates, { ...given, score: (update) => (scores.push(given.score(update)), given.score(update)) });
  const words = { ...onTable, byzantine: 4, rootSamples: 30, aggregateOptions: { rho: 0.3 } };
  const committee = new OwnRounds({ ...zeno, aggregate }, words);
  scores.length = 0;
  const rounds = playRounds(committee);

  const { labels, values } = decodeDataset(
    committee.store.get(committee.options.aggregate.root.data),
    'rows',
  ) as NumberDataset;
  expect(labels).toHaveLength(30);
  const expected = askPython('zeno', { rounds, labels: [...labels], values: [...values], byzantine: 4, rho: 0.3 });
  expect(rounds.map((round) => round.aggregate)).toEqual(expected.map((round) => near(round.aggregate)));
  const allScores = expected.flatMap((round) => round.scores);
  expect(scores).toEqual(allScores.map(({ loss, accuracy }) => ({ loss: expect.closeTo(loss, 5), accuracy })));
});
