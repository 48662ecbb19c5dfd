/** Changes of the members, step by step. The world judges Raft's properties at every observation. */
import { describe, expect, it } from 'vitest';
import { roundCommand } from '../../../../src/apps/learning/models/round-commit/seat.ts';
import type { NodeId } from '../../../../src/kernel/ids.ts';
import { saveCheckpoint, wishMembers } from '../../../../src/protocols/learning/round-commit/committee.ts';
import { committeeOf, CommitteeWorld } from '../../../support/committee/committee-world.ts';

const [a, b, c, d, e, f] = committeeOf(6) as [NodeId, NodeId, NodeId, NodeId, NodeId, NodeId];

/** Three founders, of whom the first leads, and three nodes that may be added. */
function led(): CommitteeWorld {
  const world = new CommitteeWorld(6, {}, 3);
  world.stepUs = 1;
  world.elect(a);
  return world;
}

function wish(world: CommitteeWorld, version: number, members: readonly NodeId[], told = world.members): void {
  for (const node of told) world.give(node, (state) => wishMembers(state, { version, members }));
}

function beat(world: CommitteeWorld, times = 10): void {
  for (let beats = 0; beats < times; beats += 1) {
    world.nowUs += world.options.heartbeatEvery;
    for (const leader of world.leaders()) world.beat(leader);
    world.settle();
  }
}

function electLater(world: CommitteeWorld, node: NodeId): void {
  world.nowUs += world.options.electionTimeout;
  world.elect(node);
}

function takeCheckpoint(world: CommitteeWorld, node: NodeId): void {
  world.give(node, (state) => saveCheckpoint(state, { ...state.checkpoint, index: state.commitIndex, term: 1 }));
  world.settle();
}

/** The second founder was lost and replaced. */
function replaced(): CommitteeWorld {
  const world = led();
  world.crash(b);
  wish(world, 2, [a, c, d]);
  beat(world);
  return world;
}

function loseDisk(world: CommitteeWorld, node: NodeId): void {
  world.crash(node, 0, Infinity);
  world.restart(node);
  world.settle();
}

describe('a leader', () => {
  it('removes a lost member and adds a new one, so that the committee survives its own loss', () => {
    const world = replaced();
    const changes = world.kinds('members-changed').filter(({ node }) => node === d);
    expect(changes.map(({ data }) => data)).toMatchObject([
      { removed: b, members: [a, c], learners: [d] },
      { added: d, members: [a, c, d], learners: [] },
    ]);
    world.crash(a);
    electLater(world, d);
    expect(world.state(c)).toMatchObject({ leader: d, commitIndex: 4 });
  });

  it('adds no node that has not caught up, and lets it hold up no other', () => {
    const world = led();
    world.crash(d);
    wish(world, 2, [a, b, c, d, e]);
    beat(world);
    expect(world.state(a).members).toEqual([a, b, c, e]);
  });

  it('commits nothing with a learner, which cannot campaign either', () => {
    const world = led();
    wish(world, 2, [a, b, c, d]);
    beat(world, 1);
    world.cut([a, d]);
    world.propose(a, roundCommand(1));
    electLater(world, d);
    expect(world.state(d)).toMatchObject({ standing: 'follower', commitIndex: 2, log: { length: 3 } });
    expect(world.state(a).commitIndex).toBe(2);
  });

  it('keeps a member without which no majority answers', () => {
    const world = led();
    world.crash(b);
    beat(world);
    wish(world, 2, [a, b]);
    beat(world);
    expect(world.state(a)).toMatchObject({ standing: 'leader', members: [a, b, c] });
  });

  it('removes itself last, and campaigns no more', () => {
    const world = led();
    wish(world, 2, [b, c, d]);
    beat(world);
    expect(world.kinds('leader-stepped-down').map(({ data }) => data['reason'])).toEqual(['removed']);
    electLater(world, a);
    expect(world.state(a)).toMatchObject({ standing: 'follower', term: 1, members: [b, c, d] });
  });

  it('campaigns again while no other member has its removal', () => {
    const world = new CommitteeWorld(2);
    world.elect(a);
    wish(world, 2, [b]);
    world.beat(a);
    world.saveAll(a);
    world.crash(a);
    world.restart(a);
    electLater(world, a);
    expect(world.state(b)).toMatchObject({ members: [b], commitIndex: 3 });
  });

  it('does not undo a wish that is newer than its own', () => {
    const world = led();
    wish(world, 1, [a, b, c]);
    wish(world, 2, [a, b, c, d], [a]);
    beat(world);
    world.crash(a);
    electLater(world, b);
    beat(world);
    expect(world.state(b)).toMatchObject({ standing: 'leader', members: [a, b, c, d] });
  });

  it('keeps a quorum that is larger than a majority', () => {
    const world = led();
    for (const node of world.members) world.place(node, { quorum: 3 });
    wish(world, 2, [a, b, c, d, e]);
    beat(world);
    expect(world.state(e)).toMatchObject({ members: [a, b, c, d, e], quorum: 4 });
  });
});

describe('a configuration', () => {
  it('is given up with its entry', () => {
    const world = led();
    world.cut([a]);
    wish(world, 2, [a, b], [a]);
    beat(world, 1);
    expect(world.state(a).members).toEqual([a, b]);
    electLater(world, c);
    world.cut([]);
    beat(world);
    expect(world.state(a)).toMatchObject({ leader: c, members: [a, b, c] });
  });

  it('is restored from the log and from a checkpoint, and travels with one', () => {
    const world = replaced();
    takeCheckpoint(world, a);
    for (const node of [a, c]) {
      world.crash(node);
      world.restart(node);
      expect(world.state(node).members).toEqual([a, c, d]);
    }
    electLater(world, a);
    wish(world, 3, [a, c, d, e]);
    beat(world);
    expect(world.state(e).checkpoint.configuration?.members).toEqual([a, c, d]);
    expect(world.state(e).members).toEqual([a, c, d, e]);
  });

  it('is not disturbed by a removed member that comes back', () => {
    const world = replaced();
    world.restart(b);
    electLater(world, b);
    expect(world.state(b).standing).toBe('asking');
    expect(world.state(a)).toMatchObject({ standing: 'leader', term: 1 });
  });
});

describe('a member that lost its disk', () => {
  it('waits for the present members, although all founders have answered', () => {
    const world = replaced();
    world.restart(b);
    world.crash(d);
    loseDisk(world, c);
    expect(world.state(c)).toMatchObject({ standing: 'returning', told: { length: 2 } });
    world.restart(d);
    world.ask(c);
    beat(world);
    expect(world.state(c)).toMatchObject({ standing: 'follower', members: [a, c, d], mustReach: null });
  });

  it('waits for a learner that it may have added without the other of two members', () => {
    const world = led();
    wish(world, 2, [a, c, d]);
    beat(world, 1);
    world.cut([a, d]);
    beat(world, 1);
    expect(world.state(a)).toMatchObject({ members: [a, c, d], commitIndex: 3 });
    world.cut([d]);
    loseDisk(world, a);
    expect(world.state(a).standing).toBe('returning');
  });

  it('does not insist on an entry that only a learner holds', () => {
    const world = led();
    wish(world, 2, [a, c, d]);
    beat(world, 1);
    world.cut([a, d]);
    world.propose(a, roundCommand(1));
    world.settle();
    world.cut([]);
    loseDisk(world, a);
    electLater(world, c);
    expect(world.leaders()).toEqual([c]);
  });

  it('returns when no founder is left', () => {
    const world = led();
    wish(world, 2, [d, e, f]);
    beat(world);
    for (const founder of [a, b, c]) world.crash(founder);
    electLater(world, d);
    loseDisk(world, f);
    beat(world);
    expect(world.state(f)).toMatchObject({ leader: d, members: [d, e, f], mustReach: null });
    expect(world.state(e).crashVector).toEqual([0, 0, 0, 5, 1]);
  });

  it.each([[[0, 0]], [[0, 0, 0, 3]], [[0, 0, 0, 2 ** 40, 1]]])(
    'is not believed in the crash vector %j',
    (crashVector) => {
      const world = replaced();
      world.hear(a, d, { kind: 'EntriesStored', term: 1, index: 1, crashVector });
      expect(world.rejections).toEqual(['malformedCrashVector']);
    },
  );
});
