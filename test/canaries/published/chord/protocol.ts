/** The messages, options and properties of Chord's ring maintenance. */
import {
  always,
  Count,
  Duration,
  eventually,
  irrelevant,
  NodeId,
  protocol,
  Schema,
  violated,
  withDefault,
} from 'orrery';

/** A node that restarts joins as a new member, at the same place of the ring. */
const Member = Schema.Struct({ id: NodeId, incarnation: Count });
export type Member = typeof Member.Type;
const Members = Schema.Array(Member);

export const chord = protocol('chord', {
  transport: 'datagram',
  messages: {
    FindSuccessor: { joiner: NodeId },
    Found: { successor: Member },
    GetPredecessor: { of: Member },
    Predecessor: { of: Member, predecessor: Schema.NullOr(Member) },
    GetSuccessors: { of: Member },
    Successors: { of: Member, successors: Members },
    Notify: { member: Member },
    Ping: { member: Member },
    Gone: { member: Member },
  },
  observations: {
    joined: { member: Member, successors: Members },
    'successors-changed': { member: Member, successors: Members },
  },
  options: {
    bug: withDefault(Schema.Literals(['none', 'dead-successor']), 'none'),
    stabilizeEvery: withDefault(Duration, '250ms'),
    reconcileEvery: withDefault(Duration, '500ms'),
  },
});

export const isSame = (a: Member | null | undefined, b: Member): boolean =>
  a?.id === b.id && a.incarnation === b.incarnation;

type Pointers = { member: Member; successors: readonly Member[] };
type Network = { members: Map<string | null, Pointers>; isAssumptionBroken: boolean };

function bestSuccessor({ members }: Network, { successors }: Pointers): Member | undefined {
  return successors.find((successor) => isSame(members.get(successor.id)?.member, successor));
}

/**
 * Notes a join, or with null a failure. Chord assumes that neither leaves a member without a live successor, and
 * promises nothing once one does.
 */
function changeMembers(network: Network, id: string | null, joined: Pointers | null): void {
  if (joined === null) network.members.delete(id);
  else network.members.set(id, joined);
  const affected = joined === null ? [...network.members.values()] : [joined];
  if (affected.some((pointers) => bestSuccessor(network, pointers) === undefined)) network.isAssumptionBroken = true;
}

const emptyNetwork = (): Network => ({ members: new Map(), isAssumptionBroken: false });

export const connected = always('every member keeps a live successor', {
  protocol: chord,
  memory: emptyNetwork(),
  on: {
    joined(pointers, { memory, node }) {
      changeMembers(memory, node, pointers);
      return irrelevant;
    },
    'world-killed'(_death, { memory, node }) {
      changeMembers(memory, node, null);
      return irrelevant;
    },
    'successors-changed'(pointers, { memory, node, fact }) {
      // The first list of a base member names members that start after it.
      const isFirst = !memory.members.has(node);
      memory.members.set(node, pointers);
      if (isFirst || memory.isAssumptionBroken) return irrelevant;
      if (bestSuccessor(memory, pointers) !== undefined) return true;
      const names = pointers.successors.map(({ id }) => id).join(', ');
      return violated(`${node} is cut off from the ring`, fact(`has only failed successors: ${names}`));
    },
  },
});

export const ideal = eventually('the members end in one ordered ring', {
  protocol: chord,
  memory: emptyNetwork(),
  on: {
    joined(pointers, { memory, node }) {
      changeMembers(memory, node, pointers);
      return memory.isAssumptionBroken;
    },
    'world-killed'(_death, { memory, node }) {
      changeMembers(memory, node, null);
      return memory.isAssumptionBroken;
    },
    'successors-changed'(pointers, { memory, node }) {
      memory.members.set(node, pointers);
      return false;
    },
    'world-run-ended'(_end, { memory }) {
      const ring = [...memory.members.values()].sort((a, b) => (a.member.id < b.member.id ? -1 : 1));
      return ring.every(({ successors }, index) => isSame(successors[0], ring[(index + 1) % ring.length]!.member));
    },
  },
});
