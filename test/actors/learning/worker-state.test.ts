/** A worker that has state of its own, or that evaluates models on its own data. */
import { expect, it } from 'vitest';
import { worker } from '../../../src/actors/learning/worker.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { SaveCommand } from '../../../src/kernel/contract.ts';
import { SteppedActor, blobNamed } from '../../support/actors/stepped-actor.ts';
import { configurationWith } from './configurations.ts';

const server = 'aggregator-00';
const opened = (round: number) => ({ kind: 'RoundOpened', round, weights: blobNamed('1'), witness: null });
const keptIn = (round: number) => ({ state: blobNamed(`${round}`) });
const trained = (round: number, more: ValueMap = { kept: keptIn(round) }) => ({
  type: 'computed',
  task: 'learning/train',
  key: `round-${round}`,
  result: { update: blobNamed('a'), samples: 200, loss: 1, ...more },
});
const saved = (round: number) => ({ type: 'saved', key: 'trained', ticket: `round-${round}` });

const resting = (records: ValueMap = {}, training: ValueMap = { strategy: 'scaffold' }) =>
  new SteppedActor(worker, 'worker-00', configurationWith({ training }))
    .tell({ type: 'restored', records, damaged: [] })
    .hear(server, { kind: 'JoinAccepted', attempt: 1, shard: null, samples: 200, kept: false })
    .tell({ type: 'saved', key: 'shard', ticket: '' });
const saving = () => resting().hear(server, opened(2)).tell(trained(2));
const restarted = () =>
  resting({ trained: (saving().commands.find(({ type }) => type === 'save') as SaveCommand).value });
const inputOf = ({ commands }: ReturnType<typeof resting>) =>
  commands.find((command) => command.type === 'compute')?.input;

it('sends its update only once its state is on disk, and trains from that state next', () => {
  const actor = saving();
  expect(actor.sent).toEqual([]);
  expect(actor.hear(server, opened(2)).commands).toEqual([]);
  expect(actor.tell({ ...saved(2), type: 'saveFailed', reason: 'diskFull' }).sent).toEqual([]);
  expect(actor.fire('tryAgain').asked).toEqual(['save trained']);
  expect(actor.tell(saved(2)).sentKinds).toEqual(['UpdateSubmitted']);
  const broadcast = blobNamed('b');
  expect(inputOf(actor.hear(server, { ...opened(5), broadcast }))).toMatchObject({ kept: keptIn(2), broadcast });
});

it('drops the state of an update that it never sent, and does not take its save for the next one', () => {
  const actor = saving().hear(server, { ...opened(3), counted: 0 });
  expect(inputOf(actor)).not.toHaveProperty('kept');
  expect(actor.tell(trained(3)).tell(saved(2)).sent).toEqual([]);
  expect(actor.tell(saved(3)).sentKinds).toEqual(['UpdateSubmitted']);
});

it('after a restart answers the saved round without training, refuses an earlier one, and goes on in a later one', () => {
  const actor = restarted().hear(server, opened(2));
  expect([actor.asked, actor.sent]).toMatchObject([
    [],
    [{ message: { kind: 'UpdateSubmitted', round: 2, update: blobNamed('a') } }],
  ]);
  expect(restarted().hear(server, opened(1)).commands).toMatchObject([{ type: 'reject' }]);
  expect(inputOf(restarted().hear(server, opened(3)))).toMatchObject({ kept: keptIn(2) });
});

it('evaluates the shared model and its own, and sends its update although an evaluation fails', () => {
  const own = { weights: blobNamed('c'), test: blobNamed('d') };
  const actor = resting({}, { clientMetrics: true, rateSchedule: { name: 'linear' } }).hear(server, opened(4));
  expect(inputOf(actor)).toMatchObject({ rate: 0.05 });
  expect(inputOf(actor.tell(trained(4, { own, metrics: { steps: 2 } })))).toMatchObject({
    weights: blobNamed('1'),
    test: own.test,
  });
  const task = 'learning/evaluate';
  expect(inputOf(actor.tell({ type: 'computeFailed', task, key: 'shared-4', reason: 'deviceFailed' }))).toMatchObject(
    own,
  );
  actor.tell({ type: 'computed', task, key: 'personal-4', result: { loss: 0.5, accuracy: 0.75 } });
  const data = { round: 4, samples: 200, steps: 2, rate: 0.05, loss: 1, personalLoss: 0.5, personalAccuracy: 0.75 };
  expect(actor.commands).toContainEqual(expect.objectContaining({ kind: 'client-trained', data }));
  expect(actor.sentKinds).toEqual(['UpdateSubmitted']);
});
