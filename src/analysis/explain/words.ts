/**
 * Why a run failed, as text of at most 100 columns: the failure, the faults that it needs, and its story.
 *
 * The moments of the story get room in the order of their reasons. The main ones may fill two screens, and the others
 * are added only to a short story. All of them are in the graph (graph.ts).
 */
import { reportColumnsMax, reportLinesMax, wrapped } from '../../judge/failure-report.ts';
import { abridged, counted, printable, truncated } from '../../kernel/text/plain-words.ts';
import { microsPerSecond, toSecondsText } from '../../kernel/time.ts';
import { timelineLines } from '../../kernel/verdicts/call-timeline.ts';
import type { RunMerges } from '../../scenario/merge-watch.ts';
import { describeMerges } from '../results/merge-words.ts';
import { contentsLines } from './contents/lines.ts';
import type { Explanation } from './explain.ts';
import type { FaultNeed, Needs } from './needed-faults.ts';
import type { Standstill, Waiting } from './standstill.ts';
import { usualMainFaultsMax } from './story/fault-impacts.ts';
import { rankOf, type Moment } from './story/moments.ts';

const twoScreens = 100;
const tracebackLinesMax = 40;
/** The room that each fault beyond `usualMainFaultsMax` adds. */
const linesPerFault = 6;

/** One step of a program may run a whole transaction. */
const programEffectLinesMax = 8;

const programLimits = {
  followed: 'in programs the story does not follow what one step leaves in a variable or a file for another',
  unfollowed: 'a program ran differently when its promises were followed, so the story has only messages and timers',
};

export interface WhyNames {
  readonly scenario: string;
  readonly seed: number;
}

/** The explanation as lines. */
export function whyLines(explanation: Explanation, names: WhyNames): string[] {
  const head = headLines(explanation, names);
  const { moments } = explanation.story;
  const shown = fittingMoments(explanation, head);
  // These two have bounded sizes of their own, so they take no room from the story. They stand above the legend.
  const table = explanation.contents === undefined ? [] : ['', ...contentsLines(explanation.contents), ''];
  const attack = explanation.merges === undefined ? [] : ['', ...mergeLines(explanation.merges), ''];
  const inserted = [...attack, ...table.slice(attack.length === 0 ? 0 : 1)];
  const lines = [...head.toSpliced(-1, 0, ...inserted), ...moments.flatMap((moment) => shown.get(moment) ?? [])];
  const hidden = moments.length - shown.size;
  return hidden === 0 ? lines : [...lines, `  … and ${hidden} more, in --json`];
}

/** What the attackers have sent, and what the merges made of it. Each paragraph begins a line. */
export function mergeLines(merges: RunMerges): string[] {
  return describeMerges(merges).flatMap((paragraph) => wrapped(paragraph, '  ', 8));
}

/** How many moments of the story `whyLines` shows. The names always take one line. */
export function shownMoments(explanation: Explanation): number {
  return fittingMoments(explanation, headLines(explanation, { scenario: '', seed: 0 })).size;
}

function headLines(explanation: Explanation, { scenario, seed }: WhyNames): string[] {
  const { finding, ancestors, standstill, forgotten, needs, story, followedFrom } = explanation;
  const since = followedFrom === 0 ? '' : ` from ${toSecondsText(followedFrom)} s on`;
  const follows = story.disputed.length === 0 ? '' : `; the story${since} follows ${story.disputed.join(', ')}`;
  const title = [
    `WHY  ${finding.class} of ${scenario}, seed ${seed}, at ${toSecondsText(finding.at)} s`,
    ...(finding.property === '' ? [] : [`expectation: ${finding.property}`]),
  ];
  if (story.isNarrated === true) return [...title.map(shortenLine), ...narratedHeadLines(explanation)];

  // Later lines list the waiting nodes, which are shown below, or the last output of a process.
  const firstLine = `  ${finding.message.split('\n')[0]!}`;
  const firstLines = story.programs === undefined ? [firstLine] : breakLine(firstLine, '    ');
  // The message of a broken law ends with its waiver.
  const isWhole = finding.timeline !== undefined || explanation.contents !== undefined;
  const head = [
    ...title,
    ...(isWhole ? wrapped(finding.message.replaceAll('\n', ' '), '  ', 3) : firstLines),
    ...timelineLines(finding.timeline),
    ...(standstill === null ? [] : standstillLines(standstill)),
    ...needLines(needs).flatMap((line) => wrapped(line, '  ', 10)),
    ...wrapped(`${counted(ancestors, 'step')} happened before it${follows}`, '  ', 2),
    ...(story.programs === undefined ? [] : wrapped(programLimits[story.programs], '  ', 2)),
    ...(forgotten === 0 ? [] : [`the first ${forgotten} steps of the run were dropped to limit memory`]),
  ].map(shortenLine);
  const callLegend = explanation.calls === undefined ? '' : ' > a call,';
  const legend = `  time (s)  step, node, input → effects  (* a fact, ! a fault,${callLegend} - never came)`;
  return [...head, legend];
}

/**
 * The later lines of such a system's finding are a traceback, or say what a stalled app waits for. They keep their
 * length, since they name files and remedies.
 */
function narratedHeadLines({ finding, needs }: Explanation): string[] {
  const [first = '', ...later] = finding.message.split('\n');
  const laterLines =
    finding.class === 'stalled'
      ? later.map(printable)
      : later.slice(-tracebackLinesMax).map((line) => abridged(printable(line), 2 * reportColumnsMax));
  return [
    ...wrapped(first, '  ', 6),
    ...laterLines,
    ...needLines(needs).flatMap((line) => wrapped(line, '  ', 10)),
    '  time (s)  step, node, what it did  (* a fact, ! a fault)',
  ];
}

function needLines({ faults, areEnough, cut }: Needs): string[] {
  if (faults.length === 0) return [];
  const idsOf = (some: readonly FaultNeed[]): string => some.map(({ id }) => id).join(', ');
  const { needed = [], replaceable = [], spare = [], untested = [] } = Object.groupBy(faults, ({ need }) => need);
  const otherwise = needed.filter(({ without }) => without === 'fails otherwise');
  const shaping = needed.filter(({ without }) => without === 'fails by other steps');
  const causes = needed.filter((fault) => !shaping.includes(fault));
  const all = counted(faults.length, 'fault');
  const lines: string[] = [];
  if (causes.length > 0) lines.push(`needs ${causes.length} of ${all}, by a run without each: ${idsOf(causes)}`);
  if (otherwise.length > 0) lines.push(`another failure takes its place without: ${idsOf(otherwise)}`);
  if (shaping.length > 0) lines.push(`the same expectation still fails, by other steps, without: ${idsOf(shaping)}`);
  if (replaceable.length > 0) {
    lines.push(`needs these faults, or others of the run in their place: ${idsOf(replaceable)}`);
  }
  if (spare.length > 0) {
    const which = spare.length <= 4 ? idsOf(spare) : counted(spare.length, 'fault');
    lines.push(areEnough ? `not needed: ${which}` : `not needed, if the rest stay: ${which}`);
  }
  if (untested.length > 0) lines.push(`${untested.length} of ${all} not tested: ${cut}`);
  if (needed.length + replaceable.length > usualMainFaultsMax) {
    lines.push('a fault may be needed only for its timing: `orrery shrink` gives a shorter story');
  }
  return lines;
}

/** The moments that fit between the head and the last line, each with its lines. */
function fittingMoments(
  { story: { moments, programs }, standstill }: Explanation,
  head: readonly string[],
): Map<Moment, string[]> {
  const widths = [
    longest(moments.map(({ event }) => String(event ?? ''))),
    longest(moments.map(({ node }) => node)),
  ] as const;
  const shown = new Map<Moment, string[]>();
  const faults = moments.filter(({ reason }) => reason === 'fault').length;
  const moreLines = linesPerFault * Math.max(0, faults - usualMainFaultsMax);
  const countAllowedLines = ({ reason }: Moment): number => {
    if (rankOf(reason) <= rankOf('value')) return twoScreens + moreLines;
    if (rankOf(reason) <= rankOf('other fault')) return standstill === null || faults > 1 ? twoScreens : reportLinesMax;
    return reason === 'related' && faults > 1 ? 1.5 * reportLinesMax : 0.75 * reportLinesMax;
  };
  let used = head.length + 1;
  for (const moment of moments.toSorted((a, b) => rankOf(a.reason) - rankOf(b.reason) || b.at - a.at)) {
    const lines = momentLines(moment, ...widths, programs !== undefined);
    used += lines.length;
    if (used > countAllowedLines(moment)) break;
    shown.set(moment, lines);
  }
  return shown;
}

const longest = (texts: readonly string[]): number => texts.reduce((length, text) => Math.max(length, text.length), 0);

/** A moment on a few lines. Effects for which there is no room are left out. */
function momentLines(
  { at, event, mark, node, words, effects, reason }: Moment,
  width: number,
  nodeWidth: number,
  hasPrograms: boolean,
): string[] {
  const margin = `${(at / microsPerSecond).toFixed(6).padStart(11)} ${String(event ?? '').padStart(width)} ${mark} `;
  const indent = ' '.repeat(margin.length + 2);
  const mainLinesMax = hasPrograms && event !== null ? programEffectLinesMax : 2;
  const linesMax = rankOf(reason) <= rankOf('value') ? mainLinesMax : 1;
  const first = `${margin}${node.padEnd(nodeWidth)} ${words}`;
  const whole = effects.length === 0 ? first : `${first} → ${effects.join('; ')}`;
  if (whole.length <= reportColumnsMax) return [shortenLine(whole)];
  const lines = effects.slice(0, 1).map((effect) => `${indent}→ ${effect}`);
  let isCut = false;
  for (const effect of effects.slice(1)) {
    const longer = `${lines.at(-1)!}; ${effect}`;
    if (longer.length <= reportColumnsMax - 2) lines.splice(-1, 1, longer);
    else if (lines.length < linesMax) lines.push(`${indent}  ${effect}`);
    else isCut = true;
  }
  if (isCut && lines.at(-1)!.length <= reportColumnsMax - 2 && !lines.at(-1)!.endsWith('…')) {
    lines.push(`${lines.pop()!} …`);
  }
  return [first, ...lines]
    .flatMap((line) => breakLine(line, `${indent}    `, { isKeptWhole: hasPrograms }))
    .map(shortenLine);
}

/** Breaks a line that is too long into two, between phrases if possible. With `isKeptWhole`, it may take more lines. */
function breakLine(line: string, indent: string, { isKeptWhole = false } = {}): string[] {
  if (line.length <= reportColumnsMax) return [line];
  const phrase = Math.max(
    ...[
      ' (was ',
      ' (took ',
      ' (delayed ',
      ' (duplicated ',
      ' from ',
      ' to ',
      ' until ',
      ...(isKeptWhole ? [' at ', ' ['] : []),
    ].map((start) => line.lastIndexOf(start, reportColumnsMax)),
  );
  const end = phrase > 0.7 * reportColumnsMax ? phrase : line.lastIndexOf(' ', reportColumnsMax);
  if (!isKeptWhole) return end <= indent.length ? [line] : [line.slice(0, end), indent + line.slice(end + 1)];

  // JSON may have no space to part it at.
  const first = end > reportColumnsMax / 2 ? line.slice(0, end) : truncated(line, reportColumnsMax);
  return [first, ...breakLine(indent + line.slice(first.length).trimStart(), indent, { isKeptWhole: true })];
}

const waitingLinesMax = 12;

/** The last progress, and what each node waits for. */
export function standstillLines({ lastProgress, waiting }: Standstill): string[] {
  const progress =
    lastProgress === null
      ? 'no node made any observation'
      : `last progress: ${toSecondsText(lastProgress.at)} s, ${lastProgress.node}: ${lastProgress.words}`;
  return [progress, ...waiting.flatMap(waitingLines).slice(0, waitingLinesMax)];
}

function lastInputWords({ lastGiven, isProgram }: Waiting): string {
  if (lastGiven === null) return 'received no input';
  const moment = `at ${toSecondsText(lastGiven.at)} s`;
  return isProgram === true
    ? `last ran ${moment}, when ${lastGiven.words}`
    : `last received ${lastGiven.words} ${moment}`;
}

function waitingLines(waiting: Waiting): string[] {
  const { node, life, timers, keptBack } = waiting;
  const state = life === 'up' ? '' : life === 'down' ? ' is down; it' : ` has ${life}; it`;
  const waits = life === 'up' && timers.length > 0 ? [`  waits for its ${timers.slice(0, 2).join(' and its ')}`] : [];
  const lost = keptBack
    .slice(0, 2)
    .map(({ from, to, kind, fate, count }) => `  ${counted(count, 'frame')} ${kind} from ${from} to ${to}: ${fate}`);
  return [`${node}${state} ${lastInputWords(waiting)}`, ...waits, ...lost];
}

function shortenLine(text: string): string {
  const flat = printable(text);
  return abridged(flat, reportColumnsMax);
}
