/** The few calls that show why a history is not linearizable, and their drawing as text. */
import { abridged, counted, printable } from '../text/plain-words.ts';
import { toSecondsText, type Micros } from '../time.ts';

export const timelineOutcomes = ['answered', 'unexplained', 'declined', 'open'] as const;

export interface TimelineCall {
  readonly client: string;
  readonly node: string;
  /** The operation with its arguments and its result. */
  readonly words: string;
  readonly outcome: (typeof timelineOutcomes)[number];
  readonly calledAt: Micros;
  readonly endedAt: Micros | null;
  /** The places of its beginning and its end among those of all calls shown, from 0. Only their order matters. */
  readonly from: number;
  readonly to: number;
}

export interface CallTimeline {
  readonly calls: readonly TimelineCall[];
  /** How many more calls may have a part in the conflict. */
  readonly omitted: number;
}

const timelineHeading = 'calls that matter (in order, not to scale):';

const columnsMax = 100;
const barColumnsMax = 20;

/** The characters of a bar: its beginning, its body and its end. */
const strokes = { answered: '├─┤', unexplained: '╞═╡', declined: '├┄×', open: '├┄┄' } as const;

/** What follows the words of a call. */
export const outcomeRemarks = { answered: '', unexplained: ' ✗', declined: ' declined', open: ' no answer' } as const;

export const describeCallSpan = ({ calledAt, endedAt }: TimelineCall): string =>
  `${toSecondsText(calledAt)}–${endedAt === null ? '…' : toSecondsText(endedAt)} s`;

export const describeOmittedCalls = (omitted: number): string => `and ${counted(omitted, 'earlier call')}`;

/** A heading and one line for each call, of at most 100 columns. Without a timeline there are no lines. */
export function timelineLines(timeline: CallTimeline | undefined): string[] {
  if (timeline === undefined) return [];
  const { calls, omitted } = timeline;
  const last = Math.max(1, ...calls.map(({ to }) => to));
  const columnOf = (place: number): number => Math.round(place * Math.min(4, barColumnsMax / last));
  // The checker has no clocks.
  const hasTimes = calls.some(({ endedAt }) => (endedAt ?? 0) > 0);
  const spans = padCells(calls.map((call) => (hasTimes ? `${describeCallSpan(call)}  ` : '')));
  const callers = padCells(calls.map(({ client, node }) => `${cutOutMiddle(client, 10)} at ${cutOutMiddle(node, 16)}`));
  const lines = calls.map(({ from, to, outcome, words }, index) => {
    const stroke = strokes[outcome];
    const bar = `${' '.repeat(columnOf(from))}${stroke[0]}`.padEnd(columnOf(to), stroke[1]) + stroke[2];
    const head = `  ${spans[index]}${callers[index]}  ${bar.padEnd(columnOf(last) + 1)}  `;
    const remark = outcomeRemarks[outcome];
    return head + fittedCall(words, Math.max(1, columnsMax - head.length - remark.length)) + remark;
  });
  const rest = omitted === 0 ? [] : [`  … ${describeOmittedCalls(omitted)}`];
  return [timelineHeading, ...lines, ...rest];
}

/** Takes apart the reason of a property of the checker, which may end with the lines of a timeline. */
export function reasonAndTimeline(because: string): [reason: string, ...timeline: string[]] {
  const start = because.indexOf(`\n${timelineHeading}\n`);
  return start < 0
    ? [because]
    : [
        because.slice(0, start),
        ...because
          .slice(start + 1)
          .split('\n')
          .map(printable),
      ];
}

/** Shortens a call and its result each by itself. A short one leaves its room to the other. */
function fittedCall(words: string, lengthMax: number): string {
  const arrow = ' → ';
  const end = words.indexOf(`)${arrow}`) + 1;
  if (end === 0) return cutOutMiddle(words, lengthMax);
  const call = printable(words.slice(0, end));
  const room = Math.max(2, lengthMax - arrow.length);
  const result = cutOutMiddle(words.slice(end + arrow.length), Math.max(room >> 1, room - call.length));
  return cutOutMiddle(call, room - result.length) + arrow + result;
}

/** Cuts out the middle, because names and numbers often differ only at their ends. */
function cutOutMiddle(text: string, lengthMax: number): string {
  const whole = printable(text);
  if (whole.length <= lengthMax) return whole;
  const end = whole.slice(whole.length - (lengthMax >> 1)).toWellFormed();
  return abridged(whole, lengthMax - end.length) + end;
}

function padCells(cells: readonly string[]): string[] {
  const width = Math.max(...cells.map(({ length }) => length));
  return cells.map((cell) => cell.padEnd(width));
}
