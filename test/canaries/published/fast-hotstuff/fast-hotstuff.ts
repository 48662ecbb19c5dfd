/**
 * Pipelined Fast-HotStuff (M. Jalalzai, J. Niu, C. Feng, 2020). A leader extends the block of the previous view once a
 * quorum has voted for it, or else the highest certified block that a quorum reports. No replica lies here, so a
 * certificate is just the branch that it certifies.
 */
import { records, role, type NodeId, type NodeOf } from 'orrery';
import { fastHotStuff, properties, type Branch } from './protocol.ts';

const noBlocks: Branch = [];
const genesis = { view: 1, proposedView: 0, certified: noBlocks, committedBlocks: 0 };
type Durable = typeof genesis;

const parts = {
  protocol: fastHotStuff,
  knows: ['replica'] as const,
  state: {
    durable: genesis,
    lastRecord: 0,
    /** The latest view in which this replica has gained the right to propose. */
    ledView: 0,
    /** The view of each replica's latest vote. */
    votes: new Map<NodeId, number>(),
    newViews: new Map<NodeId, { view: number; certified: Branch }>(),
  },
  disk: { journal: records<Durable>() },
};
type Replica = NodeOf<typeof parts>;

const viewOf = (branch: Branch): number => branch.at(-1) ?? 0;
const faultyMax = (node: Replica): number => Math.floor((node.known.replica.length - 1) / 3);
const quorum = (node: Replica): number => node.known.replica.length - faultyMax(node);
const leaderOf = (node: Replica, view: number): NodeId => node.known.replica[view % node.known.replica.length]!;

/** Adds a record to the journal, so a torn write damages nothing that a message has relied on. */
function store(node: Replica, changes: Partial<Durable>): ReturnType<Replica['save']> {
  node.set({ durable: { ...node.state.durable, ...changes }, lastRecord: node.state.lastRecord + 1 });
  return node.save(`journal/${node.state.lastRecord}`, node.state.durable);
}

function enterView(node: Replica, view: number): ReturnType<Replica['save']> {
  node.cancel('blockDue');
  node.after(node.options.viewTimeout, 'viewOver');
  return store(node, { view });
}

/** All replicas hear of the change, so that those behind can follow. Only the leader reads the certificate. */
function changeView(node: Replica, view: number): void {
  enterView(node, view).thenSend(node.known.replica, 'NewView', { view, certified: node.state.durable.certified });
}

function learnCertificate(node: Replica, certified: Branch): void {
  if (viewOf(certified) <= viewOf(node.state.durable.certified)) return;
  node.set({ durable: { ...node.state.durable, certified } });
  const parent = certified.slice(0, -1);
  // The bug commits the parent even if views lie between the two blocks. One of those may have certified a rival
  // (S. Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021; github.com/relab/hotstuff/pull/55).
  if (viewOf(parent) + 1 !== viewOf(certified) && node.options.bug !== 'commit-across-gap') return;
  const { committedBlocks } = node.state.durable;
  for (const [height, block] of parent.entries()) {
    if (height >= committedBlocks) node.observe('committed', { height, block });
  }
  node.set({ durable: { ...node.state.durable, committedBlocks: Math.max(committedBlocks, parent.length) } });
}

function lead(node: Replica, view: number, certified: Branch): void {
  const { durable, ledView } = node.state;
  if (leaderOf(node, view) !== node.self || view < durable.view) return;
  if (view <= Math.max(ledView, durable.proposedView)) return;
  learnCertificate(node, certified);
  if (view > durable.view) enterView(node, view);
  node.set({ ledView: view });
  node.after(node.options.blockPeriod, 'blockDue');
}

export const replica = role('replica', {
  ...parts,
  properties,
  start(node, { journal }) {
    const [key, durable] = [...journal].at(-1) ?? ['0', node.state.durable];
    node.set({ durable, lastRecord: Number(key) });
    node.after(node.options.viewTimeout, 'viewOver');
    lead(node, genesis.view, noBlocks);
  },
  timers: {
    blockDue(node) {
      const { view, certified } = node.state.durable;
      store(node, { proposedView: view }).thenSend(node.known.replica, 'Proposal', { view, certified });
    },
    viewOver: (node) => changeView(node, node.state.durable.view + 1),
  },
  on: {
    Proposal({ view, certified }, node) {
      if (view < node.state.durable.view) return;
      learnCertificate(node, certified);
      enterView(node, view + 1).thenSend(leaderOf(node, view + 1), 'Vote', { branch: [...certified, view] });
    },
    Vote({ branch }, node) {
      const view = viewOf(branch);
      if (view <= (node.state.votes.get(node.from) ?? 0)) return;
      node.set({ votes: new Map(node.state.votes).set(node.from, view) });
      const votes = [...node.state.votes.values()].filter((each) => each === view);
      if (votes.length >= quorum(node)) lead(node, view + 1, branch);
    },
    NewView({ view, certified }, node) {
      if (view <= (node.state.newViews.get(node.from)?.view ?? 0)) return;
      node.set({ newViews: new Map(node.state.newViews).set(node.from, { view, certified }) });
      const latest = [...node.state.newViews.values()];
      const ahead = latest.filter((each) => each.view > node.state.durable.view);
      if (ahead.length > faultyMax(node)) changeView(node, Math.min(...ahead.map((each) => each.view)));
      const branches = latest.filter((each) => each.view === view).map((each) => each.certified);
      if (branches.length < quorum(node)) return;
      const highest = branches.reduce((a, b) => (viewOf(b) > viewOf(a) ? b : a));
      lead(node, view, highest);
    },
  },
});
