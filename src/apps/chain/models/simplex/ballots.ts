/** Every ballot of a few views as one bit, so that a set of votes or of certificates is one number. */
import { isSameBallot, nullifyBallot, type Ballot } from '../../../../protocols/chain/simplex/votes.ts';

/** The ballots of three views take 27 bits. */
export const viewsMax = 3;

function ballotsOf(view: number): Ballot[] {
  const blocks = Array.from({ length: view }, (_, parent) =>
    ['a', 'b'].map((digest) => ({ epoch: 0, view, parent, digest })),
  ).flat();
  const votes = (vote: 'notarize' | 'finalize'): Ballot[] => blocks.map((block) => ({ vote, ...block }));
  return [...votes('notarize'), ...votes('finalize'), nullifyBallot(0, view)];
}

/** Block b of a view and parent comes right after block a. */
export const ballots: readonly Ballot[] = Array.from({ length: viewsMax }, (_, index) => ballotsOf(index + 1)).flat();

/** The position of a ballot's bit in a set of ballots. */
export const indexOf = (ballot: Ballot): number => ballots.findIndex((one) => isSameBallot(one, ballot));
export const has = (set: number, index: number): boolean => ((set >> index) & 1) === 1;
export const ballotsIn = (set: number): Ballot[] => ballots.filter((_, index) => has(set, index));

export const blockWords = ({ view, digest, parent }: Ballot): string => `block ${view}${digest} on view ${parent}`;
export const ballotWords = (ballot: Ballot): string =>
  `${ballot.vote} ${ballot.vote === 'nullify' ? `view ${ballot.view}` : blockWords(ballot)}`;
