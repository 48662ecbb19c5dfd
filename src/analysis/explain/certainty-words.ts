/** Formats when a failure became certain: a table of its probability over time, and two sentences. */
import { abridged } from '../../kernel/text/plain-words.ts';
import { toSecondsText } from '../../kernel/time.ts';
import type { CurvePoint, Inevitability, PathEvent } from './inevitable.ts';

/** The name of an event in one word: its sequence number, or the fault's id. */
export function eventName({ sequence, words }: PathEvent): string {
  return sequence === null ? words.replaceAll(/\s+/gu, '-') : String(sequence);
}

const columns = 100;
const cut = (text: string): string => abridged(text, columns);
const percent = (share: number | null): string => (share === null ? '-' : `${Math.round(share * 100)} %`);

/** What happened, in words. */
export function eventWords({ sequence, at, node, words }: PathEvent): string {
  const who = node === '' ? '' : `${node}: `;
  return `${who}${words} (${sequence === null ? '' : `event ${sequence}, `}${toSecondsText(at)} s)`;
}

export function certaintyLines(certainty: Inevitability): string[] {
  const table = ['  from then on (s)  fails  95 % interval  runs  just after', ...certainty.curve.map(pointLine)];
  return ['', ...table.map(cut), certaintySentence(certainty), ...jumpSentence(certainty)];
}

/** Says when the failure became certain; claims nothing if no run finished. */
function certaintySentence({ curve, certainFrom, certainAfter }: Inevitability): string {
  if (curve.every(({ estimate }) => estimate.n === 0)) {
    return 'No redraw finished, so the probability of the failure is unknown.';
  }
  if (certainAfter !== null) return `Every redraw fails from here on: after ${eventWords(certainAfter)}`;
  return certainFrom === null
    ? 'The failure was not certain at any sampled time: other random draws could still prevent it.'
    : `Every redraw fails from ${toSecondsText(certainFrom)} s on, before any event of the causal path.`;
}

/** Intervals that overlap leave it open whether the probability rose at all. */
function jumpSentence({ jump }: Inevitability): string[] {
  if (jump === null) return [];
  const { from, to } = jump;
  const last = jump.events.at(-1);
  const between = `between ${toSecondsText(from.at)} and ${toSecondsText(to.at)} s`;
  const during = last === undefined ? between : `with ${eventWords(last)}`;
  const mayBeChance =
    (from.estimate.high ?? 1) >= (to.estimate.low ?? 0) ? '; their intervals overlap, so it may be noise' : '';
  return [
    `The largest rise, from ${percent(from.estimate.mean)} to ${percent(to.estimate.mean)}: ${during}${mayBeChance}`,
  ];
}

function pointLine({ at, estimate: { n, mean, low, high }, after }: CurvePoint): string {
  const interval = low === null || high === null ? '-' : `${percent(low)} to ${percent(high)}`;
  const event = after === null ? 'the start' : `${after.node} ${after.words}`;
  const cells = [
    toSecondsText(at).padStart(16),
    percent(mean).padStart(5),
    interval.padStart(13),
    String(n).padStart(4),
    event,
  ];
  return `  ${cells.join('  ')}`;
}
