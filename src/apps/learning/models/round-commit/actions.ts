/**
 * The actions of the model of a committee, such as deliveries and crashes, and the bounds on how often each may happen.
 */

/**
 * - `streams` keep the order of messages, and lose those on their way when a connection breaks;
 * - `datagrams` overtake each other, and need not arrive;
 * - `echoes` do that, too, and arrive any number of times: see echoes.ts.
 */
export type Network = 'streams' | 'datagrams' | 'echoes';

/** What is explored. */
export interface CommitteeBounds {
  /** No member stands for election in a term above this one. */
  readonly terms: number;
  // How often these happen, over all members; at most 15 each.
  readonly candidacies: number;
  readonly heartbeats: number;
  readonly crashes: number;
  readonly cuts: number;
  readonly refusals: number;
  /** Only committee-change.ts has these steps; at most 7 each. */
  readonly changes?: number;
  readonly checkpoints?: number;
  /** How often a leader proposes to close round 1; none does that has such an entry in its log. */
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
  /** Where the message is in its channel, if it does, and its number. */
  readonly position: number;
  readonly message: number;
  readonly crash: Interruption | null;
};
export type Save = { readonly what: 'save'; readonly member: number };
/**
 * What comes of a disk that is late: it refuses its oldest save; its member asks again for what was refused;
 * a leader that waits for its disk leaves the lead to others.
 */
export type DiskTrouble = { readonly what: 'refuse' | 'saveAgain' | 'resign'; readonly member: number };
export type Cut = { readonly what: 'cut'; readonly member: number };

export type Action =
  | Delivery
  | { readonly what: 'stand' | 'beat' | 'propose'; readonly member: number; readonly crash: Interruption | null }
  | Save
  | DiskTrouble
  | Cut
  /** Keeps the first `kept` of the saves that the disk has not answered; below 0 the disk is empty afterwards. */
  | { readonly what: 'crash'; readonly member: number; readonly kept: number };

export function isDiskTrouble(action: Action): action is DiskTrouble {
  return action.what === 'refuse' || action.what === 'saveAgain' || action.what === 'resign';
}
