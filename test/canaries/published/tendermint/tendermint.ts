/**
 * Tendermint (E. Buchman, J. Kwon, Z. Milosevic, "The latest gossip on BFT consensus", 2018, algorithm 1). No validator
 * lies here, so statements carry no signatures. While a height is undecided, validators gossip all that they know of
 * it.
 */
import { records, role, type NodeOf } from 'orrery';
import { properties, tendermint, type Statement } from './protocol.ts';

type Step = Statement['step'];

const noBlock = { round: -1, block: null as string | null };
const newHeight = { round: 0, locked: noBlock, valid: noBlock, signed: [] as readonly Statement[] };
const genesis = { ...newHeight, chain: [] as readonly string[] };
type Durable = typeof genesis;

const parts = {
  protocol: tendermint,
  knows: ['validator'] as const,
  state: {
    durable: genesis,
    lastRecord: 0,
    heard: [] as readonly Statement[],
    /** The timeouts that have been started in this round. */
    timeouts: [] as readonly string[],
  },
  disk: { journal: records<Durable>() },
};
type Validator = NodeOf<typeof parts>;

const roundTimers = ['blockDue', 'proposalOver', 'prevotesOver', 'precommitsOver'];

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

function heardIn(node: Validator, round: number, step: Step): Statement[] {
  return node.state.heard.filter((each) => each.round === round && each.step === step);
}

function hasQuorum(node: Validator, round: number, step: Step, block: string | null): boolean {
  return heardIn(node, round, step).filter((each) => each.block === block).length >= quorum(node);
}

function hasSigned(node: Validator, step: Step): boolean {
  const { signed, round } = node.state.durable;
  return signed.some((each) => each.round === round && each.step === step);
}

/** Signs at most one statement for each step of a round. A precommit for a block locks it. */
function sign(node: Validator, step: Step, block: string | null, validRound = -1): void {
  if (hasSigned(node, step)) return;
  const { round, signed } = node.state.durable;
  const statement = { step, signer: node.self, round, block, validRound };
  const locked = step === 'Precommit' && block !== null ? { round, block } : node.state.durable.locked;
  const saving = store(node, { locked, signed: [...signed, statement] });
  saving.thenSend(node.known.validator, step, { height: heightOf(node), statement });
}

function startTimeout(node: Validator, name: string, extraUs = 0): void {
  if (node.state.timeouts.includes(name)) return;
  node.set({ timeouts: [...node.state.timeouts, name] });
  node.after(extraUs + node.options.stepTimeout * (node.state.durable.round + 1), name);
}

function startRound(node: Validator, round: number): void {
  for (const name of roundTimers) node.cancel(name);
  node.set({ durable: { ...node.state.durable, round }, timeouts: [] });
  const waitUs = round === 0 ? node.options.blockPeriod : 0;
  if (isProposer(node)) node.after(waitUs, 'blockDue');
  startTimeout(node, 'proposalOver', waitUs);
}

function resume(node: Validator): void {
  if (heightOf(node) < node.options.blocks) {
    node.every(node.options.gossipEvery, 'gossip');
    return startRound(node, node.state.durable.round);
  }
  for (const name of [...roundTimers, 'gossip']) node.cancel(name);
  node.observe('finished', {});
}

function extendChain(node: Validator, chain: readonly string[]): void {
  if (chain.length <= heightOf(node)) return;
  for (const [height, block] of chain.entries()) {
    if (height >= heightOf(node)) node.observe('committed', { height, block });
  }
  store(node, { ...newHeight, chain });
  node.set({ heard: [] });
  resume(node);
}

function prevote(node: Validator, { block, validRound }: Statement): void {
  if (validRound >= 0 && !hasQuorum(node, validRound, 'Prevote', block)) return;
  const { locked } = node.state.durable;
  sign(node, 'Prevote', locked.round <= validRound || locked.block === block ? block : null);
}

function applyRules(node: Validator): void {
  const { round } = node.state.durable;
  const [proposal] = heardIn(node, round, 'Proposal');
  if (proposal !== undefined) prevote(node, proposal);
  if (heardIn(node, round, 'Precommit').length >= quorum(node)) startTimeout(node, 'precommitsOver');
  if (!hasSigned(node, 'Prevote')) return;
  if (proposal !== undefined && hasQuorum(node, round, 'Prevote', proposal.block)) {
    node.set({ durable: { ...node.state.durable, valid: { round, block: proposal.block } } });
    return sign(node, 'Precommit', proposal.block);
  }
  if (hasQuorum(node, round, 'Prevote', null)) return sign(node, 'Precommit', null);
  if (heardIn(node, round, 'Prevote').length >= quorum(node)) startTimeout(node, 'prevotesOver');
}

function hear(node: Validator, height: number, statement: Statement): void {
  const { step, signer, round, block } = statement;
  if (height !== heightOf(node)) return;
  if (heardIn(node, round, step).some((each) => each.signer === signer)) return;
  node.set({ heard: [...node.state.heard, statement] });
  const isDecided = block !== null && hasQuorum(node, round, 'Precommit', block);
  if (isDecided) return extendChain(node, [...node.state.durable.chain, block]);
  const signers = new Set(node.state.heard.filter((each) => each.round === round).map((each) => each.signer));
  if (round > node.state.durable.round && signers.size > faultyMax(node)) startRound(node, round);
  applyRules(node);
}

export const validator = role('validator', {
  ...parts,
  properties,
  start(node, { journal }) {
    const [key, durable] = [...journal].at(-1) ?? ['0', node.state.durable];
    node.set({ durable, lastRecord: Number(key) });
    // The bug remembers what it has signed, but not its lock (github.com/tendermint/tendermint/issues/44).
    // github.com/amygdala-labs/horcrux/issues/308 describes how a signer without the lock can fork the chain.
    if (node.options.bug === 'forgotten-lock') node.set({ durable: { ...durable, locked: noBlock, valid: noBlock } });
    resume(node);
  },
  timers: {
    blockDue(node) {
      const { valid, round } = node.state.durable;
      sign(node, 'Proposal', valid.block ?? `${heightOf(node)}.${round}`, valid.round);
    },
    proposalOver(node) {
      sign(node, 'Prevote', null);
      applyRules(node);
    },
    prevotesOver: (node) => sign(node, 'Precommit', null),
    precommitsOver(node) {
      startRound(node, node.state.durable.round + 1);
      applyRules(node);
    },
    gossip(node) {
      const { heard, durable } = node.state;
      const known = [...heard.filter(({ signer }) => signer !== node.self), ...durable.signed];
      // The save of a statement may have failed, so gossip waits for a save of its own.
      const saving = store(node, {});
      // The statements of one round fit into a datagram.
      for (let round = 0; round <= durable.round; round++) {
        const statements = known.filter((each) => each.round === round);
        saving.thenSend(node.known.validator, 'Gossip', { height: heightOf(node), statements });
      }
    },
  },
  on: {
    Proposal: ({ height, statement }, node) => hear(node, height, statement),
    Prevote: ({ height, statement }, node) => hear(node, height, statement),
    Precommit: ({ height, statement }, node) => hear(node, height, statement),
    Gossip({ height, statements }, node) {
      if (height < heightOf(node)) return node.send(node.from, 'Blocks', { chain: node.state.durable.chain });
      for (const statement of statements) hear(node, height, statement);
    },
    Blocks: ({ chain }, node) => extendChain(node, chain),
  },
});
