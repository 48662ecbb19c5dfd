/** Federated rounds with compressed updates: one worker step by step, and whole trainings. */
import { describe, expect, it } from 'vitest';
import { learning } from '../../../src/actors/learning/system.ts';
import { worker } from '../../../src/actors/learning/worker.ts';
import { workerActions } from '../../../src/actors/learning/worker/setup.ts';
import { compute, type RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { SaveCommand } from '../../../src/kernel/contract.ts';
import type { TaskDefinition } from '../../../src/kernel/node/tasks.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { SteppedActor, blobNamed } from '../../support/actors/stepped-actor.ts';
import {
  at,
  attendances,
  decidedModels,
  expectPassing,
  fault,
  ids,
  these,
} from '../../support/learning/training-stories.ts';
import { simulate, type Simulated } from '../../support/simulations/simulate.ts';
import { configurationWith } from './configurations.ts';

describe('a worker with error feedback', () => {
  const [server, task] = ['aggregator-00', 'learning/compress-update'];
  const configuration = configurationWith({ training: { compression: 'sign' } });
  const resting = (records: ValueMap = {}) =>
    new SteppedActor(worker, 'worker-00', configuration)
      .tell({ type: 'restored', records, damaged: [] })
      .hear(server, { kind: 'JoinAccepted', attempt: 1, shard: null, samples: 200, kept: false })
      .tell({ type: 'saved', key: 'shard', ticket: '' });
  type Actor = ReturnType<typeof resting>;
  const open = (actor: Actor, round: number, counted = round - 1) =>
    actor.hear(server, { kind: 'RoundOpened', round, counted, weights: blobNamed('f'), witness: null });
  const compressing = (actor: Actor, round: number, counted = round - 1) =>
    open(actor, round, counted).tell({
      type: 'computed',
      task: 'learning/train',
      key: `round-${round}`,
      result: { update: blobNamed('a'), samples: 200, loss: 1 },
    });
  const saving = (actor: Actor, round: number) =>
    compressing(actor, round).tell({
      type: 'computed',
      task,
      key: `compress-${round}`,
      result: { update: blobNamed('c'), residual: blobNamed(`${round}`) },
    });
  const sent = (actor: Actor, round: number) =>
    saving(actor, round).tell({ type: 'saved', key: 'trained', ticket: `round-${round}` });
  const receipt = (actor: Actor, round: number) => actor.hear(server, { kind: 'UpdateReceived', round });
  const afterOne = () => receipt(sent(resting(), 1), 1);
  const expectResidual = (actor: Actor, counted: number): void =>
    expect(compressing(actor, 3, counted).commands).toMatchObject([
      { task, input: { update: blobNamed('a'), residual: counted === 0 ? null : blobNamed(`${counted}`) } },
    ]);

  it('sends the compressed update once its residual is on disk, and builds on that residual', () => {
    expect(saving(afterOne(), 2).sent).toEqual([]);
    const actor = sent(afterOne(), 2);
    expect(actor.sent).toMatchObject([{ message: { kind: 'UpdateSubmitted', update: blobNamed('c') } }]);
    expectResidual(receipt(actor, 2), 2);
  });

  it('returns to the residual before where the round has not counted its update, even after a receipt', () => {
    expectResidual(receipt(sent(afterOne(), 2), 2), 1);
    expectResidual(sent(afterOne(), 2), 1);
    expectResidual(saving(afterOne(), 2), 1);
    expectResidual(saving(resting(), 1), 0);
  });

  it('has both residuals after a restart, and sends the same update', () => {
    const records = {
      trained: (saving(afterOne(), 2).commands.find(({ type }) => type === 'save') as SaveCommand).value,
    };
    expectResidual(resting(records), 2);
    const actor = open(resting(records), 2);
    expect([actor.asked, actor.sent]).toMatchObject([[], [{ message: { round: 2, update: blobNamed('c') } }]]);
    expectResidual(receipt(actor, 2), 1);
  });

  it('compresses again after its device failed, and gives up an update that cannot be compressed', () => {
    const failed = (reason: string) =>
      compressing(resting(), 1).tell({ type: 'computeFailed', task, key: 'compress-1', reason });
    expect(failed('deviceFailed').fire('tryAgain').commands).toContainEqual(expect.objectContaining({ task }));
    expect(failed('coordinate 0 is NaN').sent).toMatchObject([{ message: { failure: 'coordinate 0 is NaN' } }]);
  });
});

const counts = { bootstrap: 1, aggregator: 3, worker: 5, client: 1 };
const trainWith = (training: object, more = {}): Simulated =>
  expectPassing({ counts, sections: { training: { dimensions: 2_000, rounds: 6, ...training } }, ...more });
const lossesOf = (run: Simulated): number[] => run.of('round-evaluated').map(({ data }) => Number(data['loss']));

function tablesOf(run: Simulated) {
  const reader = learning.report!.read();
  for (const observation of run.observations) reader.observation(observation);
  return reader.tables();
}

describe.each([{ aggregate: 'mean' }, { aggregate: 'trimmed-mean', byzantine: 1 }])('under $aggregate', (rule) => {
  it.each([
    [{ name: 'top-k', keep: '20%' }, 'top-k of 20%'],
    ['qsgd', 'qsgd with 7 levels'],
    ['sign', 'sign'],
    ['int8', 'int8'],
    ['ternary', 'ternary'],
  ])('%j learns, the links carry its bytes, and the report says so', (compression, method) => {
    const run = trainWith({ ...rule, compression });
    expect(attendances(run)).toEqual([5, 5, 5, 5, 5, 5]);
    expect(lossesOf(run).at(-1)).toBeLessThan(0.6 * lossesOf(run)[0]!);
    const [[named, updates, bytes, plainBytes] = []] = tablesOf(run)['compressed-updates']!.rows;
    expect([named, updates, plainBytes]).toEqual([method, 30, 30 * 8_000]);
    expect(bytes).toBeLessThan(30 * 2_100);
    expect(run.bytesByKind['UpdateSubmitted']).toBeGreaterThan(Number(bytes));
    expect(run.bytesByKind['UpdateSubmitted']).toBeLessThan(Number(bytes) + 30 * 400);
  });
});

it('a worker that loses power before or after its save changes no model', () => {
  const training = { compression: 'ternary', strategy: 'scaffold', quorum: '100%', rounds: 4 };
  const faults = [
    ['update-compressed', 'worker-01'],
    ['update-sent', 'worker-02'],
  ].map(([kind, node]) =>
    fault(at(kind!, { round: 2 }), { kind: 'powerOff', who: these(node!), restartAfterUs: 300_000 }, node),
  );
  const run = trainWith(training, { faults });
  expect(run.of('worker-resumed')).toHaveLength(2);
  expect(decidedModels(run)).toEqual(decidedModels(trainWith(training)));
});

/** Some workers send bytes of 255 in place of their updates. */
function garbling(garblers: readonly string[], bytes: number): RoleDefinition {
  const garble: TaskDefinition = {
    name: 'test/garble',
    version: 1,
    work: () => 1,
    small: () => true,
    run: (_, context) => ({ update: context.write(new Uint8Array(bytes).fill(255)) }),
  };
  const planted = altered(workerActions.compress, (honestly, given) =>
    garblers.includes(given.context.presence.self)
      ? { commands: [compute(garble.name, `compress-${given.context.round}`, {})] }
      : honestly(given),
  );
  return withActions({ ...worker, tasks: [...worker.tasks, garble] }, { compress: planted });
}

it.each([
  ['mean', 258, 'the scale at byte 0 is NaN'],
  ['median', 258, 'the scale at byte 0 is NaN'],
  ['mean', 8_000, 'an update has 8000 bytes, but one in sign has 258'],
  ['median', 3, 'an update has 3 bytes, but one in sign has 258'],
])('under the %s, rounds go on at once without %i bytes of garbage', (aggregate, bytes, words) => {
  const run = trainWith({ compression: 'sign', aggregate, rounds: 2 }, { roles: [garbling(['worker-03'], bytes)] });
  expect(attendances(run)).toEqual([4, 4]);
  expect(run.of('round-overdue')).toEqual([]);
  expect(tablesOf(run)['unreadable-updates']!.rows).toEqual([['worker-03', 2, 2, expect.stringContaining(words)]]);
});

it('a training whose workers compress otherwise than its aggregators stops, and says why', () => {
  const run = simulate({
    counts,
    sections: { training: { compression: 'sign' } },
    roles: [garbling(ids('worker', 5), 64)],
  });
  expect(run.of('training-stopped')[0]?.data['reason']).toMatch(
    /workers cannot train: an update has 64 bytes, but one in sign has 6; give/u,
  );
});
