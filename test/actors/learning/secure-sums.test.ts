/** Whole trainings with secure sums: what they compute, and what they reveal when nodes fail. */
import { describe, expect, test } from 'vitest';
import { splitView } from '../../../src/actors/learning/adversaries/split-view.ts';
import { isAwaitedSumAnswer } from '../../../src/actors/learning/aggregator/secure-sums.ts';
import { worker } from '../../../src/actors/learning/worker.ts';
import { defineAdversary, type AdversaryDefinition } from '../../../src/authoring/actors/adversaries/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { actorHarness } from '../../../src/testing/actor-harness.ts';
import {
  countedWorkers,
  countsOf,
  expectPlainMeans,
  protocols,
  steps,
  trained,
} from '../../support/learning/private-stories.ts';
import { at, attendances, decidedModels, fault, nodes, theLeader } from '../../support/learning/training-stories.ts';
import { randomInt } from '../../support/random.ts';
import { simulate, type Simulated } from '../../support/simulations/simulate.ts';

const seed = randomInt(1, 1_000_000);
const inStep = (step: string, round = 1, offsetUs = 0) => at('sum-step-begun', { round, step }, offsetUs);
const reasons = (run: Simulated, kind: string) => [...new Set(run.of(kind).map(({ data }) => data['reason']))];
const wrapped = (node: string, definition: AdversaryDefinition) => ({
  [node]: { id: 'wrap', definition, options: {}, liars: [node], honest: [] },
});

describe('without noise the model has the hash of the plain mean', () => {
  test.each([
    ...protocols.map((protocol) => ({
      secureAggregation: { protocol, ...(protocol === 'secagg+' && { neighbours: 4 }) },
    })),
    { secureAggregation: { groups: 2 } },
    { secureAggregation: {}, strategy: 'scaffold', momentum: 0 },
    { secureAggregation: {}, selection: { workers: 5 }, earlyStopping: { patience: 5 } },
    { secureAggregation: {}, consent: { rowsPerPerson: 100 } },
  ])('%j', ({ secureAggregation, ...rest }) => {
    expect(decidedModels(trained(8, { secureAggregation, ...rest }))).toEqual(decidedModels(trained(8, rest)));
  });
});

describe(`five of forty workers die (seed ${seed})`, () => {
  const cases = protocols.flatMap((protocol) => steps.map((step) => ({ protocol, step })));
  test.each(cases)('$protocol at $step', ({ protocol, step }) => {
    const faults = [fault(inStep(step), { kind: 'kill', who: nodes('worker', 5, seed % 35) })];
    const run = trained(40, { secureAggregation: { protocol } }, { seed, faults });
    expect(attendances(run)).toEqual([step === 'confirm' || step === 'unmask' ? 40 : 35, 35]);
    expectPlainMeans(run);
  });
});

test.each(['mask', 'confirm'])('below the threshold at %s, no share is revealed and the round is skipped', (step) => {
  const faults = [fault(inStep(step), { kind: 'kill', who: nodes('worker', 4), restartAfterUs: 20_000_000 })];
  const run = trained(8, { secureAggregation: {}, quorum: '25%' }, { faults });
  expect(run.of('shares-revealed').filter(({ data }) => data['round'] === 1)).toEqual([]);
  expect(reasons(run, 'round-skipped')).toEqual([
    expect.stringContaining('the threshold of 5, so nothing is revealed'),
  ]);
  expect(attendances(run)[0]).toBe(0);
  expectPlainMeans(run);
});

test('a leader waits for keys until enough workers are back, and skips no round', () => {
  const faults = [fault(inStep('shares'), { kind: 'kill', who: nodes('worker', 4), restartAfterUs: 15_000_000 })];
  const run = trained(8, { secureAggregation: {} }, { faults });
  expect(run.of('round-skipped')).toEqual([]);
  expect(Math.min(...attendances(run))).toBeGreaterThanOrEqual(6);
});

test('dead workers cost one time-out, not one in every round', () => {
  const faults = [fault(inStep('keys'), { kind: 'kill', who: nodes('worker', 1) })];
  const run = trained(8, { secureAggregation: { stepTimeout: '30s' }, rounds: 3 }, { faults });
  expect(run.virtualUs).toBeLessThan(60_000_000);
});

describe(`the leader dies (seed ${seed})`, () => {
  test.each(steps)('at %s, and the next one ends the round', (step) => {
    const run = trained(
      8,
      { secureAggregation: {} },
      { seed, faults: [fault(inStep(step), { kind: 'kill', who: theLeader })] },
    );
    expect(attendances(run)).toEqual([8, 8]);
    expect(run.of('update-masked')).toHaveLength(16);
    expectPlainMeans(run);
  });
});

test('a worker that submits again elsewhere sends the same masked bytes, which are not its update', () => {
  const faults = [fault(inStep('confirm'), { kind: 'kill', who: theLeader })];
  const counted = (run: Simulated) => run.of('update-counted').filter(({ data }) => data['round'] === 1);
  const masked = counted(trained(8, { secureAggregation: {} }, { faults }));
  const digests = new Set(masked.map(({ data }) => data['update']));
  expect(masked.length).toBeGreaterThan(8);
  expect(digests.size).toBe(8);
  expect(counted(trained(8, {})).filter(({ data }) => digests.has(data['update']))).toEqual([]);
});

test('a worker that restarts after masking masks no second update in that round', () => {
  const faults = [
    fault(at('update-masked', { round: 1 }), { kind: 'powerOff', who: nodes('worker', 8), restartAfterUs: 100_000 }),
  ];
  const run = trained(8, { secureAggregation: {}, strategy: 'scaffold', momentum: 0 }, { faults });
  expect(reasons(run, 'release-refused')).toContain(
    'this worker has masked an update in this round already, so nothing is released',
  );
  expect(attendances(run)[0]).toBe(0);
});

test('a worker that restarts masks its saved update only for the model that it trained on', () => {
  const trainedOn = { blob: '1'.repeat(64), bytes: 64 };
  const basis = { round: 1, model: trainedOn.blob, broadcast: '' };
  const harness = actorHarness(worker, {
    nodes: countsOf(4),
    sections: { training: { model: 'bowl', dimensions: 16, secureAggregation: {} } },
    records: {
      shard: { aggregator: 'aggregator-00', shard: null, samples: 10 },
      trained: { round: 1, update: trainedOn, samples: 10, kept: null, figures: {}, toEvaluate: [], basis },
    },
  });
  harness.hear('aggregator-00', { kind: 'JoinAccepted', attempt: 1, shard: null, samples: 10, kept: false });
  harness.saved();
  harness.hear('aggregator-00', {
    kind: 'RoundOpened',
    round: 1,
    weights: harness.blobs.put(new Uint8Array(64)),
    witness: null,
  });
  expect(harness.commands.find(({ type }) => type === 'vault')).toMatchObject({ calls: [{ input: basis }] });
});

test('a leader that splits the view gets no share from the deceived, and no second signature from the rest', () => {
  const run = simulate({
    counts: { ...countsOf(12), aggregator: 1 },
    sections: { training: { rounds: 1, secureAggregation: {} } },
    wrap: wrapped('aggregator-00', splitView),
  });
  expect(run.summary.findings).toEqual([]);
  const declined = (words: string) =>
    run.of('sum-declined').filter(({ data }) => String(data['reason']).startsWith(words));
  expect(declined('too few workers signed the same list')).toHaveLength(3);
  expect(declined('the server asked for one step in two different ways')).toHaveLength(8);
  expect(run.of('shares-revealed')).toHaveLength(9);
});

/** Sends its masked update or its shares of the round before again. */
const repeating = (isTarget: (message: Record<string, unknown>) => boolean, field: string) =>
  defineAdversary<BlobRef | null>({
    name: 'repeating',
    about: '',
    roles: null,
    tap: 'own',
    overhears: [],
    copies: 1,
    reads: {},
    start: () => null,
    speak(first, command) {
      if (command.type !== 'send' || !isTarget(command.message)) return undefined;
      const body = first ?? (command.message[field] as BlobRef);
      return { memory: body, say: [{ ...command, message: { ...command.message, [field]: body } }] };
    },
  });
const placeOf = ({ round, attempt, step }: ValueMap) => ({ round: round!, attempt: attempt!, step: step! });
const wrongShares = repeating(({ kind, step }) => kind === 'SumAnswered' && step === 'unmask', 'body');
const wrongVector = repeating(({ kind }) => kind === 'UpdateSubmitted', 'update');

test('shares that do not fit release nothing, and five such rounds end the training with the reason', () => {
  const sections = { training: { rounds: 9, secureAggregation: { threshold: 4 } } };
  const run = simulate({ counts: countsOf(4), sections, wrap: wrapped('worker-00', wrongShares) });
  expect(attendances(run)).toEqual([4, 0, 0, 0, 0]);
  expect(reasons(run, 'training-stopped')).toEqual([
    expect.stringMatching(/^5 rounds in a row failed: shares .* do not fit/u),
  ]);
});

test('a worker that deals bad shares has rounds skipped, and cannot keep the leader trying for ever', () => {
  const wrongDealing = repeating(({ kind, step }) => kind === 'SumAnswered' && step === 'shares', 'body');
  const run = trained(4, { secureAggregation: {} }, { wrap: wrapped('worker-00', wrongDealing) });
  expect(reasons(run, 'round-skipped')).toEqual([expect.stringContaining('a share does not fit its dealer')]);
});

test("a worker's reason in wide characters fits into the log", () => {
  const declining = defineAdversary<null>({
    name: 'declining',
    about: '',
    roles: null,
    tap: 'own',
    overhears: [],
    copies: 1,
    reads: {},
    start: () => null,
    speak: (_, command) =>
      command.type === 'send' && command.message.kind === 'SumAnswered'
        ? {
            say: [
              { ...command, message: { ...placeOf(command.message), kind: 'SumDeclined', reason: '€'.repeat(340) } },
            ],
          }
        : undefined,
  });
  const sections = { training: { secureAggregation: {}, quorum: '100%' } };
  const run = simulate({ counts: countsOf(4), sections, wrap: wrapped('worker-00', declining) });
  expect(reasons(run, 'training-stopped')).toEqual([expect.stringMatching(/€€€$/u)]);
});

test('a worker with a wrong vector spoils only its group', () => {
  const training = { secureAggregation: { groups: 3 }, aggregate: 'median', byzantine: 1 };
  const run = trained(9, training, { wrap: wrapped('worker-00', wrongVector) });
  expect(run.of('sum-unmasked').at(-1)!.data).toMatchObject({ groups: 2, spoilt: 1 });
  expect(countedWorkers(run)[1]).toHaveLength(6);
  expect(countedWorkers(run)[1]).not.toContain('worker-00');
});

test('a training that diverges tells the aggregators no coordinate', () => {
  const sections = { training: { rounds: 9, rate: 1_000, strategy: 'fedavg', secureAggregation: {} } };
  const run = simulate({ counts: countsOf(4), sections });
  expect(reasons(run, 'training-stopped')).toEqual([
    expect.stringMatching(/training diverged, so nothing is released$/u),
  ]);
});

test('workers that leave for good end the training when the rest cannot reach the threshold', () => {
  const sections = { training: { rounds: 4, secureAggregation: {} }, worker: { leaveAfterRound: 1 } };
  const run = simulate({
    counts: countsOf(4),
    sections,
    faults: [fault(inStep('keys'), { kind: 'kill', who: nodes('worker', 1) })],
  });
  expect(run.summary.findings).toEqual([]);
  expect(run.of('training-stopped')).not.toEqual([]);
});

test('above the threshold but below the quorum, the leader says why it waits', () => {
  const faults = [fault(inStep('keys', 2), { kind: 'kill', who: nodes('worker', 3), restartAfterUs: 20_000_000 })];
  const run = trained(8, { secureAggregation: {} }, { faults });
  expect(reasons(run, 'sum-postponed')).toEqual([
    expect.stringContaining('too few of 8 workers stayed for the quorum'),
  ]);
  expectPlainMeans(run);
});

test.each(['SumAnswered', 'SumDeclined'])(
  'a leader takes one %s of each worker that it asked, and only for the current step',
  (type) => {
    const place = { round: 2, attempt: 7, step: 'shares' };
    const serving = { ...place, asked: { 'worker-00': {}, 'worker-01': {}, 'worker-02': {} } };
    const context = { secureSum: { serving, answers: { 'worker-01': {} }, declined: { 'worker-02': 'no' } } };
    const takes = (from: string, other = {}) =>
      isAwaitedSumAnswer({ context, event: { type, from, message: { ...place, ...other } } } as never);
    expect(['worker-00', 'worker-01', 'worker-02', 'worker-03'].map((from) => takes(from))).toEqual([
      true,
      false,
      false,
      false,
    ]);
    expect([{ round: 1 }, { attempt: 6 }, { step: 'keys' }].map((other) => takes('worker-00', other))).toEqual([
      false,
      false,
      false,
    ]);
  },
);
