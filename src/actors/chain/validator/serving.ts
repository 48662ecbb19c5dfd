/** What a validator does for other nodes: it takes transactions, and gives heads, proofs, checkpoints and history. */
import { isStrangerId, type NodeId } from '../../../kernel/ids.ts';
import type { Checkpoint } from '../../../protocols/chain/heads.ts';
import { pausesOf } from '../../../protocols/chain/ledger/clock.ts';
import { nonceOf, sharedAdmissionRefusal } from '../../../protocols/chain/ledger/execution.ts';
import { isPausedAfter, pauseRefusal } from '../../../protocols/chain/ledger/pause.ts';
import { prove, valueAt } from '../../../protocols/chain/ledger/state-tree.ts';
import { transactionId, type Transaction } from '../../../protocols/chain/ledger/transactions.ts';
import { holds, refusalOf, withTransaction } from '../../../protocols/chain/mempool.ts';
import {
  followTicks,
  type HeadWanted,
  type HistoryWanted,
  type ProofGiven,
  type ProofWanted,
} from '../../../protocols/chain/messages.ts';
import { checkBody } from '../../../protocols/chain/validator-acts.ts';
import { batchAfter, handoversBetween } from './archive.ts';
import type { Continuation, ValidatorStep } from './step.ts';

const followersMax = 4_096;
/** The places beyond this are kept for the nodes of the roster. */
const followersWithStrangersMax = 1_024;
/** Places for the council's orders beyond `chain.mempool`, so that a full mempool cannot block the order `resume`. */
const councilPlacesInPause = 16;

/** Who brought a transaction: a client, the validator that passes it on, or an operation of the owner. */
export type Source =
  | { readonly by: 'client' | 'validator'; readonly from: NodeId }
  | { readonly by: 'owner'; readonly id: string };

function refuse(step: ValidatorStep, source: Source, transaction: Transaction, reason: string): void {
  if (source.by === 'owner') return step.decline(source.id, reason);
  if (reason === 'badSignature') step.blame(source.from, reason);
  else step.reject(reason, source.from);
  if (source.by === 'client') {
    step.send(source.from, { kind: 'TransactionRefused', id: transactionId(transaction), reason });
  }
}

/**
 * The signature is verified last, because it costs most. A client's repetition is passed on again, once in a status
 * period.
 *
 * During a pause, a transaction that an operation brings is refused at once, unless it is an order of the council. A
 * transaction from another node may have a deadline, so it waits in the mempool for the first block after the pause.
 */
export function takeTransaction(step: ValidatorStep, source: Source, transaction: Transaction): void {
  const { context } = step;
  const isRepeated = source.by !== 'validator' && holds(context.mempool, transaction);
  const cost = isRepeated ? 'repetition' : transaction.action.type === 'register' ? 'registration' : 'transaction';
  if (source.by !== 'owner' && !step.affords(source.from, cost)) return;
  const refusal =
    (source.by === 'owner' ? pauseRefusal(context.tip, transaction) : undefined) ??
    sharedAdmissionRefusal(context.tip, transaction) ??
    (isRepeated ? undefined : poolRefusal(step, transaction));
  if (refusal !== undefined) return refuse(step, source, transaction, refusal);
  if (!isRepeated) {
    return step.ask(
      checkingTransaction,
      { source, transaction },
      checkBody.call({ transactions: [transaction], evidence: [] }),
    );
  }
  const id = transactionId(transaction);
  if (!(id in context.spent)) step.broadcast({ kind: 'TransactionPassed', transaction });
  context.spent = { ...context.spent, [id]: 0 };
  if (source.by === 'owner') step.answer(source.id, { id });
}

/**
 * The size up to which the mempool takes this transaction. An order gets the council's places only at its sender's next
 * nonce, because only then does admission count the order's approvals.
 */
function capacityFor({ context: { profile, tip } }: ValidatorStep, { action, from, nonce }: Transaction): number {
  const isOrderInPause = isPausedAfter(tip) && action.type === 'council' && nonce === nonceOf(tip, from);
  return profile.options.mempool + (isOrderInPause ? councilPlacesInPause : 0);
}

function poolRefusal(step: ValidatorStep, transaction: Transaction): string | undefined {
  const { mempool, tip } = step.context;
  return refusalOf(mempool, transaction, capacityFor(step, transaction), nonceOf(tip, transaction.from));
}

const checkingTransaction: Continuation<{ source: Source; transaction: Transaction }> = {
  name: 'checkingTransaction',
  done(step, { source, transaction }, [isValid]) {
    const { context } = step;
    if (!isValid) return refuse(step, source, transaction, 'badSignature');
    const { mempool, tip } = context;
    context.mempool = withTransaction(
      mempool,
      transaction,
      capacityFor(step, transaction),
      nonceOf(tip, transaction.from),
    );
    if (source.by !== 'validator') step.broadcast({ kind: 'TransactionPassed', transaction });
    if (source.by === 'owner') step.answer(source.id, { id: transactionId(transaction) });
  },
};

/** Gives the epoch that the receiver trusts afterwards. It sends nothing if it cannot lead the receiver to its head. */
function sendHead(step: ValidatorStep, to: NodeId, epoch: number): number {
  const { head } = step.context;
  const handovers =
    head === null || epoch > head.header.epoch ? undefined : handoversBetween(step, epoch, head.header.epoch);
  if (handovers === undefined) return epoch;
  step.send(to, { kind: 'HeadGiven', handovers, head: head! });
  return step.set.epoch;
}

export function giveHead(step: ValidatorStep, from: NodeId, { epoch, follows }: HeadWanted): void {
  const { context } = step;
  if (!step.affords(from, 'head')) return;
  const after = sendHead(step, from, epoch);
  if (!follows) return;
  const placesMax = isStrangerId(from) ? followersWithStrangersMax : followersMax;
  if (!(from in context.followers) && Object.keys(context.followers).length >= placesMax) {
    return step.reject('tooManyFollowers', from);
  }
  context.followers = { ...context.followers, [from]: { epoch: after, untilTick: context.tick + followTicks } };
}

export function tellFollowers(step: ValidatorStep): void {
  const { context } = step;
  const nodes = Object.keys(context.followers).sort();
  const followerEntries = nodes.map((node) => [
    node,
    { ...context.followers[node]!, epoch: sendHead(step, node, context.followers[node]!.epoch) },
  ]);
  context.followers = Object.fromEntries(followerEntries);
}

export function proofOf({ context: { head, tip } }: ValidatorStep, key: string): Omit<ProofGiven, 'kind'> | undefined {
  if (head === null) return undefined;
  return {
    header: head.header,
    certificate: head.certificate,
    key,
    value: valueAt(tip.state, key) ?? null,
    proof: prove(tip.state, key),
  };
}

export function giveProof(step: ValidatorStep, from: NodeId, { key }: ProofWanted): void {
  const proof = step.affords(from, 'proof') ? proofOf(step, key) : undefined;
  if (proof !== undefined) step.send(from, { kind: 'ProofGiven', ...proof });
}

export const checkpointOf = ({ context: { profile, tip } }: ValidatorStep): Checkpoint => ({
  chain: profile.chain,
  height: tip.header.height,
  digest: tip.digest,
  set: tip.set,
  ...pausesOf(tip.header),
});

export function giveCheckpoint(step: ValidatorStep, from: NodeId): void {
  if (step.affords(from, 'head')) step.send(from, { kind: 'CheckpointGiven', checkpoint: checkpointOf(step) });
}

/** Blocks where it still has them, and else its newest snapshot. */
export function giveHistory(step: ValidatorStep, from: NodeId, { height, epoch }: HistoryWanted): void {
  const {
    blocks,
    snapshots: [snapshot],
  } = step.context.archive;
  const batch = height === null ? [] : batchAfter(blocks, height);
  if (batch.length > 0) {
    if (step.affords(from, 'blocks')) step.send(from, { kind: 'BlocksGiven', blocks: batch.map(({ ref }) => ref) });
    return;
  }
  if (snapshot === undefined || snapshot.height <= (height ?? 0) || snapshot.epoch < epoch) return;
  const handovers = handoversBetween(step, epoch, snapshot.epoch);
  if (handovers === undefined || !step.affords(from, 'snapshot')) return;
  step.send(from, { kind: 'SnapshotGiven', handovers, snapshot: snapshot.ref });
}

export const servingContinuations: readonly Continuation[] = [checkingTransaction];
