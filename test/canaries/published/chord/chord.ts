/**
 * Chord's ring maintenance. The sound version has the stable base of P. Zave, "How to Make Chord Correct (Using a
 * Stable Base)", 2015: the nodes of `base` form the first ring and never fail, while those of `peer` come and go.
 *
 * The ring has the order of the nodes' ids. Chord assumes perfect failure detection, so there is no time-out: a member
 * counts as failed once its restarted node says so.
 */
import { role, type NodeId, type NodeOf } from 'orrery';
import { chord, connected, ideal, isSame, type Member } from './protocol.ts';

const successorsMax = 3;

const parts = {
  protocol: chord,
  knows: ['base'] as const,
  state: {
    isMember: false,
    found: null as Member | null,
    successors: [] as Member[],
    predecessor: null as Member | null,
  },
};
type Node = NodeOf<typeof parts>;

const memberOf = (node: Node): Member => ({ id: node.self, incarnation: node.incarnation });

function isBetween(from: NodeId, id: NodeId, to: NodeId): boolean {
  return from < to ? from < id && id < to : from < id || id < to;
}

function setSuccessors(node: Node, members: readonly Member[]): void {
  const successors = members.slice(0, successorsMax);
  const before = node.state.successors;
  if (successors.length === before.length && successors.every((each, index) => isSame(before[index], each))) return;
  node.set({ successors });
  node.observe('successors-changed', { member: memberOf(node), successors });
}

function beginMaintenance(node: Node): void {
  node.set({ isMember: true, found: null });
  node.cancel('join');
  node.every(node.options.stabilizeEvery, 'stabilize');
  node.every(node.options.reconcileEvery, 'reconcile');
}

function start(node: Node): void {
  const ring = node.known.base.map((id) => ({ id, incarnation: 0 }));
  const index = node.known.base.indexOf(node.self);
  if (index === -1) return askToJoin(node);
  setSuccessors(node, [...ring.slice(index + 1), ...ring.slice(0, index)]);
  beginMaintenance(node);
}

function askToJoin(node: Node): void {
  node.send(node.pick(node.known.base), 'FindSuccessor', { joiner: node.self });
  node.after('400ms', 'join');
}

function join(node: Node, list: readonly Member[]): void {
  // In the original protocol a new member has one successor, until it first reconciles.
  const successors = list.slice(0, node.options.bug === 'dead-successor' ? 1 : successorsMax);
  node.set({ successors });
  node.observe('joined', { member: memberOf(node), successors });
  beginMaintenance(node);
}

/** Whether a request is for this member. The sender of one for an earlier incarnation is told that it has failed. */
function answersFor(node: Node, sender: NodeId, member: Member): boolean {
  if (member.incarnation === node.incarnation) return true;
  node.send(sender, 'Gone', { member });
  return false;
}

function askSuccessor(node: Node, question: 'GetPredecessor' | 'GetSuccessors'): void {
  const [successor] = node.state.successors;
  if (successor !== undefined) node.send(successor.id, question, { of: successor });
}

function stabilize(node: Node, successor: Member, itsPredecessor: Member | null): void {
  if (!isSame(node.state.successors[0], successor)) return;
  if (itsPredecessor !== null && isBetween(node.self, itsPredecessor.id, successor.id)) {
    // BUG (P. Zave, "Using Lightweight Modeling to Understand Chord", 2012, figure 6): a live successor is replaced by
    // a member that has not answered, and may have failed.
    if (node.options.bug === 'dead-successor') setSuccessors(node, node.state.successors.with(0, itsPredecessor));
    else node.send(itsPredecessor.id, 'GetSuccessors', { of: itsPredecessor });
  }
  node.send(node.state.successors[0]!.id, 'Notify', { member: memberOf(node) });
}

export const [base, peer] = ['base', 'peer'].map((name) =>
  role(name, {
    ...parts,
    properties: [connected, ideal],
    start: (node) => start(node),
    timers: {
      join: (node) => askToJoin(node),
      stabilize: (node) => askSuccessor(node, 'GetPredecessor'),
      reconcile(node) {
        askSuccessor(node, 'GetSuccessors');
        const { predecessor } = node.state;
        if (predecessor !== null) node.send(predecessor.id, 'Ping', { member: predecessor });
      },
    },
    on: {
      FindSuccessor({ joiner }, node) {
        const [successor] = node.state.successors;
        if (successor === undefined || successor.id === joiner) return;
        if (isBetween(node.self, joiner, successor.id)) node.send(joiner, 'Found', { successor });
        else node.send(successor.id, 'FindSuccessor', { joiner });
      },
      Found({ successor }, node) {
        if (node.state.isMember) return;
        node.set({ found: successor });
        node.send(successor.id, 'GetSuccessors', { of: successor });
      },
      GetPredecessor({ of }, node) {
        if (answersFor(node, node.from, of)) {
          node.send(node.from, 'Predecessor', { of, predecessor: node.state.predecessor });
        }
      },
      Predecessor: ({ of, predecessor }, node) => stabilize(node, of, predecessor),
      GetSuccessors({ of }, node) {
        if (answersFor(node, node.from, of)) {
          node.send(node.from, 'Successors', { of, successors: node.state.successors });
        }
      },
      Successors({ of, successors }, node) {
        if (isSame(node.state.found, of)) return join(node, [of, ...successors]);
        const [first] = node.state.successors;
        if (first === undefined) return;
        if (isSame(first, of) || isBetween(node.self, of.id, first.id)) setSuccessors(node, [of, ...successors]);
      },
      Notify({ member }, node) {
        const { isMember, predecessor } = node.state;
        if (!isMember) return;
        if (predecessor === null || isBetween(predecessor.id, member.id, node.self)) node.set({ predecessor: member });
      },
      Ping({ member }, node) {
        answersFor(node, node.from, member);
      },
      Gone({ member }, node) {
        if (isSame(node.state.predecessor, member)) node.set({ predecessor: null });
        const remaining = node.state.successors.filter((successor) => !isSame(successor, member));
        setSuccessors(node, remaining);
      },
    },
  }),
);
