/**
 * An honest validator of the model: the rules of src/protocols/chain/simplex/rules.ts, with one planted bug or none.
 */
import {
  firstVoter,
  mayNotarize,
  onCertificate,
  onProposal,
  onTimeout,
  parentToExtend,
  roundOf,
  safeParent,
  withOwnVote,
  type Turn,
  type Voter,
} from '../../../../protocols/chain/simplex/rules.ts';
import { nullifyBallot, type Ballot } from '../../../../protocols/chain/simplex/votes.ts';
import { ballots, ballotsIn, ballotWords, blockWords, has, indexOf } from './ballots.ts';

export const plants = [
  'none',
  'nullifies-after-finalizing',
  'finalizes-after-nullifying',
  'no-parent-check',
  'votes-twice',
  'forgets-votes',
  'small-quorum',
] as const;
export type Plant = (typeof plants)[number];

/** What one event does to a validator. `ballot` is the index of the proposal or certificate that it needs. */
export interface Move {
  readonly on: 'proposal' | 'certificate' | 'itself';
  readonly ballot: number;
  /** Whether the validator, as the leader, would make this proposal. */
  readonly isItsChoice: boolean;
  readonly after: number;
  readonly words: string;
}

export interface Validator {
  readonly voter: Voter;
  /** All votes that it ever cast. They are on its disk and in the network. */
  readonly cast: number;
}

const genesis = { view: 0, digest: 'genesis' };

/** Numbers the states of a validator, and applies the rules to each state once. State 0 is the first. */
export class Validators {
  readonly #states: Validator[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #moves: (readonly Move[] | undefined)[] = [];
  readonly #views: number;
  readonly #restarts: boolean;
  readonly #plant: Plant;

  constructor(views: number, restarts: boolean, plant: Plant) {
    [this.#views, this.#restarts, this.#plant] = [views, restarts, plant];
    this.#numberOf({ voter: firstVoter(0, genesis), cast: 0 });
  }

  at(state: number): Validator {
    return this.#states[state]!;
  }

  movesOf(state: number): readonly Move[] {
    return (this.#moves[state] ??= this.#makeMoves(state));
  }

  #numberOf(validator: Validator): number {
    const text = JSON.stringify(validator);
    if (!this.#numbers.has(text)) this.#numbers.set(text, this.#states.push(validator) - 1);
    return this.#numbers.get(text)!;
  }

  #makeMoves(state: number): Move[] {
    const { voter, cast } = this.at(state);
    const moves: Move[] = [];
    const add = (on: Move['on'], ballot: number, event: string, turn: Turn): void => {
      if (turn.voter === voter && turn.cast === undefined) return;
      const after = this.#numberOf({
        voter: turn.voter,
        cast: turn.cast === undefined ? cast : cast | (1 << indexOf(turn.cast)),
      });
      const isItsChoice = on === 'proposal' && ballots[ballot]!.parent === parentToExtend(voter)?.view;
      const words = turn.cast === undefined ? event : `${event}, and votes to ${ballotWords(turn.cast)}`;
      if (after !== state) moves.push({ on, ballot, isItsChoice, after, words });
    };
    for (const [index, ballot] of ballots.entries()) {
      if (ballot.view > this.#views) break;
      if (ballot.vote === 'notarize') {
        add('proposal', index, `is proposed ${blockWords(ballot)}`, this.#onProposal(voter, ballot));
      }
      add('certificate', index, `sees a quorum to ${ballotWords(ballot)}`, this.#onCertificate(voter, ballot));
    }
    if (voter.view <= this.#views) add('itself', -1, 'times out', onTimeout(voter));
    if (this.#plant === 'nullifies-after-finalizing' && roundOf(voter, voter.view - 1).votedFinalize) {
      add('itself', -1, 'handles the timer of the view before', { voter, cast: nullifyBallot(0, voter.view - 1) });
    }
    if (this.#plant === 'forgets-votes' && ballotsIn(cast).length === 1) {
      add('itself', -1, 'restarts before its first vote is on its disk', { voter: firstVoter(0, genesis) });
    }
    if (!this.#restarts) return moves;
    // It loses its certificates, and perhaps the final blocks that were not on its disk yet.
    const kept = ballotsIn(cast);
    for (const final of voter.final.view === 0 ? [genesis] : [genesis, voter.final]) {
      add('itself', -1, `restarts at the final view ${final.view}`, {
        voter: kept.reduce(withOwnVote, firstVoter(0, final)),
      });
    }
    return moves;
  }

  #onProposal(voter: Voter, proposal: Ballot): Turn {
    if (proposal.view === voter.view) {
      const careless = { voter: withOwnVote(voter, proposal), cast: proposal };
      if (this.#plant === 'no-parent-check' && mayNotarize(voter)) return careless;
      if (this.#plant === 'votes-twice' && safeParent(voter, proposal.parent) !== undefined) return careless;
    }
    return onProposal(voter, proposal);
  }

  #onCertificate(voter: Voter, ballot: Ballot): Turn {
    const turn = onCertificate(voter, ballot);
    const isCareless =
      this.#plant === 'finalizes-after-nullifying' && ballot.vote === 'notarize' && turn.voter !== voter;
    return isCareless ? { ...turn, cast: { ...ballot, vote: 'finalize' } } : turn;
  }
}

/**
 * For a model whose states are the votes alone. Given the certificates that exist, it finds every run of one validator
 * that needs no others, and so each vote that may follow a set of votes. There `after` is the larger set.
 */
export function nextVotesOf(validators: Validators): (cast: number, certified: number) => readonly Move[] {
  const tables = new Map<number, Map<number, Move[]>>();
  const tableOf = (certified: number): Map<number, Move[]> => {
    const table = new Map<number, Move[]>();
    const reached = new Set([0]);
    for (const state of reached) {
      const { cast } = validators.at(state);
      const next = table.get(cast) ?? [];
      table.set(cast, next);
      for (const move of validators.movesOf(state)) {
        if (move.on === 'certificate' && !has(certified, move.ballot)) continue;
        reached.add(move.after);
        const after = validators.at(move.after).cast;
        if (after === cast) continue;
        const known = next.findIndex((one) => one.after === after);
        if (known === -1) next.push({ ...move, after });
        else if (move.isItsChoice) next[known] = { ...move, after };
      }
    }
    return table;
  };
  return (cast, certified) => {
    if (!tables.has(certified)) tables.set(certified, tableOf(certified));
    return tables.get(certified)!.get(cast)!;
  };
}
