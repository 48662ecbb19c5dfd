/** Programs that were written for the turns of the swarm: they pass plain objects, and read them afterwards. */
import { expect, it } from 'vitest';
import * as allReduce from '../../src/former/all-reduce.ts';
import * as gossip from '../../src/former/gossip-averaging.ts';
import * as matchmaking from '../../src/former/matchmaking.ts';
import * as checkpoints from '../../src/former/shared-checkpoints.ts';
import * as peer from '../../src/former/swarm-peer.ts';
import { firstLink } from '../../src/protocols/swarm/gossip-averaging/links.ts';
import { startMatchmaking } from '../../src/protocols/swarm/matchmaking/matchmaking.ts';
import { beginSearch } from '../../src/protocols/swarm/matchmaking/seeking.ts';
import { startCheckpoints } from '../../src/protocols/swarm/shared-checkpoints/checkpoints.ts';

it('the functions of a peer change `peer` and `commands`', () => {
  const state = { heard: [], asked: [], catchUps: 0, options: { stateTimeout: 100 } };
  const turn = { peer: state, commands: [], now: 7, at: 0, dice: 0 };
  peer.catchUp(turn, ['swarm-peer-01'], 3);
  expect(turn.peer).toMatchObject({ phase: 'catchingUp', deadline: 107, donor: 'swarm-peer-01' });
  expect(turn.commands).toEqual([
    { type: 'send', to: 'swarm-peer-01', message: { kind: 'SwarmStateWanted', round: 3 } },
  ]);
});

it('the functions of all-reduce change `session`, `commands` and `outcome`', () => {
  const session = { beginning: { group: 'g' }, seen: [] };
  const turn = { settings: {}, nowUs: 0, commands: [], session, outcome: null };
  allReduce.refuse(turn, 'mine');
  expect([allReduce.isFirst(turn, 'once'), allReduce.isFirst(turn, 'once')]).toEqual([true, false]);
  expect(turn).toMatchObject({
    session: { phase: 'ended' },
    outcome: { kind: 'refused', group: 'g', words: 'mine' },
    commands: [{ kind: 'all-reduce-refused' }],
  });
});

it('the functions of shared checkpoints replace `state`, and set `fetched`', () => {
  const before = startCheckpoints('a', ['a'], { attempts: 1 });
  const turn = { state: before, commands: [], fetched: null };
  checkpoints.beginFetch(turn, 1);
  checkpoints.change(turn, { wasDamaged: true });
  checkpoints.say(turn, ['b'], { kind: 'CheckpointsWanted', request: 9 });
  checkpoints.note(turn, 'mine', {});
  checkpoints.refuse(turn, 'mine', 'why');
  expect([before.request, turn.state.request, turn.state.wasDamaged]).toEqual([0, 1, true]);
  expect(turn.fetched).toEqual({ type: 'none' });
  expect(turn.commands).toMatchObject([{ to: 'b' }, { kind: 'mine' }, { reason: 'mine', data: { words: 'why' } }]);
});

it('a turn of matchmaking has `now`', () => {
  const setup = { self: 'b', incarnation: 0, peers: ['a', 'b'], requestTimeout: 10 };
  const turn = new matchmaking.Turn(setup, startMatchmaking(setup), 5);
  beginSearch(turn, 1, {}, undefined);
  expect([turn.now, turn.state.search.repeatAt]).toEqual([5, 15]);
});

it('the functions of gossip averaging return the next state, and leave the given one as it was', () => {
  const before = { phase: 'train', task: { task: 'learning/train' }, round: 2, failures: 0 };
  const { learner, commands } = gossip.deviceFails(before);
  expect([before.failures, learner.failures, commands.length]).toEqual([0, 1, 1]);

  const link = firstLink('a');
  expect(gossip.refused(link, 'mine', 'why')).toMatchObject({
    link: { isSuspect: true },
    commands: [{ reason: 'mine' }, { kind: 'gossip-model-refused' }],
  });
  const options = { model: { name: 'softmax', inputs: 1, classes: 2 }, compression: null, staleness: 1 };
  const message = { round: 1, name: '0.1', whole: { bytes: 16 }, difference: null };
  expect(gossip.hearModel(options, 5, link, message)).toMatchObject({
    link: { name: '0.1' },
    commands: [{ reason: 'gossipStale' }, { kind: 'gossip-model-refused' }],
  });
});
