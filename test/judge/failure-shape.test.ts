/** Two failures are one when class, property, roles and kinds agree, whatever node, time and event they are at. */
import { describe, expect, test } from 'vitest';
import type { Cause } from '../../src/judge/causes.ts';
import { failsTheSameWay, failureShape, isFoundAgain, shapeText } from '../../src/judge/failure-shape.ts';
import type { Finding } from '../../src/judge/verdict.ts';

const finding = (changes: Partial<Finding> = {}): Finding => ({
  class: 'fail',
  property: 'one model per round',
  at: 4_000_000,
  node: 'aggregator-02',
  event: 812,
  message: 'two models',
  facts: [{ sequence: 800, at: 3_900_000, node: 'aggregator-00', words: 'committed a' }],
  ...changes,
});
const cause = (node: string, event: string, sequence = 800): Cause => ({ sequence, at: 3_900_000, node, event });
const causes = [
  cause('aggregator-02', 'EntriesAppended'),
  cause('aggregator-00', 'saved'),
  cause('worker-03', 'RoundOpened'),
];

describe('a failure', () => {
  test('is the same at another node, time, round and event', () => {
    const elsewhere = finding({
      node: 'aggregator-04',
      at: 9_000_000,
      event: 4_001,
      message: 'round 7 has two models',
    });
    const other = [
      cause('aggregator-04', 'EntriesAppended'),
      cause('aggregator-01', 'saved'),
      cause('client-00', 'TrainingStarted'),
    ];
    expect(failsTheSameWay(failureShape(finding(), causes), failureShape(elsewhere, other))).toBe(true);
  });

  test.each([
    ['class', finding({ class: 'crash' }), causes],
    ['property', finding({ property: 'one leader per term' }), causes],
    ['role', finding({ node: 'worker-02' }), causes],
    ['kind of event', finding(), [cause('aggregator-02', 'TermProposed'), causes[1]!]],
  ])('is another one with another %s', (_, other, others) => {
    expect(failsTheSameWay(failureShape(finding(), causes), failureShape(other, others))).toBe(false);
  });

  test('has its roles and kinds in order, each once', () => {
    expect(failureShape(finding(), causes)).toEqual({
      class: 'fail',
      property: 'one model per round',
      roles: ['aggregator'],
      kinds: ['EntriesAppended', 'saved'],
      words: '',
    });
    expect(shapeText(failureShape(finding(), causes))).toBe(
      'fail "one model per round" at aggregator after EntriesAppended, saved',
    );
  });
});

test('a time-out is known by its delay, whatever state armed it and whichever copy of a node', () => {
  const after = (event: string) => failureShape(finding({ facts: [] }), [cause('aggregator-02', event)]).kinds;
  expect(after('xstate.after.electionTimeout.(machine).member.following')).toEqual(['time-out electionTimeout']);
  expect(after('twin/xstate.after.electionTimeout.(machine).member.standing')).toEqual(['time-out electionTimeout']);
});

describe('a crash', () => {
  const crash = (message: string) =>
    failureShape(finding({ class: 'crash', property: '', message, facts: [] }), causes);

  test.each([
    ['', 80],
    ['x', 79],
  ])('has whole characters where its words are cut, after "%s"', (start, kept) => {
    expect(crash(start + '😀'.repeat(100)).words).toBe(start + '😀'.repeat(kept));
  });

  test('is told from others by its words, not by their numbers and nodes', () => {
    const one = crash('blob 3fa9c1d2e4b5a697 of worker-03 is gone in round 4 (node worker-03, role worker)');
    expect(
      failsTheSameWay(
        one,
        crash('blob 00aabbccddeeff00 of worker-11 is gone in round 12 (node worker-11, role worker)'),
      ),
    ).toBe(true);
    expect(
      failsTheSameWay(one, crash('blob 3fa9c1d2e4b5a697 of worker-03 is too long (node worker-03, role worker)')),
    ).toBe(false);
  });
});

test('what a run lacked at its end has no kinds: nothing in particular led there', () => {
  const stalled = finding({
    class: 'stalled',
    property: '',
    node: 'client-00',
    message: 'client-00 had not finished',
    facts: [],
  });
  expect(failureShape(stalled, [cause('client-00', 'poll')])).toMatchObject({
    roles: ['client'],
    kinds: [],
    words: '',
  });
});

describe('the nodes that a failure names', () => {
  const naming = (message: string, ...nodes: string[]) =>
    failureShape(
      finding({ message, facts: nodes.map((node) => ({ sequence: 1, at: 1, node, words: 'was there' })) }),
      causes,
    );
  const alike = (one: string, other: string) => failsTheSameWay(naming(one), naming(other));

  test.each([
    ['worker-01 and worker-02 hold seat 7', 'worker-04 and worker-03 hold seat 1', true],
    ['worker-01 and worker-02 hold seat 7', 'worker-03 and worker-03 hold seat 1', false],
    ['worker-01 gave to worker-02 what worker-01 has', 'worker-03 gave to worker-02 what worker-02 has', false],
    ['worker-01, worker-02 and worker-03 heard nothing', 'worker-05 heard nothing', true],
  ])('%s / %s: %s', (one, other, same) => expect(alike(one, other)).toBe(same));

  test('are compared in its facts as well', () => {
    const [ofTwo, ofOne] = [
      naming('a seat is taken', 'worker-01', 'worker-02'),
      naming('a seat is taken', 'worker-01', 'worker-01'),
    ];
    expect(failsTheSameWay(ofTwo, ofOne)).toBe(false);
    expect(shapeText(naming('worker-01 and worker-01 sit', 'worker-02', 'worker-02'))).toMatch(
      / naming A, A by facts of A, A$/u,
    );
  });

  test('tell a recorded finding from one that comes now', () => {
    const now = finding({ message: 'worker-01 and worker-01 sit', facts: [] });
    const { class: verdict, property } = now;
    expect(isFoundAgain({ class: verdict, property }, now)).toBe(true);
    expect(isFoundAgain({ class: verdict, property, message: 'worker-02 and worker-02 sit' }, now)).toBe(true);
    expect(isFoundAgain({ class: verdict, property, message: 'worker-02 and worker-03 sit' }, now)).toBe(false);
  });
});
