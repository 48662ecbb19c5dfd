/**
 * The actions of the model of a committee, such as deliveries and crashes, and the bounds on how often each may happen.
 */

/**
 * The kinds of network:
 *
 * - `streams` keep the order of messages, and lose the messages in flight when a connection breaks;
 * - `datagrams` may overtake each other, and need not arrive;
 * - `echoes` are datagrams that may also arrive any number of times (echoes.ts).
 */
export type Network = 'streams' | 'datagrams' | 'echoes';

/** The bounds of the exploration. */
export interface CommitteeBounds {
  /** No member stands for election in a term above this one. */
  readonly terms: number;
  // How often each of these events may happen, summed over all members; at most 15 each.
  readonly candidacies: number;
  readonly heartbeats: number;
  readonly crashes: number;
  readonly cuts: number;
  readonly refusals: number;
  /** Only committee-change.ts has these steps; at most 7 each. */
  readonly changes?: number;
  readonly checkpoints?: number;
  /**
   * How often a leader may propose to close round 1. A leader that already has such an entry in its log does not
   * propose.
   */
  readonly proposals: number;
  readonly network: Network;
  readonly disks: 'prompt' | 'late';
}

/** A crash in the middle of an input, after the disk has answered `saves` of its saves. */
export type Interruption = { readonly saves: number; readonly keepsDisk: boolean };

export type Delivery = {
  readonly what: 'deliver';
  readonly from: number;
  readonly to: number;
  /** The message's position in its channel, where that matters, and the message's number. */
  readonly position: number;
  readonly message: number;
  readonly crash: Interruption | null;
};
export type Save = { readonly what: 'save'; readonly member: number };
/**
 * The actions that a late disk makes possible: the disk refuses its oldest save, its member repeats a refused save, or
 * a leader that waits for its disk resigns.
 */
export type DiskTrouble = { readonly what: 'refuse' | 'saveAgain' | 'resign'; readonly member: number };
export type Cut = { readonly what: 'cut'; readonly member: number };

export type Action =
  | Delivery
  | { readonly what: 'stand' | 'beat' | 'propose'; readonly member: number; readonly crash: Interruption | null }
  | Save
  | DiskTrouble
  | Cut
  /** The disk keeps the first `kept` of its unanswered saves. If `kept` is negative, the crash empties the disk. */
  | { readonly what: 'crash'; readonly member: number; readonly kept: number };

export function isDiskTrouble(action: Action): action is DiskTrouble {
  return action.what === 'refuse' || action.what === 'saveAgain' || action.what === 'resign';
}
