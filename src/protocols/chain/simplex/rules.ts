/**
 * The voting rules of Simplex, for one validator in one epoch: pure functions without time, signatures or blocks.
 *
 * The protocol is that of B. Y. Chan and R. Pass, "Simplex Consensus: A Simple and Fast Consensus Protocol" (TCC 2023,
 * ePrint 2023/463), in the form that Commonware specifies in consensus/src/simplex/mod.rs, where a nullification
 * replaces the paper's dummy block. Each function cites its rule. The role applies them in actors/chain, and
 * examples/simplex.ts checks them exhaustively.
 *
 *   S1  On entering view v, start the timers t_l = 2Δ for the proposal and t_a = 3Δ for the view.
 *   S2  The leader proposes a child of a notarized block, such that every view between the two is nullified.
 *   S3  On the leader's first proposal, cancel t_l, check its parent by S2, verify the block, and vote notarize.
 *       If the block is invalid, vote nullify at once.
 *   S4  On a quorum of notarize votes, pass the certificate on, vote finalize unless this validator voted nullify, and enter v + 1.
 *   S5  On a timer, vote nullify. Repeat it, with the certificate that opened the view, until the view ends.
 *   S6  On a quorum of nullify votes, pass the certificate on and enter v + 1.
 *   S7  On a quorum of finalize votes, the block and its ancestors are final.
 *
 * Safety: two quorums share an honest validator. So a view has one notarized block at most (S3), and a finalized view
 * is never nullified (S4, S5). By S2 no later proposal can then pass over it.
 */
import { nullifyBallot, type Ballot, type Digest } from './votes.ts';

/** A block, by the view that notarized it. */
export type Link = { readonly view: number; readonly digest: Digest };

/** What a validator has voted in one view, and which certificates it has seen. */
export type Round = {
  readonly view: number;
  readonly votedNotarize: boolean;
  readonly votedNullify: boolean;
  readonly votedFinalize: boolean;
  readonly notarized: Digest | null;
  readonly isNullified: boolean;
};

export type Voter = {
  readonly epoch: number;
  readonly view: number;
  readonly final: Link;
  /** Views after `final` in which anything happened, ascending. */
  readonly rounds: readonly Round[];
};

/** The next state, and the vote to sign and send to all. */
export type Turn = { readonly voter: Voter; readonly cast?: Ballot };

export const firstVoter = (epoch: number, final: Link): Voter => ({ epoch, view: final.view + 1, final, rounds: [] });

export function roundOf({ rounds }: Voter, view: number): Round {
  return (
    rounds.findLast((round) => round.view === view) ?? {
      view,
      votedNotarize: false,
      votedNullify: false,
      votedFinalize: false,
      notarized: null,
      isNullified: false,
    }
  );
}

function noting(voter: Voter, view: number, change: Partial<Round>): Voter {
  const before = voter.rounds.filter((round) => round.view < view);
  const after = voter.rounds.filter((round) => round.view > view);
  return { ...voter, rounds: [...before, { ...roundOf(voter, view), ...change }, ...after] };
}

const entering = (voter: Voter, view: number): Voter => (view > voter.view ? { ...voter, view } : voter);

/** S2: the newest block that a proposal in the current view may extend; undefined while a certificate is missing. */
export function parentToExtend(voter: Voter): Link | undefined {
  for (let view = voter.view - 1; view > voter.final.view; view -= 1) {
    const { notarized, isNullified } = roundOf(voter, view);
    if (notarized !== null) return { view, digest: notarized };
    if (!isNullified) return undefined;
  }
  return voter.final;
}

/**
 * S2: up to `most` views whose certificates are missing for a proposal in the current view that extends the view
 * `parent`.
 */
export function missingFor(voter: Voter, parent: number, most: number): readonly number[] {
  const missing = parent > voter.final.view && roundOf(voter, parent).notarized === null ? [parent] : [];
  for (let view = voter.view - 1; view > Math.max(parent, voter.final.view) && missing.length < most; view -= 1) {
    if (!roundOf(voter, view).isNullified) missing.push(view);
  }
  return missing;
}

/** S2: the block of the view `parent`, if a proposal in the current view may extend it. */
export function safeParent(voter: Voter, parent: number): Link | undefined {
  if (parent < voter.final.view || parent >= voter.view || missingFor(voter, parent, 1).length > 0) return undefined;
  return parent === voter.final.view ? voter.final : { view: parent, digest: roundOf(voter, parent).notarized! };
}

/** S3: one proposal a view, and none after a nullify. */
export function mayNotarize(voter: Voter): boolean {
  const { votedNotarize, votedNullify } = roundOf(voter, voter.view);
  return !votedNotarize && !votedNullify;
}

/**
 * S3: the leader proposed a block, and it is a valid child of `safeParent`. The leader votes for its own proposal by
 * this too.
 */
export function onProposal(voter: Voter, proposal: Ballot): Turn {
  if (proposal.view !== voter.view || !mayNotarize(voter) || safeParent(voter, proposal.parent) === undefined) {
    return { voter };
  }
  return { voter: noting(voter, voter.view, { votedNotarize: true }), cast: proposal };
}

/** S5, and S3 for an invalid block. Only the current view is nullified, and S4 leaves a view as it votes finalize. */
export function onTimeout(voter: Voter): Turn {
  const { votedNullify, votedFinalize } = roundOf(voter, voter.view);
  if (votedNullify || votedFinalize) return { voter };
  return { voter: noting(voter, voter.view, { votedNullify: true }), cast: nullifyBallot(voter.epoch, voter.view) };
}

/** Whether a certificate would change anything. */
export function isNews(voter: Voter, { vote, epoch, view }: Ballot): boolean {
  if (epoch !== voter.epoch || view <= voter.final.view) return false;
  const { notarized, isNullified } = roundOf(voter, view);
  return vote === 'finalize' || (vote === 'notarize' ? notarized === null : !isNullified);
}

/** S4, S6 and S7: a quorum voted `ballot`. */
export function onCertificate(voter: Voter, ballot: Ballot): Turn {
  if (!isNews(voter, ballot)) return { voter };
  const { vote, view, digest } = ballot;
  const next = entering(voter, view + 1);
  if (vote === 'nullify') return { voter: noting(next, view, { isNullified: true }) };
  if (vote === 'finalize') {
    return { voter: { ...next, final: { view, digest }, rounds: next.rounds.filter((round) => round.view > view) } };
  }
  const { votedNullify, votedFinalize } = roundOf(voter, view);
  if (votedNullify || votedFinalize) return { voter: noting(next, view, { notarized: digest }) };
  return {
    voter: noting(next, view, { notarized: digest, votedFinalize: true }),
    cast: { ...ballot, vote: 'finalize' },
  };
}

/** After a restart: a vote that is on the validator's disk. */
export function withOwnVote(voter: Voter, { vote, epoch, view }: Ballot): Voter {
  if (epoch !== voter.epoch || view <= voter.final.view) return voter;
  const change = {
    notarize: { votedNotarize: true },
    nullify: { votedNullify: true },
    finalize: { votedFinalize: true },
  }[vote];
  return noting(entering(voter, view), view, change);
}
