/** How a group divides a vector, and how long it waits. Every member derives the same plan from the list of members. */
import type { NodeId } from '../../../kernel/ids.ts';
import { microsPerSecond, type Micros } from '../../../kernel/time.ts';
import type { AllReduceSettings } from './options.ts';
import { partBytes, spanOf, type Span } from './spans.ts';

/** `bitsPerSecond` is the slower direction of the member's link, above 0. */
export type Member = { readonly node: NodeId; readonly bitsPerSecond: number };

export type Plan = {
  readonly spans: readonly Span[];
  /** The wait for an answer, during which every member can send and receive one phase's bytes twice. */
  readonly stepUs: Micros;
  /** The time from the start until a reducer stops waiting for the ring or, in a butterfly, for senders. */
  readonly sendersUs: Micros;
  /** The time from the start until a member asks reducers for results that the ring did not bring. */
  readonly ringUs: Micros;
  /** The time from the start until a member stops waiting for reducers. */
  readonly reducersUs: Micros;
  readonly slowestBitsPerSecond: number;
};

/** Twice the time that the bytes take on a link. */
export const transferUs = (bytes: number, bitsPerSecond: number): Micros =>
  Math.ceil((2 * 8 * bytes * microsPerSecond) / bitsPerSecond);

export const bytesOfSpan = ({ compression }: AllReduceSettings, span: Span): number =>
  span.length === 0 ? 0 : partBytes(compression, span);

/**
 * Clamps each claimed rate to a range around the median. This bounds how much of the vector a false claim can win, and
 * how much it can add to the deadlines. In a group of two there is no such bound.
 */
function believedRates(members: readonly Member[]): number[] {
  const median = members.map(({ bitsPerSecond }) => bitsPerSecond).toSorted((a, b) => a - b)[members.length >>> 1]!;
  return members.map(({ bitsPerSecond }) => Math.min(4 * median, Math.max(median / 64, bitsPerSecond)));
}

const rotateLeft = <Item>(items: readonly Item[], first: number): Item[] => [
  ...items.slice(first),
  ...items.slice(0, first),
];

/**
 * Error feedback works best while a reducer keeps its coordinates. With it, the parts move only once in this many
 * rounds.
 */
const roundsInPlace = 16;

function spansOf({ length, untrained }: AllReduceSettings, shares: readonly number[]): Span[] {
  const total = shares.reduce((sum, share) => sum + share, 0);
  let offset = 0;
  let cumulativeShare = 0;
  return shares.map((share) => {
    cumulativeShare += share;
    const span = { offset, length: Math.round(length * (cumulativeShare / total)) - offset };
    offset += span.length;
    return spanOf(span, untrained);
  });
}

/**
 * In a butterfly, the sizes of the parts follow bandwidth. In a ring they are equal: a member sends the vector twice,
 * less its own part and its successor's, so a smaller part would give a slow member more to send.
 *
 * The parts rotate with `round`, so that a silent reducer does not block the same weights in every round.
 */
export function planOf(settings: AllReduceSettings, members: readonly Member[], round: number): Plan {
  const { topology, slackUs } = settings;
  const rates = believedRates(members);
  const firstPlace = Math.floor(round / (settings.compression?.errorFeedback ? roundsInPlace : 1)) % members.length;
  const spans = rotateLeft(
    spansOf(settings, rotateLeft(topology === 'ring' ? rates.map(() => 1) : rates, firstPlace)),
    members.length - firstPlace,
  );
  const bytes = spans.map((span) => bytesOfSpan(settings, span));
  const total = bytes.reduce((sum, part) => sum + part, 0);
  const busiestUs = Math.max(
    ...bytes.map((ownBytes, place) =>
      transferUs(Math.max(total - ownBytes, (members.length - 1) * ownBytes), rates[place]!),
    ),
  );
  const stepUs = slackUs + busiestUs;
  // A lap has time to skip two silent members, and an eighth of the slack for each hop.
  const sendersUs = topology === 'ring' ? 3 * stepUs + Math.ceil((members.length * slackUs) / 8) : stepUs;
  // After its senders' deadline a reducer of a ring asks them directly for one step, and its result takes another.
  const ringUs = sendersUs + 2 * stepUs;
  const reducersUs = topology === 'ring' ? ringUs + stepUs : 2 * stepUs + slackUs;
  return { spans, stepUs, sendersUs, ringUs, reducersUs, slowestBitsPerSecond: Math.min(...rates) };
}
