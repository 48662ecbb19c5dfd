/**
 * The votes that a validator holds of one view.
 *
 * A vote comes over its signer's authenticated link, so its signature can wait: signatures are verified together once
 * they could make a quorum, and the votes after the quorum never are. Each signer has one vote of a kind at most, which
 * bounds a tally.
 */
import { areConflicting, isSameBallot, type Ballot, type SignedBallot, type ValidatorSet, type Vote } from './votes.ts';

export type HeldVote = { readonly signer: number; readonly signature: Uint8Array; readonly isVerified: boolean };

/** The votes for one ballot. `votes` has a place for each member. */
export type Pile = { readonly ballot: Ballot; readonly power: number; readonly votes: readonly (HeldVote | null)[] };

export type Tally = { readonly view: number; readonly piles: readonly Pile[] };

export const pileOf = ({ piles }: Tally, ballot: Ballot): Pile | undefined =>
  piles.find((pile) => isSameBallot(pile.ballot, ballot));

/** What a member has voted. */
export const votesOf = ({ piles }: Tally, signer: number): (SignedBallot & HeldVote)[] =>
  piles.flatMap(({ ballot, votes }) => (votes[signer] ? [{ ballot, ...votes[signer] }] : []));

/** A vote of the same signer that an honest one would not have cast together with this one. */
export function conflictOf({ piles }: Tally, { ballot, signer }: Vote): (SignedBallot & HeldVote) | undefined {
  const pile = piles.find((one) => one.votes[signer] !== null && areConflicting(one.ballot, ballot));
  return pile && { ballot: pile.ballot, ...pile.votes[signer]! };
}

/** Adds or replaces a member's vote for a ballot, or removes it. */
export function withVote(
  tally: Tally,
  { members }: ValidatorSet,
  ballot: Ballot,
  signer: number,
  vote: HeldVote | null,
): Tally {
  const before = pileOf(tally, ballot) ?? { ballot, power: 0, votes: members.map(() => null) };
  const change = Number(vote !== null) - Number(before.votes[signer] !== null);
  const after = {
    ballot,
    power: before.power + change * members[signer]!.power,
    votes: before.votes.with(signer, vote),
  };
  const others = tally.piles.filter((pile) => pile !== before);
  return { view: tally.view, piles: after.power === 0 ? others : [...others, after] };
}
