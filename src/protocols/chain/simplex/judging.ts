/**
 * What the properties of Simplex share: bounded memories, and ballots in words. It uses nothing of the protocol that
 * they judge.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { ChainData } from '../observations.ts';

/** A fact as it is in the state of a property. */
export type Said = { sequence: number; at: Micros; node: NodeId; words: string };

export type Slot = { readonly epoch: number; readonly view: number };
export type SeenBallot = ChainData['vote-cast'];
export type SeenMember = ChainData['epoch-entered']['members'][number];

/** Orders the views of all epochs. */
export const placeOf = ({ epoch, view }: Slot): number => epoch * 0x1_0000_0000 + view;

export const viewWords = ({ epoch, view }: Slot): string => `view ${view} of epoch ${epoch}`;
export const short = (digest: Value | undefined): string => String(digest).slice(0, 12);

/** Equal for two ballots of one view only if they are for the same block on the same parent. */
export const choiceOf = ({ parent, digest }: SeenBallot): string => `${digest} ${parent}`;

export function ballotWords(ballot: SeenBallot): string {
  const { vote, parent, digest } = ballot;
  return vote === 'nullify'
    ? `nullify ${viewWords(ballot)}`
    : `${vote} ${short(digest)} (parent view ${parent}) in ${viewWords(ballot)}`;
}

/** Entries by number, of which the oldest are forgotten. Numbers up to `floor` are no longer judged. */
export type Recent<Entry> = { entries: { [name: string]: Entry }; order: number[]; floor: number };

export const noneRecent = <Entry>(): Recent<Entry> => ({ entries: {}, order: [], floor: -1 });

// Objects with integer-like keys iterate in an order of their own, so the keys are words.
export const recentAt = <Entry>({ entries }: Recent<Entry>, place: number): Entry | undefined => entries[`at ${place}`];

/** The entry of a number, made if it is new; undefined if it is too old. */
export function recentEntry<Entry>(
  recent: Recent<Entry>,
  place: number,
  most: number,
  fresh: () => Entry,
): Entry | undefined {
  const known = recentAt(recent, place);
  if (known !== undefined || place <= recent.floor) return known;
  if (recent.order.length >= most) {
    const oldest = recent.order.shift()!;
    delete recent.entries[`at ${oldest}`];
    recent.floor = Math.max(recent.floor, oldest);
  }
  recent.order.push(place);
  return (recent.entries[`at ${place}`] = fresh());
}

/** How many views and heights a property remembers. */
export const remembered = 1_024;
