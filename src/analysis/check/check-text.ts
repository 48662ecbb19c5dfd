/**
 * A check as text: a line for each property, the path to each failure, and the last line.
 */
import type { Change } from '../../checker/path.ts';
import { wrapped } from '../../judge/failure-report.ts';
import { printable, truncated } from '../../kernel/text/plain-words.ts';
import { reasonAndTimeline } from '../../kernel/verdicts/call-timeline.ts';
import type { CheckSummary, PropertySummary, ToldPath } from './check-summary.ts';

/** `check=pass model=two-phase-commit unique=288 states=1146 depth=10 wall=0.012` */
export function checkLine({ check, model, unique, walks, states, depth, wallSeconds }: CheckSummary): string {
  const extent = walks === undefined ? `unique=${unique}` : `walks=${walks}`;
  return `check=${check} model=${model} ${extent} states=${states} depth=${depth} wall=${wallSeconds.toFixed(3)}`;
}

/** The verdict of each property, the counterexamples and any notes, without the last line. */
export function checkReport(summary: CheckSummary): readonly string[] {
  const { properties, crash } = summary;
  const failed = properties.filter((property) => property.verdict === 'fails');
  return [
    ...(summary.assumptions ?? []).map(printable),
    ...properties.flatMap(propertyLines),
    ...failed.flatMap((property) => (property.path === null ? [] : ['', ...counterexample(property, property.path)])),
    ...(crash === null ? [] : ['', ...crashLines(crash)]),
    ...noteLines(summary),
  ];
}

/** The line of a property, and below it the timeline with which its reason may end. */
function propertyLines(property: PropertySummary): string[] {
  const [reason, ...timeline] = reasonAndTimeline(property.because ?? '');
  if (timeline.length === 0) return [propertyLine(property)];
  return [propertyLine({ ...property, because: null }), ...wrapped(reason, '  ', 3), ...timeline];
}

/** `always     no two managers disagree: holds` */
function propertyLine({ kind, name, verdict, because, path }: PropertySummary): string {
  const steps = path === null ? '' : `, ${stepsText(path)}`;
  const reason = because === null ? '' : `: ${printable(because)}`;
  const words = { holds: kind === 'sometimes' ? 'seen' : 'holds', fails: 'FAILS', open: 'open' };
  return `${kind.padEnd(10)} ${name}: ${words[verdict]}${steps}${reason}`;
}

function stepsText(path: ToldPath): string {
  return path.steps.length === 1 ? 'after 1 step' : `after ${path.steps.length} steps`;
}

function counterexample({ name, circleFrom }: PropertySummary, path: ToldPath): readonly string[] {
  return [`How "${name}" fails:`, ...pathLines(path, circleFrom), `  again: ${path.replay}`];
}

function crashLines({ message, path }: NonNullable<CheckSummary['crash']>): readonly string[] {
  const what = `The model threw: ${printable(message)}`;
  if (path === null) return [what];
  return [what, '  in the state after these steps:', ...pathLines(path, null), `  again: ${path.replay}`];
}

/** Maximum width at which a step and its changes share one line. */
const columnsMax = 110;

/** Maximum characters shown of one part of a state; the summary has the full text. */
const partLettersMax = 240;

/** A path as numbered steps, each with what it changed. */
export function pathLines(path: ToldPath, circleFrom: number | null): readonly string[] {
  const width = String(path.steps.length).length;
  const first = Object.entries(path.first)
    .filter(([, text]) => text !== '')
    .map(([part, text]) => `${part}: ${shortenPart(text)}`);
  const steps = path.steps.flatMap(({ action, changes }, index) => {
    const parts = changes.length === 0 ? ['nothing changes'] : changes.flatMap(changeTexts);
    return stepLines(String(index + 1).padStart(width), `${action}  → `, parts);
  });
  const cycle =
    circleFrom === null ? [] : [`  ${' '.repeat(width)}  the steps after step ${circleFrom} repeat forever`];
  return [...stepLines('0'.padStart(width), '', first), ...steps, ...cycle];
}

/** A numbered step in one line where that is short, and else with a line for each part. */
function stepLines(number: string, title: string, parts: readonly string[]): readonly string[] {
  const whole = `  ${number}  ${title === '' ? '' : `${title} `}${parts.join('; ')}`;
  if (whole.length <= columnsMax) return [printable(whole)];
  const indent = ' '.repeat(number.length + (title === '' ? 4 : 6));
  const [heading, rest] = title === '' ? [parts[0] ?? '', parts.slice(1)] : [title.replace(/ +→ $/u, ''), parts];
  return [`  ${number}  ${heading}`, ...rest.map((part) => `${indent}${part}`)].map(printable);
}

/** An inbox, as checker/actors/action-text.ts describes it: `to NODE`, with `SENDER: MESSAGE; SENDER: MESSAGE`. */
const inboxName = /^to [\w-]+-\d+$/u;
const messagesIn = (inbox: string): string[] => (inbox === '' ? [] : inbox.split(/; (?=[\w-]+-\d+: )/u));

/** Describes a change. For an inbox, it lists only the messages that left (-) or entered (+). */
function changeTexts(change: Change): string[] {
  if (!inboxName.test(change.part)) return [changeText(change)];
  const entered = messagesIn(change.after);
  const left: string[] = [];
  for (const message of messagesIn(change.before)) {
    const place = entered.indexOf(message);
    if (place < 0) left.push(message);
    else entered.splice(place, 1);
  }
  const texts = [...left.map((message) => `- ${message}`), ...entered.map((message) => `+ ${message}`)];
  return texts.length === 0 ? [changeText(change)] : texts.map((text) => `${change.part}: ${shortenPart(text)}`);
}

function changeText({ part, before, after }: Change): string {
  if (before === '') return `${part}: ${shortenPart(after)}`;
  return after === ''
    ? `${part}: gone (was ${shortenPart(before)})`
    : `${part}: ${shortenPart(before)} → ${shortenPart(after)}`;
}

function shortenPart(text: string): string {
  return text.length <= partLettersMax ? text : `${truncated(text, partLettersMax)} …`;
}

function noteLines({ check, reduction, order, properties, notes: own = [] }: CheckSummary): readonly string[] {
  const hasFailed = properties.some((property) => property.verdict === 'fails' && property.kind === 'always');
  const notes: string[] = [];
  if (hasFailed && (reduction || order === 'dfs')) {
    notes.push('There may be a shorter path: the shortest is found with --order bfs and without --reduction.');
  }
  if (check === 'bounded') notes.push('A bound was reached: expectations marked "open" are undecided.');
  if (check === 'interrupted') notes.push('Interrupted: expectations marked "open" are undecided.');
  notes.push(...own);
  return notes.length === 0 ? [] : ['', ...notes];
}
