/**
 * Assigns a colour to each kind of event. The most frequent kinds get the most distinct colours. Colours are keyed by
 * name, so that compared runs agree.
 */
import { eventSources, type EventColumns } from '../../src/explorer/event-columns.ts';
import type { ColourName } from '../../src/report/theme.ts';

const palette: readonly ColourName[] = [
  'series-1',
  'series-2',
  'series-3',
  'series-4',
  'series-5',
  'series-6',
  'series-7',
];
const message = eventSources.indexOf('message');

export interface KindCount {
  readonly kind: string;
  readonly count: number;
  readonly isMessage: boolean;
  readonly colour: ColourName;
}

/**
 * Every kind that occurs, the messages first and the frequent ones before the rare. New colours are put among the
 * `known` ones.
 */
export function countKinds(
  kinds: readonly string[],
  { count, kind, source }: EventColumns,
  known = new Map<string, ColourName>(),
): KindCount[] {
  const counts = new Uint32Array(kinds.length);
  const messages = new Uint8Array(kinds.length);
  for (let place = 0; place < count; place += 1) {
    counts[kind[place]!]! += 1;
    if (source[place] === message) messages[kind[place]!] = 1;
  }
  const found = kinds.map((name, place) => ({ kind: name, count: counts[place]!, isMessage: messages[place] === 1 }));
  const inOrder = found
    .filter((one) => one.count > 0)
    .toSorted((a, b) => Number(b.isMessage) - Number(a.isMessage) || b.count - a.count);
  return inOrder.map((one) => ({ ...one, colour: one.isMessage ? colourOf(one.kind, known) : 'quiet' }));
}

/** The colour of a kind of message: its own, or the first that no other one has. */
function colourOf(kind: string, known: Map<string, ColourName>): ColourName {
  const taken = new Set(known.values());
  const colour = known.get(kind) ?? palette.find((one) => !taken.has(one)) ?? 'series-8';
  known.set(kind, colour);
  return colour;
}
