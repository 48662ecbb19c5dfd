/**
 * Istanbul BFT (H. Moniz, "The Istanbul BFT Consensus Algorithm", 2020). No validator lies here, so messages carry
 * neither signatures nor justifications.
 */
import { records, role, type NodeId, type NodeOf } from 'orrery';
import { ibft, properties, type Certificate } from './protocol.ts';

const newRound = { hasProposed: false, accepted: null as string | null };
const newHeight = { ...newRound, round: 0, prepared: null as Certificate | null };
const genesis = { ...newHeight, chain: [] as readonly string[] };
type Durable = typeof genesis;

const parts = {
  protocol: ibft,
  knows: ['validator'] as const,
  state: {
    durable: genesis,
    lastRecord: 0,
    /** The voters of this height, by kind and round. A round has only one proposal. */
    votes: new Map<string, readonly NodeId[]>(),
    /** The latest round change of each validator, in order of arrival. */
    changes: [] as readonly { sender: NodeId; round: number; prepared: Certificate | null }[],
  },
  disk: { journal: records<Durable>() },
};
type Validator = NodeOf<typeof parts>;

const heightOf = (node: Validator): number => node.state.durable.chain.length;
const faultyMax = (node: Validator): number => Math.floor((node.known.validator.length - 1) / 3);
const quorum = (node: Validator): number => node.known.validator.length - faultyMax(node);

function isProposer(node: Validator): boolean {
  const validators = node.known.validator;
  return validators[(heightOf(node) + node.state.durable.round) % validators.length] === node.self;
}

/** Adds a record to the journal, so a torn write damages nothing that a message has relied on. */
function store(node: Validator, changes: Partial<Durable>): ReturnType<Validator['save']> {
  node.set({ durable: { ...node.state.durable, ...changes }, lastRecord: node.state.lastRecord + 1 });
  return node.save(`journal/${node.state.lastRecord}`, node.state.durable);
}

function startTimer(node: Validator): void {
  const { round } = node.state.durable;
  const { blockPeriod, roundTimeout } = node.options;
  node.after(round === 0 ? blockPeriod + roundTimeout : roundTimeout * 2 ** round, 'roundOver');
}

function resume(node: Validator): void {
  node.cancel('blockDue');
  node.cancel('roundOver');
  if (heightOf(node) === node.options.blocks) return node.observe('finished', {});
  startTimer(node);
  if (isProposer(node)) node.after(node.options.blockPeriod, 'blockDue');
}

function extendChain(node: Validator, chain: readonly string[]): void {
  if (chain.length <= heightOf(node)) return;
  for (const [height, block] of chain.entries()) {
    if (height >= heightOf(node)) node.observe('committed', { height, block });
  }
  store(node, { ...newHeight, chain });
  node.set({ votes: new Map(), changes: [] });
  resume(node);
}

function changeRound(node: Validator, round: number): void {
  const change = { height: heightOf(node), round, prepared: node.state.durable.prepared };
  store(node, { ...newRound, round }).thenSend(node.known.validator, 'RoundChange', change);
  startTimer(node);
}

function blockToRepeat(node: Validator, certificates: readonly Certificate[]): string | undefined {
  // The first version of IBFT sends no certificates: a proposer knows only its own lock.
  if (node.options.bug === 'split-locks') return node.state.durable.prepared?.block;
  // The bug does not look for the certificate of the highest round (github.com/0xPolygon/go-ibft/pull/52 and 63).
  // The receivers' check of that choice used a wrong round too (pull/51).
  if (node.options.bug === 'older-certificate') return certificates[0]?.block;
  return certificates.toSorted((a, b) => b.round - a.round)[0]?.block;
}

function propose(node: Validator): void {
  const { round, hasProposed } = node.state.durable;
  if (hasProposed || !isProposer(node)) return;
  const changes = node.state.changes.filter((change) => change.round === round);
  if (round > 0 && changes.length < quorum(node)) return;
  const height = heightOf(node);
  const certificates = changes.flatMap(({ prepared }) => prepared ?? []);
  const block = blockToRepeat(node, certificates) ?? `${height}.${round}`;
  store(node, { hasProposed: true }).thenSend(node.known.validator, 'PrePrepare', { height, round, block });
}

const votersOf = (node: Validator, key: string): readonly NodeId[] => node.state.votes.get(key) ?? [];

function countVote(node: Validator, key: string, voter: NodeId): void {
  const voters = votersOf(node, key);
  if (!voters.includes(voter)) node.set({ votes: new Map(node.state.votes).set(key, [...voters, voter]) });
}

function commitIfPrepared(node: Validator): void {
  const { round, accepted: block, prepared } = node.state.durable;
  if (block === null || prepared?.round === round) return;
  if (votersOf(node, `prepare ${round}`).length < quorum(node)) return;
  const saving = store(node, { prepared: { round, block } });
  saving.thenSend(node.known.validator, 'Commit', { height: heightOf(node), round, block });
}

export const validator = role('validator', {
  ...parts,
  properties,
  start(node, { journal }) {
    const [key, durable] = [...journal].at(-1) ?? ['0', node.state.durable];
    node.set({ durable, lastRecord: Number(key) });
    resume(node);
  },
  timers: {
    blockDue: (node) => propose(node),
    roundOver: (node) => changeRound(node, node.state.durable.round + 1),
  },
  on: {
    PrePrepare({ height, round, block }, node) {
      const { round: ownRound, accepted, prepared } = node.state.durable;
      if (height !== heightOf(node) || round < ownRound) return;
      if (round === ownRound && accepted !== null) return;
      // The bug locks a validator on its prepared block for the whole height (R. Saltini, "Correctness Analysis of
      // IBFT", 2019, section 7.1). github.com/celo-org/celo-blockchain/pull/366 replaces the locks by certificates.
      if (node.options.bug === 'split-locks' && prepared !== null && prepared.block !== block) return;
      store(node, { round, accepted: block }).thenSend(node.known.validator, 'Prepare', { height, round, block });
      if (round > ownRound) startTimer(node);
      commitIfPrepared(node);
    },
    Prepare({ height, round }, node) {
      if (height !== heightOf(node)) return;
      countVote(node, `prepare ${round}`, node.from);
      commitIfPrepared(node);
    },
    Commit({ height, round, block }, node) {
      if (height !== heightOf(node)) return;
      countVote(node, `commit ${round}`, node.from);
      if (votersOf(node, `commit ${round}`).length < quorum(node)) return;
      extendChain(node, [...node.state.durable.chain, block]);
    },
    RoundChange({ height, round, prepared }, node) {
      if (height < heightOf(node)) return node.send(node.from, 'Blocks', { chain: node.state.durable.chain });
      if (height > heightOf(node)) return;
      if (node.state.changes.some((change) => change.sender === node.from && change.round >= round)) return;
      const others = node.state.changes.filter(({ sender }) => sender !== node.from);
      node.set({ changes: [...others, { sender: node.from, round, prepared }] });
      const ahead = node.state.changes.filter((change) => change.round > node.state.durable.round);
      if (ahead.length > faultyMax(node)) changeRound(node, Math.min(...ahead.map((change) => change.round)));
      if (round === node.state.durable.round) propose(node);
    },
    Blocks: ({ chain }, node) => extendChain(node, chain),
  },
});
