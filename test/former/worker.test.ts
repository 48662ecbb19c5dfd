/** Programs that imported the worker's actions, and the functions that returned its commands. */
import { expect, it } from 'vitest';
import { worker } from '../../src/actors/learning/worker.ts';
import * as former from '../../src/former/worker.ts';
import { configurationWith } from '../actors/learning/configurations.ts';
import { altered, deedOf, withActions } from '../support/actors/altered-actions.ts';
import { blobNamed, SteppedActor } from '../support/actors/stepped-actor.ts';

const server = 'aggregator-00';
const stamp = { at: 0, mono: 0, dice: 0 };
const opening = { kind: 'RoundOpened', round: 1, weights: blobNamed('f'), witness: null };

const resting = (role = worker) =>
  new SteppedActor(role, 'worker-00', configurationWith({}))
    .tell({ type: 'restored', records: {}, damaged: [] })
    .hear(server, { kind: 'JoinAccepted', attempt: 1, shard: blobNamed('a'), samples: 200, kept: false })
    .tell({ type: 'saved', key: 'shard', ticket: '' });

it('an action can be altered, and given back to the chart', () => {
  const train = altered(former.train, (honestly, given) => ({
    commands: honestly(given).commands.map((command) => ({ ...command, key: 'mine' })),
  }));
  const { commands } = resting(withActions(worker, { train })).hear(server, opening);
  expect(commands).toContainEqual(expect.objectContaining({ task: 'learning/train', key: 'mine' }));
});

it('an action does nothing at an event that is not its own, and `refuseStale` rejects any message', () => {
  const { context } = resting();
  const opened = { context, event: { ...stamp, type: 'RoundOpened', from: server, message: opening } };
  const invited = { context, event: { ...stamp, type: 'JoinInvited', from: server, message: { kind: 'JoinInvited' } } };
  expect(deedOf(former.takeRound, opened).context.round).toBe(1);
  expect(deedOf(former.takeRound, invited)).toEqual({ context, commands: [] });
  expect(deedOf(former.refuseStale, opened).commands).toMatchObject([{ reason: 'staleRoundOpened' }]);
  expect(deedOf(former.refuseStale, invited).commands).toMatchObject([{ reason: 'staleJoinInvited' }]);
});

it('helpers return their commands, and leave the context as it is', () => {
  const { context } = resting().hear(server, opening);
  const event = { ...stamp, type: 'ShardHeld' };
  const stored = former.storePrivately(context, event);
  expect(stored).toMatchObject({ context: { held: { shard: null } }, commands: [{ type: 'save', key: 'shard' }] });
  expect(context.held.shard).toEqual(blobNamed('a'));
  expect(former.trainPrivately(context, event)).toMatchObject({ commands: [{ type: 'vault', ticket: 'open' }] });
  expect(former.askForPeers(context.presence, 'client', 2)).toMatchObject([
    { message: { kind: 'PeersRequested', role: 'client', attempt: 2 } },
  ]);

  const sensing = { ...context, device: { isFit: true } };
  const report = { to: server, message: { kind: 'DeviceReported', worker: 'worker-00' } };
  expect(former.deviceReportOf(sensing)).toMatchObject([report]);
  expect(former.repeatedDeviceReport({ ...sensing, heartbeats: 8 })).toMatchObject([report]);
  expect(former.repeatedDeviceReport({ ...sensing, heartbeats: 9 })).toEqual([]);
});
