/**
 * Votes and certificates: a validator collects them, applies the rules of Simplex (S1 to S7 in simplex/rules), and
 * signs.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { evidenceRefusal } from '../../../protocols/chain/ledger/execution.ts';
import {
  ballotIn,
  blockProposed,
  certified,
  voteCast,
  type Accused,
  type CertificatesWanted,
  type Certified,
  type VoteCast,
} from '../../../protocols/chain/simplex/messages.ts';
import { isNews, onCertificate, type Turn } from '../../../protocols/chain/simplex/rules.ts';
import { conflictOf, pileOf, withVote, type HeldVote, type Tally } from '../../../protocols/chain/simplex/tally.ts';
import {
  isSameBallot,
  isWellFormed,
  leaderOf,
  quorumIn,
  signersOf,
  type Ballot,
  type Certificate,
  type Evidence,
  type SignedBallot,
  type Vote,
} from '../../../protocols/chain/simplex/votes.ts';
import { certify, checkBody, checkCertificate, type Certifying } from '../../../protocols/chain/validator-acts.ts';
import { signVotes, slotNumber } from '../../../protocols/chain/vote-log.ts';
import { noticeVotes } from './greeting.ts';
import type { Continuation, ValidatorStep } from './step.ts';

/**
 * Votes are kept for so many views behind and ahead. Validators pass on certificates, so an honest vote is one view
 * ahead at most.
 */
export const viewsBehind = 8;
const viewsAhead = 4;

export const tallyOf = ({ context }: ValidatorStep, view: number): Tally =>
  context.tallies.findLast((tally) => tally.view === view) ?? { view, piles: [] };

function hold(step: ValidatorStep, ballot: Ballot, signer: number, vote: HeldVote | null): Tally {
  const tally = withVote(tallyOf(step, ballot.view), step.set, ballot, signer, vote);
  step.context.tallies = [...step.context.tallies.filter(({ view }) => view !== ballot.view), tally];
  return tally;
}

/** Why a vote is not looked at. */
export function refusalOfVote(
  { context: { voter }, set }: ValidatorStep,
  { ballot, signer }: Vote,
): string | undefined {
  if (ballot.epoch !== voter.epoch) return ballot.epoch < voter.epoch ? 'outdated' : 'tooFarAhead';
  if (!isWellFormed(ballot) || signer >= set.members.length) return 'malformedVote';
  return ballot.view < voter.view - viewsBehind
    ? 'outdated'
    : ballot.view > voter.view + viewsAhead
      ? 'tooFarAhead'
      : undefined;
}

export function countVote(
  step: ValidatorStep,
  { ballot, signer, signature }: Vote,
  { isVerified }: { readonly isVerified: boolean },
): void {
  const { power, votes } = pileOf(hold(step, ballot, signer, { signer, signature, isVerified }), ballot)!;
  if (power < step.context.quorum || !isNews(step.context.voter, ballot)) return;
  step.ask(certifying, ballot, certify.call({ ballot, votes: votes.filter((vote) => vote !== null) }));
}

export function takeVote(step: ValidatorStep, from: NodeId, message: VoteCast): void {
  const vote = { ballot: ballotIn(message), signer: message.signer, signature: message.signature };
  const { ballot, signer } = vote;
  const { context } = step;
  if (context.heard[from] !== context.tick) context.heard = { ...context.heard, [from]: context.tick };
  const refusal = refusalOfVote(step, vote);
  if (refusal !== undefined) return step.reject(refusal, from);
  const tally = tallyOf(step, ballot.view);
  const isSigner = step.set.members[signer]!.node === from;
  const conflict = conflictOf(tally, vote);
  if (conflict !== undefined && (isSigner || conflict.isVerified)) return accuse(step, from, conflict, vote);
  if (!isSigner) return step.reject('notTheSigner', from);
  // Validators repeat their votes while a view lasts.
  if (pileOf(tally, ballot)?.votes[signer]) return;
  countVote(step, vote, { isVerified: false });
  if (ballot.vote === 'notarize') showOtherProposal(step, from, tally, ballot);
}

/** A leader that sends two proposals to two halves is found only if the halves compare them. */
function showOtherProposal(step: ValidatorStep, to: NodeId, tally: Tally, ballot: Ballot): void {
  const own = step.context.proposals.find((proposal) => proposal.ballot.view === ballot.view)?.ballot;
  if (own === undefined || isSameBallot(own, ballot)) return;
  const held = pileOf(tally, own)?.votes[leaderOf(step.set, ballot.view)];
  if (held) step.send(to, voteCast({ ballot: own, signer: held.signer, signature: held.signature }));
}

const certifying: Continuation<Ballot> = {
  name: 'certifying',
  done(step, ballot, [result]) {
    const { certificate, forgers } = result as Certifying;
    if (ballot.epoch !== step.set.epoch) return;
    if (forgers.length > 0) {
      for (const vote of pileOf(tallyOf(step, ballot.view), ballot)?.votes ?? []) {
        if (vote === null) continue;
        hold(step, ballot, vote.signer, forgers.includes(vote.signer) ? null : { ...vote, isVerified: true });
        if (forgers.includes(vote.signer)) step.blame(step.set.members[vote.signer]!.node, 'badVoteSignature');
      }
    }
    if (certificate !== null) acceptCertificate(step, certificate);
  },
};

export function takeCertificate(step: ValidatorStep, from: NodeId, message: Certified): void {
  if (!isNews(step.context.voter, message)) return;
  const certificate = { ballot: ballotIn(message), signers: message.signers, signatures: message.signatures };
  if (quorumIn(step.set, certificate) === undefined) return step.blame(from, 'noQuorum');
  step.ask(checkingCertificate, { from, certificate }, checkCertificate.call({ certificate }));
}

const checkingCertificate: Continuation<{ from: NodeId; certificate: Certificate }> = {
  name: 'checkingCertificate',
  done: (step, { from, certificate }, [isValid]) =>
    isValid ? acceptCertificate(step, certificate) : step.blame(from, 'badCertificate'),
};

/**
 * S4, S6, S7. A finalization is not passed on, because the next one covers it; finality.ts passes on that which ends an
 * epoch.
 */
export function acceptCertificate(step: ValidatorStep, certificate: Certificate): void {
  const { context } = step;
  const { ballot, signers } = certificate;
  if (!isNews(context.voter, ballot)) return;
  step.observe('certificate-accepted', { ...ballot, signers });
  if (ballot.vote !== 'finalize') context.toForward = [...context.toForward, certificate];
  if (context.seat >= 0) context.unlogged = [...context.unlogged, certificate];
  keepCertificate(step, certificate);
}

export function keepCertificate(step: ValidatorStep, certificate: Certificate): void {
  const { context } = step;
  if (!isNews(context.voter, certificate.ballot)) return;
  noticeVotes(step, certificate.ballot, signersOf(certificate.signers));
  takeTurn(step, onCertificate(context.voter, certificate.ballot));
  const isOpen = ({ view }: Ballot): boolean => view > context.voter.final.view;
  if (certificate.ballot.vote === 'finalize') {
    context.certificates = context.certificates.filter(({ ballot }) => isOpen(ballot));
    context.toSign = context.toSign.filter(isOpen);
  }
  context.certificates = [...context.certificates, certificate];
}

export function takeTurn({ context }: ValidatorStep, { voter, cast }: Turn): void {
  context.voter = voter;
  if (cast !== undefined && context.seat >= 0) context.toSign = [...context.toSign, cast];
}

export const newestFinalization = ({ context }: ValidatorStep): Certificate | undefined =>
  context.certificates.find(({ ballot }) => ballot.vote === 'finalize');

/** The certificates that bring a validator of this epoch to this one's view. */
export const certificatesOfView = ({ context: { certificates, voter } }: ValidatorStep): readonly Certificate[] =>
  certificates.filter(({ ballot }) => ballot.vote === 'finalize' || ballot.view === voter.view - 1);

export function giveCertificates(step: ValidatorStep, from: NodeId, { epoch, views }: CertificatesWanted): void {
  if (epoch !== step.set.epoch || !step.affords(from, 'certificates')) return;
  for (const certificate of step.context.certificates) {
    const { vote, view } = certificate.ballot;
    if (views.some((wanted) => wanted === view || (vote === 'finalize' && wanted < view))) {
      step.send(from, certified(certificate));
    }
  }
}

/**
 * Signs all that the step has cast by one write to the disk. Certificates are passed on after the votes that they
 * cause, and a proposal goes before both: peers wait for the small messages, and most have made the certificate
 * themselves.
 */
export function signAndForward(step: ValidatorStep): void {
  const { context } = step;
  if (context.toSign.length > 0 && context.isGreeted && !context.isSigningPaused) return signCastVotes(step);
  for (const certificate of context.toForward) step.broadcast(certified(certificate));
  context.toForward = [];
}

function signCastVotes(step: ValidatorStep): void {
  const { context } = step;
  const ballots = context.toSign.toReversed();
  const prunedTo = context.archive.finalSlot;
  const certificates = context.unlogged.filter(({ ballot }) => slotNumber(ballot) > prunedTo);
  const blocks = ballots.map(({ vote, digest }) =>
    vote === 'notarize' ? (context.blocks[digest]?.block ?? null) : null,
  );
  context.toSign = [];
  const logged = certificates.map(({ ballot }) => ballot);
  step.ask(signing, { ballots, logged }, signVotes.call({ ballots, certificates, blocks, prunedTo }));
}

const signing: Continuation<{ ballots: readonly Ballot[]; logged: readonly Ballot[] }> = {
  name: 'signing',
  done(step, { ballots, logged }, [signatures]) {
    const { context } = step;
    const isLeft = ({ ballot }: Certificate): boolean =>
      slotNumber(ballot) > context.archive.finalSlot && !logged.some((one) => isSameBallot(one, ballot));
    context.unlogged = context.unlogged.filter(isLeft);
    for (const [index, ballot] of ballots.entries()) {
      const signature = (signatures as readonly (Uint8Array | null)[])[index];
      if (signature && ballot.epoch === step.set.epoch) publishVote(step, { ballot, signature });
    }
  },
  refused({ context, set }, { ballots }) {
    context.toSign = [...ballots.filter(({ epoch }) => epoch === set.epoch).toReversed(), ...context.toSign];
    context.isSigningPaused = true;
  },
};

/** Sends a vote that is on the disk. The leader's notarize vote travels with its block. */
export function publishVote(step: ValidatorStep, { ballot, signature }: SignedBallot): void {
  const { context } = step;
  const vote = { ballot, signer: context.seat, signature };
  const leads = ballot.vote === 'notarize' && leaderOf(step.set, ballot.view) === context.seat;
  const block = leads ? context.blocks[ballot.digest]?.block : undefined;
  if (block !== undefined) {
    const { epoch, view, parent, digest } = ballot;
    step.observe('block-proposed', {
      epoch,
      view,
      parent,
      digest,
      height: block.header.height,
      transactions: block.transactions.length,
    });
  }
  step.observe('vote-cast', ballot);
  step.broadcast(block === undefined ? voteCast(vote) : blockProposed(vote, block));
  context.ownVotes = [...context.ownVotes, vote];
  countVote(step, vote, { isVerified: true });
}

const isUseful = ({ context }: ValidatorStep, evidence: Evidence): boolean =>
  context.evidence.every(({ key }) => key !== evidence.key) && evidenceRefusal(context.tip, evidence) === undefined;

/** A validator has signed two votes that conflict, if both signatures are right. */
export function accuse(
  step: ValidatorStep,
  from: NodeId,
  first: SignedBallot,
  { ballot, signer, signature }: Vote,
): void {
  const { key } = step.set.members[signer]!;
  const evidence = { key, first: { ballot: first.ballot, signature: first.signature }, second: { ballot, signature } };
  if (!isUseful(step, evidence)) return step.reject('doubleVote', from);
  if (step.affords(from, 'evidence')) checkEvidence(step, from, evidence, { isOwn: true });
}

export function takeAccusation(step: ValidatorStep, from: NodeId, { evidence }: Accused): void {
  if (step.affords(from, 'evidence') && isUseful(step, evidence)) checkEvidence(step, from, evidence, { isOwn: false });
}

function checkEvidence(
  step: ValidatorStep,
  from: NodeId,
  evidence: Evidence,
  { isOwn }: { readonly isOwn: boolean },
): void {
  step.ask(checkingEvidence, { from, evidence, isOwn }, checkBody.call({ transactions: [], evidence: [evidence] }));
}

const checkingEvidence: Continuation<{ from: NodeId; evidence: Evidence; isOwn: boolean }> = {
  name: 'checkingEvidence',
  done(step, { from, evidence, isOwn }, [isValid]) {
    if (!isValid) return step.blame(from, 'badEvidence');
    if (!isUseful(step, evidence)) return;
    step.context.evidence = [...step.context.evidence, evidence];
    const accused = step.set.members.find(({ key }) => key === evidence.key)?.node;
    if (!isOwn || accused === undefined) return;
    step.observe('double-vote-found', {
      accused,
      epoch: evidence.first.ballot.epoch,
      view: evidence.first.ballot.view,
    });
    step.broadcast({ kind: 'Accused', evidence });
  },
};

export const votingContinuations: readonly Continuation[] = [
  certifying,
  checkingCertificate,
  signing,
  checkingEvidence,
];
