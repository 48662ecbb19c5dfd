/**
 * A validator's view: its timers, the proposal that it makes or judges, and the time-out. S1 to S5 are in
 * simplex/rules.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { backOff, type Micros } from '../../../kernel/time.ts';
import { blockDigest, type Ledger } from '../../../protocols/chain/ledger/blocks.ts';
import { buildBlock, evidenceRefusal, executeBlock, nonceOf } from '../../../protocols/chain/ledger/execution.ts';
import { candidatesOf, withoutIds } from '../../../protocols/chain/mempool.ts';
import {
  ballotIn,
  certified,
  viewsWantedMax,
  voteCast,
  type BlockProposed,
} from '../../../protocols/chain/simplex/messages.ts';
import {
  mayNotarize,
  missingFor,
  onProposal,
  onTimeout,
  parentToExtend,
  safeParent,
  type Link,
} from '../../../protocols/chain/simplex/rules.ts';
import { conflictOf } from '../../../protocols/chain/simplex/tally.ts';
import { isSameBallot, leaderOf, type Ballot, type Digest, type Vote } from '../../../protocols/chain/simplex/votes.ts';
import { checkBody, checkVote } from '../../../protocols/chain/validator-acts.ts';
import { slotNumber } from '../../../protocols/chain/vote-log.ts';
import type { Proposal } from './context.ts';
import { statusFor } from './greeting.ts';
import { branchTo, holdBlock, want } from './pending-blocks.ts';
import type { Continuation, ValidatorStep } from './step.ts';
import { accuse, certificatesOfView, countVote, refusalOfVote, takeTurn, tallyOf, viewsBehind } from './voting.ts';

/**
 * A leader is not waited for if it has no vote in so many views, and has sent none for two time-outs: a distant one
 * votes late.
 */
const silentViews = 4;
/** Time-outs double for every eight views without a final block, at most this often: Δ may be set too low. */
const doublingsMax = 4;

/** A multiple of Δ, and the time that a leader may wait for transactions. */
function timeOutUs(
  {
    context: {
      profile: { simplex },
      voter,
    },
  }: ValidatorStep,
  deltas: number,
): Micros {
  const doublings = Math.floor((voter.view - voter.final.view - 1) / 8);
  return backOff(deltas * simplex.delta, doublings, doublingsMax) + simplex.emptyBlockAfter;
}

function isLeaderSilent(step: ValidatorStep): boolean {
  const {
    voter: { view },
    seat,
    tick,
    heard,
    profile,
  } = step.context;
  const leader = leaderOf(step.set, view);
  if ((tick - 1 - (heard[step.leaderOf(view)] ?? 0)) * profile.options.statusEvery < 2 * timeOutUs(step, 3)) {
    return false;
  }
  const recent = Array.from({ length: silentViews }, (_, back) => tallyOf(step, view - 1 - back).piles);
  const wasFollowed = recent.every((piles) => piles.some(({ power }) => power >= step.context.quorum));
  return leader !== seat && wasFollowed && recent.flat().every(({ votes }) => votes[leader] === null);
}

/** S1. Also forgets what is too old to matter. */
function enterView(step: ValidatorStep): void {
  const { context } = step;
  const { epoch, view } = context.voter;
  const isRecent = (old: number): boolean => old >= view - viewsBehind;
  context.timedView = view;
  context.asked = [];
  context.tallies = context.tallies.filter((tally) => isRecent(tally.view));
  context.proposals = context.proposals.filter(({ ballot }) => isRecent(ballot.view));
  context.ownVotes = context.ownVotes.filter(({ ballot }) => ballot.view >= view - 1);
  step.observe('view-entered', { epoch, view, leader: step.leaderOf(view) });
  step.arm('proposal', isLeaderSilent(step) ? 0 : timeOutUs(step, 2));
  step.arm('view', timeOutUs(step, 3));
  const { emptyBlockAfter } = context.profile.simplex;
  // A validator that is a quorum by itself would otherwise make blocks without end within one instant.
  context.hasWaited = emptyBlockAfter === 0 && (step.set.members[context.seat]?.power ?? 0) < context.quorum;
  if (!context.hasWaited && leaderOf(step.set, view) === context.seat) step.arm('emptyBlock', emptyBlockAfter);
}

/** Does what the current view asks for, as far as certificates and blocks allow. */
export function advanceView(step: ValidatorStep): void {
  const { context } = step;
  if (!context.isGreeted || context.isHalted) return;
  if (context.timedView !== context.voter.view) enterView(step);
  const { voter } = context;
  const parent = parentToExtend(voter);
  if (parent === undefined) wantCertificates(step, voter.final.view);
  if (!mayNotarize(voter) || context.seat < 0) return;
  if (leaderOf(step.set, voter.view) === context.seat) return parent && propose(step, parent);
  const proposal = context.proposals.find(({ ballot }) => ballot.view === voter.view);
  if (proposal === undefined) return;
  const refusal = judge(step, proposal);
  if (refusal === undefined) return;
  step.observe('proposal-refused', { epoch: voter.epoch, view: voter.view, reason: refusal });
  takeTurn(step, onTimeout(voter));
}

function wantCertificates(step: ValidatorStep, parent: number): void {
  const { voter } = step.context;
  const views = missingFor(voter, parent, viewsWantedMax);
  // Each answer is a step that comes here again, so a range of views is asked for once.
  const what = `views ${Math.floor(views[0]! / viewsWantedMax)} after ${parent}`;
  want(step, what, () => ({ kind: 'CertificatesWanted', epoch: voter.epoch, views }));
}

function ledgerAfter(step: ValidatorStep, digest: Digest): Ledger | string | undefined {
  const branch = branchTo(step, digest);
  return typeof branch === 'object' ? (branch.at(-1)?.executed ?? step.context.tip) : branch;
}

/**
 * S2. A block that ends its epoch gets no child in it. It is proposed again until it has a finalization of its own,
 * which is the handover that light clients follow.
 */
function propose(step: ValidatorStep, { view: parent, digest }: Link): void {
  const { context } = step;
  const { epoch, view } = context.voter;
  const ledger = ledgerAfter(step, digest);
  if (typeof ledger !== 'object') return;
  const ballot: Ballot = { vote: 'notarize', epoch, view, parent, digest };
  if (ledger.set.epoch > epoch) return takeTurn(step, onProposal(context.voter, ballot));
  if (context.profile.simplex.steadyBlocks === true && !context.hasWaited) return;
  const candidates = candidatesOf(context.mempool, (account) => nonceOf(ledger, account));
  const evidence = context.evidence.filter((one) => evidenceRefusal(ledger, one) === undefined);
  const { block, executed, refused } = buildBlock(ledger, view, candidates, evidence);
  context.mempool = withoutIds(
    context.mempool,
    refused.map(({ id }) => id),
  );
  if (block.transactions.length + block.evidence.length === 0 && !context.hasWaited) return;
  holdBlock(step, executed.digest, block, slotNumber(ballot), executed);
  const own = { ...ballot, digest: executed.digest };
  context.proposals = [...context.proposals, { ballot: own, body: 'valid' }];
  takeTurn(step, onProposal(context.voter, own));
}

/**
 * S3. Votes for the proposal, or waits for what is missing, or says why it is invalid. Signatures cost most, so they
 * come last.
 */
function judge(step: ValidatorStep, { ballot, body }: Proposal): string | undefined {
  const { context } = step;
  if (body === 'checking' || body === 'invalid') return body === 'invalid' ? 'badSignature' : undefined;
  if (ballot.parent < context.voter.final.view) return 'parentBeforeFinalBlock';
  const parent = safeParent(context.voter, ballot.parent);
  if (parent === undefined) return void wantCertificates(step, ballot.parent);
  const ledger = ledgerAfter(step, parent.digest);
  if (typeof ledger !== 'object') return ledger;
  if (ledger.set.epoch > ballot.epoch) {
    if (ballot.digest !== parent.digest) return 'afterEndOfEpoch';
  } else {
    const { block, slot } = context.blocks[ballot.digest]!;
    const executed = block.header.view === ballot.view ? executeBlock(ledger, block) : { refusal: 'wrongView' };
    if ('refusal' in executed) return executed.refusal;
    holdBlock(step, ballot.digest, block, slot, executed);
    const { transactions, evidence } = block;
    if (body === 'unchecked' && transactions.length + evidence.length > 0) {
      noteBody(step, ballot, 'checking');
      return void step.ask(checkingBody, ballot, checkBody.call({ transactions, evidence }));
    }
  }
  takeTurn(step, onProposal(context.voter, ballot));
  return undefined;
}

function noteBody({ context }: ValidatorStep, ballot: Ballot, body: Proposal['body']): void {
  context.proposals = context.proposals.map((one) => (isSameBallot(one.ballot, ballot) ? { ballot, body } : one));
}

const checkingBody: Continuation<Ballot> = {
  name: 'checkingBody',
  done: (step, ballot, [isSigned]) => noteBody(step, ballot, isSigned ? 'valid' : 'invalid'),
};

export function takeProposal(step: ValidatorStep, from: NodeId, message: BlockProposed): void {
  const { block, signer, signature } = message;
  const vote = { ballot: ballotIn(message), signer, signature };
  const { ballot } = vote;
  const refusal = refusalOfVote(step, vote);
  if (refusal !== undefined) return step.reject(refusal, from);
  if (ballot.vote !== 'notarize' || signer !== leaderOf(step.set, ballot.view) || from !== step.leaderOf(ballot.view)) {
    return step.reject('notTheLeader', from);
  }
  const conflict = conflictOf(tallyOf(step, ballot.view), vote);
  if (conflict !== undefined) return accuse(step, from, conflict, vote);
  if (step.context.proposals.some((one) => one.ballot.view === ballot.view)) return step.reject('duplicate', from);
  if (blockDigest(block) !== ballot.digest) return step.blame(from, 'badBlock');
  holdBlock(step, ballot.digest, block, slotNumber(ballot));
  step.ask(checkingProposal, { from, vote }, checkVote.call(vote));
}

const checkingProposal: Continuation<{ from: NodeId; vote: Vote }> = {
  name: 'checkingProposal',
  done(step, { from, vote }, [isSigned]) {
    const { context } = step;
    const { ballot } = vote;
    if (!isSigned) return step.blame(from, 'badVoteSignature');
    if (ballot.epoch !== step.set.epoch || !(ballot.digest in context.blocks)) return;
    context.proposals = [...context.proposals, { ballot, body: 'unchecked' }];
    if (ballot.view === context.timedView) step.cancel('proposal');
    countVote(step, vote, { isVerified: true });
  },
};

/** S5, at t_l. */
export function proposalTimedOut(step: ValidatorStep): void {
  const { voter, timedView, proposals, isGreeted } = step.context;
  const isAwaited =
    isGreeted && timedView === voter.view && proposals.every(({ ballot }) => ballot.view !== voter.view);
  if (isAwaited && mayNotarize(voter)) takeTurn(step, onTimeout(voter));
}

/** S5, at t_a and then at each repetition. */
export function viewTimedOut(step: ValidatorStep): void {
  const { context } = step;
  if (!context.isGreeted || context.isHalted || context.timedView !== context.voter.view) return;
  const turn = onTimeout(context.voter);
  takeTurn(step, turn);
  step.arm('view', 3 * context.profile.simplex.delta);
  if (turn.cast !== undefined) return;
  for (const certificate of certificatesOfView(step)) step.broadcast(certified(certificate));
  for (const vote of context.ownVotes) step.broadcast(voteCast(vote));
  want(step, 'status', (peer) => statusFor(step, peer, { asks: true }));
}

export const viewContinuations: readonly Continuation[] = [checkingProposal, checkingBody];
