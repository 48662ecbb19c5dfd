/** The digest of a hunt on a terminal. */
import { messageLine, withTimerNames } from '../../kernel/node/timer-names.ts';
import { abridged, printable, printableJson } from '../../kernel/text/plain-words.ts';
import { failureTitle, type DigestAbort, type DigestFact, type DigestFailure, type ScenarioDigest } from './digest.ts';

/** The page has all failures, and all parts of each line. */
export const shownFailuresMax = 3;
const factLengthMax = 180;
const listLinesMax = 8;
const shownPartsMin = 4;
/** A message may end with its remedy, such as the waiver of a law. */
const messageLengthMax = 400;

/** The lines before the hunt's last one. */
export function digestLines(digests: readonly ScenarioDigest[]): string[] {
  return digests.flatMap(scenarioLines).map(inertLine);
}

function scenarioLines(digest: ScenarioDigest): string[] {
  const { name, headline, failures, aborted = [], facts, next, lacksFaults, page } = digest;
  const hidden = failures.length - shownFailuresMax;
  const lines = [`${name}: ${headline}`, ...failures.slice(0, shownFailuresMax).flatMap(digestFailureLines)];
  if (hidden > 0) lines.push(`  … and ${hidden} more`);
  lines.push(...aborted.flatMap(abortLines));
  if (failures.length + aborted.length === 0) {
    const told = facts.flatMap(factLines);
    lines.push(...told.toSpliced(lacksFaults === true ? 0 : told.length, 0, labelledLine('next', next)));
  } else {
    const assumed = facts.filter(({ isAssumed }) => isAssumed);
    lines.push(...assumed.map(({ label, parts }) => labelledLine(label, parts.join('; '))));
    lines.push(...facts.filter(({ isShownBesideFailures }) => isShownBesideFailures).flatMap(factLines));
  }
  return [...lines, labelledLine('details', page ?? '--out DIR writes a page with them')];
}

const labelledLine = (label: string, text: string): string => `  ${label.padEnd(10)}  ${text}`;

function factLines({ label, parts, isList, isWhole }: DigestFact): string[] {
  if (isList !== true) return [labelledLine(label, factText(parts))];
  if (isWhole === true) return parts.map((part, index) => labelledLine(index === 0 ? label : '', part));
  const shown = parts.length <= listLinesMax ? [...parts] : parts.slice(0, listLinesMax - 1);
  if (shown.length < parts.length) shown.push(`… and ${parts.length - shown.length} more`);
  return shown.map((part, index) => labelledLine(index === 0 ? label : '', abridged(part, factLengthMax)));
}

/** In a line that is too long, no part crowds out the others. */
function factText(parts: readonly string[]): string {
  const whole = parts.join('; ');
  if (whole.length <= factLengthMax) return whole;
  const lengthMax = Math.floor(factLengthMax / Math.min(parts.length, shownPartsMin)) - 2;
  return abridged(parts.map((part) => abridged(part, lengthMax)).join('; '), factLengthMax);
}

/** The lines about aborted runs. Their message is whole, since it ends with the remedy. */
export function abortLines({ origin, message, commands }: DigestAbort): string[] {
  return [
    `  aborted, which is no find (${origin})`,
    ...[...message.split('\n'), ...commands].map((line) => `    ${line}`),
  ];
}

/** The lines about one failure. */
export function digestFailureLines(failure: DigestFailure): string[] {
  const { origin, message, commands, briefCommands = commands, controls = [] } = failure;
  const details = [abridged(messageLine(message), messageLengthMax), ...controls, ...briefCommands];
  return [`  ${withTimerNames(failureTitle(failure))} (${origin})`, ...details.map((line) => `    ${line}`)];
}

/**
 * A line that is no command to a terminal, nor to GitHub's runner, which obeys `::` at its start and `##[` anywhere.
 */
export function inertLine(line: string): string {
  return printable(line)
    .replace(/^(\s*)::/u, '$1: :')
    .replaceAll('##[', '## [');
}

/** The same for JSON, which keeps its value. */
export function inertJson(value: unknown): string {
  return printableJson(value).replaceAll('##[', String.raw`##\u005b`);
}
