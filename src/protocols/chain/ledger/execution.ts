/**
 * Builds and executes blocks. A block punishes its evidence, judges the skipped views, and runs its transactions. Its
 * end hands out fees, ends the locks that are due, advances the market, elects validators, and advances proposals. The
 * caller verifies signatures. A paused block (pause.ts) only runs the council's orders and hands out their fees.
 */
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import { assert, present } from '../../../kernel/assert.ts';
import { checkedAdd, compareUnsigned, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { ReplacedRules } from '../../ledger-modules/declarations.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';
import { EvidenceSchema, leaderOf, viewMax, type Digest, type Evidence, type ValidatorSet } from '../simplex/votes.ts';
import { applyTransaction, envelopeRefusal } from './actions.ts';
import { minus, plus, shareOf, sumOf } from './amounts.ts';
import { tokensIn } from './audit.ts';
import {
  blockBytesMax,
  blockDigest,
  BlockSchema,
  bodyRoot,
  evidencePerBlockMax,
  headerDigest,
  setDigest,
  transactionsPerBlockMax,
  type Block,
  type Executed,
  type Header,
  type Ledger,
} from './blocks.ts';
import { Draft } from './draft.ts';
import { elect, expireEpoch } from './elections.ts';
import { accountKey, entryAt, parametersKey, setKey, supplyKey } from './entries.ts';
import { advanceProposals } from './governance.ts';
import { expireJobs } from './jobs.ts';
import { isPausedAfter, pauseRefusal, pausesAfter } from './pause.ts';
import { judgeTurns, punishDoubleVote } from './slashing.ts';
import { releaseUnbonded } from './stakes.ts';
import { rootOf, stateLimits, withChanges, type StateTree } from './state-tree.ts';
import { transactionId, transactionSize, type Transaction } from './transactions.ts';
import { noWork, type UsefulWork } from './turns.ts';

/** How far a waiting transaction's nonce may be ahead of its account's. */
export const nonceGapMax = 63;
/** Candidates that the builder of one block tries to execute. */
export const attemptsMax = 4 * transactionsPerBlockMax;

export type Built = {
  readonly block: Block;
  readonly executed: Executed;
  readonly refused: { id: Digest; reason: string }[];
};

const isBlock = makeValidator(BlockSchema, 'refused');
const isEvidence = makeValidator(EvidenceSchema, 'refused');

const punish = (draft: Draft, evidence: Evidence): string | undefined =>
  isEvidence(evidence) ? punishDoubleVote(draft, evidence) : 'malformed';

/** Views begin again in each epoch. */
const followsParent = ({ header, set }: Ledger, view: number): boolean =>
  view > (header.epoch === set.epoch ? header.view : 0);

function payProposer(draft: Draft, proposer: string, fees: Unsigned): void {
  const { feeBurnBps, feeTreasuryBps } = draft.parameters;
  const blockReward = isPausedAfter(draft.parent) ? 0 : draft.parameters.blockReward;
  const burned = shareOf(fees, feeBurnBps);
  const treasury = shareOf(minus(fees, burned), feeTreasuryBps);
  // Minting stops where the supply would overflow, so no balance can.
  const reward = checkedAdd(draft.need(supplyKey).minted, blockReward) === undefined ? 0 : blockReward;
  draft.addTo('burned', burned);
  draft.addTo('treasury', treasury);
  draft.addTo('minted', reward);
  draft.credit(proposer, plus(minus(fees, plus(burned, treasury)), reward));
}

function reportBalances(draft: Draft, proposer: string, fees: Unsigned): void {
  const prefix = accountKey('');
  const keys = [...draft.writes.keys()].sort();
  for (const account of keys.filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length))) {
    const before = draft.before(accountKey(account))?.balance ?? 0;
    const { balance } = draft.need(accountKey(account));
    if (compareUnsigned(before, balance) !== 0) draft.emit('balance-changed', { account, before, balance });
  }
  const before = tokensIn(keys.map((key) => [key, draft.before(key)]));
  const after = tokensIn([...draft.writes]);
  const minted = minus(draft.need(supplyKey).minted, draft.before(supplyKey)!.minted);
  if (before !== 0 || after !== 0 || minted !== 0) {
    draft.emit('block-settled', { proposer, fees, minted, before, after });
  }
}

const takeWork = (draft: Draft): UsefulWork =>
  ledgerModules.flatMap((module) => module.takeWork?.(draft) ?? [])[0] ?? noWork;

/** Does all that is due at this reading of the clock. Returns the next validators if the block ends its epoch. */
function runDeadlines(draft: Draft): ValidatorSet | undefined {
  expireJobs(draft);
  for (const module of ledgerModules) module.endBlock?.(draft);
  releaseUnbonded(draft);
  expireEpoch(draft);
  const elected = draft.bytes > stateLimits.elections ? undefined : elect(draft, takeWork);
  advanceProposals(draft);
  return elected;
}

/** The end of a block, which cannot fail. */
function finish(draft: Draft, view: number, body: Digest, transactions: readonly Transaction[]): Executed {
  const { parent } = draft;
  const proposer = parent.set.members[leaderOf(parent.set, view)]!.account;
  const fees = sumOf(transactions.map(({ fee }) => fee));
  payProposer(draft, proposer, minus(fees, draft.feesForRoom));
  const elected = isPausedAfter(parent) ? undefined : runDeadlines(draft);
  reportBalances(draft, proposer, fees);
  const state = withChanges(parent.state, draft.writes);
  const next = elected === undefined ? null : setDigest(elected);
  const header = {
    height: parent.header.height + 1,
    epoch: parent.set.epoch,
    view,
    parent: parent.digest,
    body,
    state: rootOf(state),
    next,
    ...pausesAfter(draft),
  };
  return { header, digest: headerDigest(header), state, set: elected ?? parent.set, events: draft.events };
}

/**
 * Takes the evidence and the candidates that succeed and fit. Candidates come best first, and those of one sender by
 * nonce. What a pause keeps out is not refused, so it waits for the first block after the pause.
 */
export function buildBlock(
  parent: Ledger,
  view: number,
  candidates: Iterable<Transaction>,
  offered: readonly Evidence[],
  replacedRules?: ReplacedRules,
): Built {
  assert(followsParent(parent, view) && view <= viewMax, 'a block needs a view after that of its parent');
  const draft = new Draft(parent, replacedRules);
  const evidence: Evidence[] = [];
  if (!isPausedAfter(parent)) {
    for (const one of offered) {
      if (evidence.length < evidencePerBlockMax && punish(draft, one) === undefined) evidence.push(one);
    }
    judgeTurns(draft, view);
  }
  const transactions: Transaction[] = [];
  const refused: Built['refused'] = [];
  let bytes = 0;
  let attempts = 0;
  for (const candidate of candidates) {
    if (transactions.length === transactionsPerBlockMax || attempts === attemptsMax) break;
    if (pauseRefusal(parent, candidate) !== undefined) continue;
    const size = transactionSize(candidate);
    // A used nonce is no failure either: the block that used it may never become final.
    if (
      bytes + size > blockBytesMax ||
      candidate.nonce !== (draft.get(accountKey(candidate.from))?.nonce ?? candidate.nonce)
    ) {
      continue;
    }
    attempts += 1;
    const reason = applyTransaction(draft, candidate);
    if (reason === undefined) {
      transactions.push(candidate);
      bytes += size;
    } else if (reason !== 'blockFull') {
      refused.push({ id: transactionId(candidate), reason });
    }
  }
  const executed = finish(draft, view, bodyRoot({ transactions, evidence }), transactions);
  return { block: { header: executed.header, transactions, evidence }, executed, refused };
}

function formRefusal(parent: Ledger, block: Block): string | undefined {
  if (!isBlock(block)) return 'malformed';
  const { header, transactions } = block;
  if (header.parent !== parent.digest) return 'wrongParent';
  if (header.height !== parent.header.height + 1) return 'wrongHeight';
  if (header.epoch !== parent.set.epoch) return 'wrongEpoch';
  if (!followsParent(parent, header.view)) return 'wrongView';
  if (transactions.reduce((bytes, one) => bytes + transactionSize(one), 0) > blockBytesMax) return 'blockTooLarge';
  return blockDigest(block) === null ? 'wrongBody' : undefined;
}

function execute(parent: Ledger, block: Block): Executed | { refusal: string } {
  let refusal = formRefusal(parent, block);
  if (refusal !== undefined) return { refusal };
  const { header, transactions, evidence } = block;
  const draft = new Draft(parent);
  for (const one of evidence) refusal ??= isPausedAfter(parent) ? 'chainPaused' : punish(draft, one);
  if (!isPausedAfter(parent)) judgeTurns(draft, header.view);
  for (const one of transactions) refusal ??= pauseRefusal(parent, one) ?? applyTransaction(draft, one);
  if (refusal !== undefined) return { refusal };
  const executed = finish(draft, header.view, header.body, transactions);
  if (executed.header.state !== header.state) return { refusal: 'wrongState' };
  if (executed.header.pausedBlocks !== header.pausedBlocks) return { refusal: 'wrongPause' };
  if (executed.header.isPaused !== header.isPaused) return { refusal: 'wrongPause' };
  return executed.header.next === header.next ? executed : { refusal: 'wrongNext' };
}

const executions = new WeakMap<Block, { readonly parent: Digest; readonly result: Executed | { refusal: string } }>();

/** Checks everything but signatures. Simulated validators share a block's object, and so its execution. */
export function executeBlock(parent: Ledger, block: Block): Executed | { refusal: string } {
  const known = executions.get(block);
  if (known?.parent === parent.digest) return known.result;
  const result = execute(parent, block);
  executions.set(block, { parent: parent.digest, result });
  return result;
}

/** The ledger of a snapshot. The caller has checked that `header.state` is the root of `state`. */
export function ledgerOf(header: Header, state: StateTree): Ledger {
  return {
    header,
    digest: headerDigest(header),
    state,
    set: present(entryAt(state, setKey), 'the validator set of a state'),
  };
}

const admissions = new WeakMap<Transaction, { readonly tip: Digest; readonly refusal: string | undefined }>();

/** `admissionRefusal` after an executed block. Simulated validators share a transaction's object, and so its trial. */
export function sharedAdmissionRefusal(tip: Ledger, transaction: Transaction): string | undefined {
  const known = admissions.get(transaction);
  if (known?.tip === tip.digest) return known.refusal;
  const refusal = admissionRefusal(tip, transaction);
  admissions.set(transaction, { tip: tip.digest, refusal });
  return refusal;
}

/**
 * Why a mempool should not keep a transaction. The action is tried only at the account's next nonce, and during a pause
 * as in the first block after it.
 */
export function admissionRefusal(ledger: Ledger, transaction: Transaction): string | undefined {
  const draft = new Draft(ledger);
  const refusal = envelopeRefusal(draft, transaction);
  if (refusal !== undefined) return refusal;
  const gap = transaction.nonce - draft.need(accountKey(transaction.from)).nonce;
  if (gap > nonceGapMax) return 'nonceTooFar';
  return gap === 0 ? applyTransaction(draft, transaction) : undefined;
}

/** Why the next block that is not paused could not hold this evidence. */
export const evidenceRefusal = (ledger: Ledger, evidence: Evidence): string | undefined =>
  punish(new Draft(ledger), evidence);

/** The nonce of an account's next transaction. */
export const nonceOf = ({ state }: Ledger, account: string): number => entryAt(state, accountKey(account))?.nonce ?? 0;

export const unbondingBlocksOf = ({ state }: Ledger): number =>
  present(entryAt(state, parametersKey), 'the parameters').unbondingBlocks;
