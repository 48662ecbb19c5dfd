import { describe, expect, it } from 'vitest';
import { swarmPeer } from '../../../src/actors/swarm/peer.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { swarmMessages } from '../../../src/protocols/swarm/messages.ts';
import { swarmSection } from '../../../src/protocols/swarm/options.ts';
import { checkpointsSection } from '../../../src/protocols/swarm/shared-checkpoints/options.ts';
import { blobNamed, SteppedActor } from '../../support/actors/stepped-actor.ts';
import { decodeSection } from '../../support/simulations/simulate.ts';

const [self, second, third] = ['swarm-peer-00', 'swarm-peer-01', 'swarm-peer-02'];
const stateBytes = 16 + 2 * 4 * 8;
const heldOf = (digit: string, round: number) => ({
  state: blobNamed(digit, stateBytes),
  weights: blobNamed('f', 32),
  round,
  samples: 100 * round,
});

function configOf(words: object) {
  const [counts, blobs] = [{ 'swarm-peer': 3 }, new BlobStore(sha256Node)];
  const swarm = decodeSection(swarmSection, { model: 'bowl', dimensions: 8, ...words }, counts, blobs);
  return { swarm, 'shared-checkpoints': decodeSection(checkpointsSection, {}, counts, blobs) };
}

function answer(peer: SteppedActor, result: Value): SteppedActor {
  const { task, key } = peer.commands.find((command) => command.type === 'compute')!;
  return peer.tell({ type: 'computed', task, key, result });
}

/** A peer that has trained from the first state, and looks for a group. */
function grouping(words: object = {}): SteppedActor {
  const peer = new SteppedActor(swarmPeer, self, configOf(words)).tell({ type: 'restored', records: {}, damaged: [] });
  for (const result of [{ shard: null, samples: 200 }, { weights: blobNamed('f', 32) }, heldOf('0', 0)]) {
    answer(peer, result);
  }
  for (const other of [second, third]) peer.hear(other, { kind: 'CheckpointsOffered', request: 1, offers: [] });
  expect(answer(peer, { update: blobNamed('e', 32), samples: 200, loss: 1 }).isIn('grouping')).toBe(true);
  return peer;
}

function claim(peer: SteppedActor, from: string, digit: string, hasFinished = false): SteppedActor {
  const standing = {
    round: 5,
    samples: 500,
    digest: digit.repeat(64),
    isResting: false,
    hasFinished,
    speed: 0,
    misses: 0,
  };
  return peer.hear(from, { kind: 'SwarmStanding', standing, wantsReply: false });
}

describe('a leader that knows no speed', () => {
  it('waits by that of the first request', () => {
    const profile = { bitsPerSecond: 1e6, speed: 1, samples: 320, digest: '0'.repeat(64) };
    const peer = new SteppedActor(swarmPeer, self, configOf({})).hear(second, {
      kind: 'GroupAsked',
      ticket: '0.0',
      step: 1,
      profile,
      silent: [],
      again: false,
    });
    expect(peer.wait(639_000_000).fire('alarm').sentKinds).toEqual([]);
    expect(peer.wait(1_000_000).fire('alarm').sentKinds).toEqual(['GroupRefused']);
  });
});

describe('the transfer of a state', () => {
  it('is bounded by the size of a state', () => {
    expect(swarmMessages.find(({ kind }) => kind === 'SwarmState')!.largestBlob!(configOf({}))).toBe(stateBytes);
  });

  it('is refused from a stranger, unasked, or with a wrong length', () => {
    const peer = claim(grouping(), second, 'a');
    const given = (from: string, bytes: number) =>
      peer.hear(from, { kind: 'SwarmState', state: blobNamed('a', bytes) }).rejected;
    expect([
      given('worker-00', stateBytes),
      given(third, stateBytes),
      given(second, 4),
      given(second, stateBytes),
    ]).toEqual([['notAPeer'], ['stateUnasked'], ['stateOfWrongLength'], []]);
    expect(answer(peer, heldOf('a', 5)).recorded).toContain('swarm-state-taken');
  });

  it('is not repeated within a heartbeat', () => {
    const peer = grouping();
    const ask = (): SteppedActor => peer.hear(second, { kind: 'SwarmStateWanted', round: 0 });
    expect(ask().sentKinds).toEqual(['SwarmState']);
    expect(ask().sentKinds).toEqual([]);
    expect(peer.wait(2_000_000).fire('heartbeat').sentKinds).toContain('SwarmState');
  });

  it('holds a peer up for one time-out if the claim was empty', () => {
    const peer = claim(grouping(), second, 'a');
    expect(peer.isIn('catchingUp')).toBe(true);
    expect(peer.wait(10_000_000).fire('alarm').recorded).toContain('swarm-state-missed');
    expect(claim(peer, second, 'a').isIn('grouping')).toBe(true);
  });

  it('replaces a last state that lacks vouchers, even by a lesser one', () => {
    const peer = claim(
      claim(grouping({ aggregate: 'trimmed-mean', byzantine: 1, rounds: 5 }), second, 'b'),
      third,
      'b',
    );
    const take = (digit: string): SteppedActor => {
      const donor = peer.sent.find(({ message }) => message.kind === 'SwarmStateWanted')!.to;
      return answer(peer.hear(donor, { kind: 'SwarmState', state: blobNamed(digit, stateBytes) }), heldOf(digit, 5));
    };
    expect(claim(take('b'), second, 'a', true).isIn('lingering')).toBe(true);
    claim(peer, third, 'a', true);
    expect(take('a').recorded).toContain('swarm-state-taken');
  });

  it('needs its vouchers also after a search has found no group', () => {
    const peer = grouping({ aggregate: 'trimmed-mean', byzantine: 1 }).wait(5_000_000).fire('alarm');
    expect(peer.recorded).toContain('group-not-formed');
    expect(claim(peer, second, 'a').isIn('grouping')).toBe(true);
  });

  it('needs more vouchers than there are Byzantine peers', () => {
    const peer = grouping({ aggregate: 'trimmed-mean', byzantine: 1 });
    expect(claim(peer, second, 'a').isIn('grouping')).toBe(true);
    const donor = claim(peer, third, 'a').sent.find(({ message }) => message.kind === 'SwarmStateWanted')!.to;
    expect(peer.hear(donor, { kind: 'SwarmState', state: blobNamed('b', stateBytes) }).asked).toEqual([]);
    expect(peer.hear(donor, { kind: 'SwarmState', state: blobNamed('a', stateBytes) }).asked).toHaveLength(1);
  });
});
