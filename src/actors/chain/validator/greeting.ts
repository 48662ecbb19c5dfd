/**
 * When a validator may sign. After each start it first catches up with a quorum, and lets its vault compare its log
 * with the votes that peers have received from it. It also looks for its own votes in the certificates and blocks that
 * it catches up on. A validator whose log is lost or old counts as faulty until it is past every view that it may have
 * voted in.
 *
 * To vote in view v + 1 it needed a certificate of v, so a quorum had reached v. A quorum of the *other* validators
 * therefore includes an honest validator that reports v or more. The validator catches up with all those reports, and
 * signs again two views later.
 *
 * An empty log may be a new one or a lost one, and a deployed validator cannot tell which. So it takes the log as lost,
 * unless a quorum is still in the chain's first view, its key is not registered, or `chain.neverVoted` names it. It
 * judges this once for each log.
 *
 * After a rewind all validators are suspended, and the votes after their backups are given up. Each waits for *all*
 * other validators, because any of them may hold the newest final block, and signs from the view after that block.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { entryAt, ownerKey } from '../../../protocols/chain/ledger/entries.ts';
import type { ChainStatus } from '../../../protocols/chain/messages.ts';
import { votesOf } from '../../../protocols/chain/simplex/tally.ts';
import { totalPower, type Member, type SignedBallot } from '../../../protocols/chain/simplex/votes.ts';
import {
  compareVote,
  judgeEmptyLog,
  resumeAfter,
  slotNumber,
  type Signer,
  type Slot,
} from '../../../protocols/chain/vote-log.ts';
import type { Continuation, ValidatorStep } from './step.ts';

export function statusFor(step: ValidatorStep, peer: NodeId, { asks }: { readonly asks: boolean }): ChainStatus {
  const {
    voter: { epoch, view },
    tallies,
    archive: { height },
  } = step.context;
  // Any account can register a key under the peer's name, but only the peer's own seat has votes.
  const seats = step.set.members.flatMap(({ node }, seat) => (node === peer ? [seat] : []));
  const newestVote = tallies
    .toSorted((a, b) => a.view - b.view)
    .flatMap((tally) => seats.flatMap((seat) => votesOf(tally, seat)))
    .at(-1);
  return {
    kind: 'ChainStatus',
    height,
    epoch,
    view,
    asks,
    yours: newestVote ? { ballot: newestVote.ballot, signature: newestVote.signature } : null,
  };
}

export function compareWithLog(step: ValidatorStep, { ballot, signature }: SignedBallot): void {
  step.ask(changingSigner, null, compareVote.call({ ballot, signature }));
}

/**
 * Takes note that the seats `signers` have voted in a slot of the current epoch. If this validator is among them and its
 * log ends earlier, the log is lost or old.
 */
export function noticeVotes(step: ValidatorStep, slot: Slot, signers: readonly number[]): void {
  const { lastLoggedSlot, signer, seat } = step.context;
  if (lastLoggedSlot === null || signer.isSuspended || !signers.includes(seat)) return;
  if (slotNumber(slot) > Math.max(lastLoggedSlot, signer.floor)) suspendSigning(step);
}

export function suspendSigning(step: ValidatorStep): void {
  step.context.isGreeted = false;
  step.ask(changingSigner, null, resumeAfter.call({ slot: null }));
  noteSigner(step, { ...step.context.signer, isSuspended: true });
}

function noteSigner(step: ValidatorStep, signer: Signer): void {
  const { context } = step;
  const wasSuspended = context.signer.isSuspended;
  context.signer = signer;
  context.isSigningPaused = false;
  if (signer.isSuspended === wasSuspended) return;
  if (!signer.isSuspended) return step.observe('signing-resumed', signer.abstainedUntil!);
  step.observe('signing-suspended', {});
  greetAgain(step);
}

function greetAgain({ context }: ValidatorStep): void {
  context.isGreeted = false;
  const claims = Object.entries(context.sync.claims).map(([peer, claim]) => [peer, { ...claim, slot: null }] as const);
  context.sync = { ...context.sync, claims: Object.fromEntries(claims) };
}

const changingSigner: Continuation<null> = {
  name: 'changingSigner',
  done: (step, _, [signer]) => noteSigner(step, signer as Signer),
  refused(step) {
    // The failed write may have been the vault's note that its log is old. So the peers have to show their votes again.
    step.context.isSigningPaused = true;
    greetAgain(step);
  },
};

const firstSlot = slotNumber({ epoch: 0, view: 1 });

/** Whether a quorum has reported slots up to this one. This validator counts unless it is suspended. */
function hasQuorumUpTo({ context: { profile, signer, sync, quorum }, set }: ValidatorStep, slot: number): boolean {
  const counts = ({ node }: Member): boolean =>
    node === profile.self ? !signer.isSuspended : (sync.claims[node]?.slot ?? Infinity) <= slot;
  return totalPower({ ...set, members: set.members.filter(counts) }) >= quorum;
}

/** Whether a validator with an empty log may have voted before. It has caught up with a quorum. */
function mayHaveLostLog(step: ValidatorStep): boolean {
  const { profile, tip } = step.context;
  const { neverVoted } = profile.options;
  if (neverVoted?.node === profile.self && tip.header.height <= neverVoted.height) return false;
  if (entryAt(tip.state, ownerKey(profile.key)) === undefined) return false;
  return !hasQuorumUpTo(step, firstSlot);
}

/**
 * Ends the greeting once enough validators are reached. Only claims that the validator has reached by certificates
 * count, so a false claim cannot make it wait for ever.
 */
export function finishGreeting(step: ValidatorStep): void {
  const { context } = step;
  const {
    sync,
    signer,
    voter: { epoch, view },
    profile,
  } = context;
  if (context.isGreeted || context.isSigningPaused || !sync.hasListened || sync.isExpired || sync.checkpoint !== null) {
    return;
  }
  if (signer.isRewound === true) {
    const isReached = (node: NodeId): boolean => (sync.claims[node]?.slot ?? Infinity) <= slotNumber(context.voter);
    if (!step.set.members.every(({ node }) => !profile.peers.includes(node) || isReached(node))) return;
    context.isSigningPaused = true;
    return step.ask(changingSigner, null, resumeAfter.call({ slot: { epoch, view: view - 1 } }));
  }
  if (!hasQuorumUpTo(step, slotNumber(context.voter))) return;
  if (signer.isSuspended) {
    context.isSigningPaused = true;
    return step.ask(changingSigner, null, resumeAfter.call({ slot: { epoch, view: view + 1 } }));
  }
  const isLogEmpty = context.lastLoggedSlot === 0 && signer.floor === 0;
  if (isLogEmpty && (context.seat >= 0 || signer.mayReplaceLostLog === true)) {
    // The final blocks that it knows of may hold the registration of its key, or its own proposals.
    if (context.voter.final.digest !== context.tip.digest) return;
    if (signer.mayReplaceLostLog === true) {
      context.isSigningPaused = true;
      return step.ask(changingSigner, null, judgeEmptyLog.call({ isPresumedLost: mayHaveLostLog(step) }));
    }
  }
  context.isGreeted = true;
  context.lastLoggedSlot = null;
  context.timedView = 0;
}

export const greetingContinuations: readonly Continuation[] = [changingSigner];
