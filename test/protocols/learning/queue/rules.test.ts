/** The registrar's judgement of a removal, from the views of real Raft members. */
import { expect, test } from 'vitest';
import { committeeViewOf } from '../../../../src/actors/learning/aggregator/committee-members.ts';
import type { NodeId } from '../../../../src/kernel/ids.ts';
import { shortageWithout } from '../../../../src/protocols/learning/queue/rules.ts';
import { wishMembers } from '../../../../src/protocols/learning/round-commit/committee.ts';
import { committeeOf, CommitteeWorld } from '../../../support/committee/committee-world.ts';

const [a, b, c, d] = committeeOf(4) as [NodeId, NodeId, NodeId, NodeId];

function shortageIn(world: CommitteeWorld, ...leaving: NodeId[]): string | undefined {
  const views = world.members.flatMap((node) => {
    const view = world.seat(node).dead ? null : committeeViewOf(world.state(node));
    return view === null ? [] : [[node, view] as const];
  });
  return shortageWithout(leaving, new Map(views));
}

test('a second member may go only once the successor of the first one votes', () => {
  const world = new CommitteeWorld(4, {}, 3);
  world.elect(a);
  expect(shortageIn(world, c)).toBeUndefined();
  expect(shortageIn(world, b, c)).toBe(`needs 2 of ${a}, ${b}, ${c}, and only ${a} would answer`);
  world.crash(b);
  expect(shortageIn(world, b)).toBeUndefined();
  expect(shortageIn(world, c)).toBe(`needs 2 of ${a}, ${b}, ${c}, and only ${a} would answer`);
  for (const node of [a, c, d]) world.give(node, (state) => wishMembers(state, { version: 2, members: [a, c, d] }));
  for (let beats = 0; beats < 10 && !world.state(a).members.includes(d); beats += 1) {
    world.settle();
    world.beat(a);
    expect(shortageIn(world, c)).toBeDefined();
  }
  world.settle();
  expect(shortageIn(world, c)).toBeUndefined();
});

test('a member that has lost its disk counts once it has returned', () => {
  const world = new CommitteeWorld(3);
  world.elect(a);
  world.crash(b, 0, Infinity);
  world.restart(b);
  expect(shortageIn(world, c)).toContain(`only ${a} would answer`);
  world.settle();
  expect(shortageIn(world, c)).toBeUndefined();
});

test('a running node may not go while a sole member could add it', () => {
  const world = new CommitteeWorld(2, {}, 1);
  world.elect(a);
  expect(shortageIn(world, b)).toBe(`needs 2 of ${a}, ${b}, and only ${a} would answer`);
  world.crash(b);
  expect(shortageIn(world, b)).toBeUndefined();
  world.crash(a);
  expect(shortageIn(world, b)).toBe('has no member that answers');
});
