/**
 * Formats a failure for one screen: at most 40 lines of at most 100 columns.
 *
 * The order is: the verdict, the violated property with its facts, the active faults, the causal chain of the
 * event, and the commands that reproduce it. It is a pure function of data and prints only commands that its
 * caller passes in, because only those exist.
 */
import { withTimerNames } from '../kernel/node/timer-names.ts';
import type { Fact } from '../kernel/properties.ts';
import { abridged, counted, printable } from '../kernel/text/plain-words.ts';
import { toSecondsText, type Micros } from '../kernel/time.ts';
import { timelineLines } from '../kernel/verdicts/call-timeline.ts';
import type { Cause } from './causes.ts';
import { findingTitle, headingOf, type Finding, type VerdictClass } from './verdict.ts';

/** A fault that was active at the time of the failure, or before it. */
export interface ActiveFault {
  readonly id: string;
  /** The effect of the fault, in words. */
  readonly words: string;
  readonly hits: number;
}

export interface FailureReportInput {
  readonly verdict: VerdictClass;
  readonly scenario: string;
  readonly seed: number;
  readonly world: string;
  /** Most severe first; the first one is reported in full. */
  readonly findings: readonly Finding[];
  readonly faults: readonly ActiveFault[];
  /** Ancestors of the first finding's event, nearest first. */
  readonly ancestors: readonly Cause[];
  /** Hash of the trace, in hexadecimal; `-` where there is none. */
  readonly trace: string;
  readonly id: string;
  readonly events: number;
  /** The number of the last event. An event's number is its position in the trace, which also holds commands. */
  readonly lastEvent?: number | undefined;
  readonly virtualUs: Micros;
  /** Commands to paste, each with its purpose: `['replay', 'npx orrery replay …']`. */
  readonly commands: readonly (readonly [purpose: string, command: string])[];
  /** Whether the user's shell does not continue a line after a backslash, so that each command needs one line. */
  readonly keepsCommandsWhole?: boolean;
}

export const reportColumnsMax = 100;
export const reportLinesMax = 40;

const factsMax = 6;
const faultsMax = 5;
const ancestorsMax = 7;
const furtherFindingsMax = 3;
const lastLinesMax = 12;
const framesMax = 6;
const adviceLinesMax = 8;

/**
 * Matches Orrery's advice to the author of a program or a job. The remedy comes last, so such a line gets more room
 * than other output.
 */
const advicePattern =
  /^ *orrery: |Orrery does not simulate|^If (?:this module|a supervisor) |\bjob \S+ of round \d+ failed: /u;

/** Matches the lines of a stack trace. The report may omit them, because verdict.json has them. */
const stackFramePattern = /^\s*at /u;
/** Lines of a simulated program's stack trace, whose paths are relative to its project. */
const programFramePattern = /^ {4}at (?:.*\()?(?!node:|file:|[a-z]:|\/)[^\s()]+:\d+:\d+\)?$/iu;

/** The report as text, without a final line break. */
export function failureReport(input: FailureReportInput): string {
  const { verdict, scenario, seed, world, findings } = input;
  const [first, ...furtherFindings] = findings;
  const numbers = (input.lastEvent ?? 0) === 0 ? '' : ` (numbered up to ${input.lastEvent}, with gaps)`;
  const time = `${toSecondsText(input.virtualUs)} s${world === 'sim' ? ' of virtual time' : ''}`;
  const lines = [
    ...wrapped(`${headingOf(verdict, findings)}  ${scenario}, seed ${seed}, in the world "${world}"`, '  ', 2),
    ...(first === undefined || first.property === '' ? [] : wrapped(`expectation: ${first.property}`, '  ', 2)),
    ...(first === undefined ? [] : describeFinding(first)),
    ...formatList('also found', furtherFindings, furtherFindingsMax, findingTitle),
    ...listActiveFaults(input.faults),
    ...formatList('last steps, newest first', input.ancestors, ancestorsMax, ancestorText),
    `trace ${input.trace}`,
    `id ${input.id}, ${world === 'direct' ? counted(input.events, 'task') : `${input.events} events${numbers} in ${time}`}`,
  ];
  // The commands matter most, so the middle part is shortened to make room for them.
  const commands = input.commands.flatMap(([purpose, command]) => [
    `to ${purpose}:`,
    ...(input.keepsCommandsWhole === true ? [`  ${command}`] : commandLines(command)),
  ]);
  const room = Math.max(2, reportLinesMax - commands.length);
  const keptLines =
    lines.length <= room ? lines : [...withoutOpenHeading(lines.slice(0, room - 3)), '  …', ...lines.slice(-2)];
  return [...keptLines, ...commands].slice(0, reportLinesMax).join('\n');
}

/** Drops a final heading whose items have all been cut off. */
const withoutOpenHeading = (lines: readonly string[]): readonly string[] =>
  /^[a-z][a-z ]*:$/u.test(lines.at(-1) ?? '') ? lines.slice(0, -1) : lines;

/** The faults under their heading, each with its hits. */
export function listActiveFaults(faults: readonly ActiveFault[]): string[] {
  return formatList('faults', faults, faultsMax, ({ id, words, hits }) => `${id} (${counted(hits, 'hit')}): ${words}`);
}

/** The message of a finding with its place, and the facts or calls that show it. */
export function describeFinding(finding: Finding): string[] {
  const { message, at, node, event, timeline } = finding;
  // The lines after the first are the stack and the last output of a process.
  const [firstLine, ...laterLines] = message.split('\n');
  const who = node === '' ? '' : ` ${node},`;
  const messageLinesMax = finding.class === 'invalid' || advicePattern.test(firstLine!) ? adviceLinesMax : 3;
  return [
    ...wrapped(
      `${firstLine!} (${who.trimStart()} event ${event}, at ${toSecondsText(at)} s)`.replace('( ', '('),
      '  ',
      messageLinesMax,
    ),
    // The later lines of a stall are sentences on what the nodes wait for, and may end with a remedy too.
    ...selectShownLines(laterLines).flatMap((line) =>
      (finding.class === 'stalled' || advicePattern.test(line)) && line.length > reportColumnsMax
        ? wrapped(line, '  ', adviceLinesMax)
        : shortenLine(line),
    ),
    ...(timeline === undefined ? formatList('facts', finding.facts, factsMax, factText) : timelineLines(timeline)),
  ];
}

/** Selects the first frames of a program's stack, the last lines that are not frames, and Orrery's advice. */
function selectShownLines(lines: readonly string[]): string[] {
  const numbered = [...lines.entries()];
  const frames = numbered.filter(([, line]) => programFramePattern.test(line)).slice(0, framesMax);
  const outputLines = numbered.filter(([, line]) => !stackFramePattern.test(line)).slice(-lastLinesMax);
  const advice = numbered.filter(([, line]) => line.startsWith('orrery: '));
  return [...new Set([...frames, ...outputLines, ...advice])].sort(([a], [b]) => a - b).map(([, line]) => line);
}

function factText({ node, sequence, at, words }: Fact): string {
  return `${toSecondsText(at)} s  event ${sequence}  ${node === '' ? 'the world' : node}: ${words}`;
}

function ancestorText({ sequence, at, node, event, happening }: Cause): string {
  const words = happening === undefined ? `${node} was given ${event}` : `${node}: ${happening}`;
  return `${toSecondsText(at)} s  event ${sequence}  ${words}`;
}

/** A heading and its items, one line each, with a count of the omitted items. */
function formatList<Item>(title: string, items: readonly Item[], max: number, text: (item: Item) => string): string[] {
  if (items.length === 0) return [];
  const shown = items.slice(0, max).map((item) => shortenLine(`  ${text(item)}`));
  const omittedCount = items.length - shown.length;
  return [`${title}:`, ...shown, ...(omittedCount === 0 ? [] : [`  … and ${omittedCount} more`])];
}

function shortenLine(line: string): string {
  const flat = printable(withTimerNames(line));
  return abridged(flat, reportColumnsMax);
}

/** Breaks a text between words into at most `linesMax` lines, and indents all lines but the first. */
export function wrapped(text: string, indent: string, linesMax: number): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of printable(withTimerNames(text)).split(' ')) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (line !== '' && longer.length > reportColumnsMax) {
      lines.push(line);
      line = `${indent}${word}`;
    } else {
      line = longer;
    }
  }
  lines.push(line);
  const firstLines = lines.slice(0, linesMax);
  if (lines.length > linesMax) firstLines[linesMax - 1] = `${firstLines[linesMax - 1]!} …`;
  return firstLines.map(shortenLine);
}

/** A word of a shell command; spaces inside quotation marks belong to it. */
const shellWord = /(?:[^\s'"]|'[^']*'|"[^"]*")+/gu;

/** A command broken with backslashes between its words, so that it can be pasted as it stands. */
function commandLines(command: string): string[] {
  const lines: string[] = [];
  let line = ' ';
  for (const [word] of command.matchAll(shellWord)) {
    if (line.trim() !== '' && line.length + word.length + 3 > reportColumnsMax) {
      lines.push(`${line} \\`);
      line = '   ';
    }
    line = `${line} ${word}`;
  }
  return [...lines, line];
}
