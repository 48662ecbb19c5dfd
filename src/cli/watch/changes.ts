/** Compares two runs of `--watch`: verdict, findings, trace and measures. */
import { findingTitle } from '../../judge/verdict.ts';
import type { RunResult } from '../../run/result.ts';
import { isLiveWorld } from '../../scenario/resolved.ts';
import { verdictStyle, type StyledLine } from '../styled-lines.ts';

export type ComparedRun = Pick<RunResult, 'verdict' | 'measures'>;

export function changeLines(before: ComparedRun, after: ComparedRun): StyledLine[] {
  const was = before.verdict;
  const is = after.verdict;
  const wasFound = was.findings.map(findingTitle);
  const isFound = is.findings.map(findingTitle);
  const old = figuresOf(before);
  const now = figuresOf(after);
  const changed = [...new Set([...old.keys(), ...now.keys()])].filter(
    (name) => !Object.is(old.get(name), now.get(name)),
  );
  const hash = was.trace === is.trace ? 'unchanged' : `${was.trace.slice(0, 12)} → ${is.trace.slice(0, 12)}`;
  return [
    { text: 'Compared with the previous run:' },
    was.verdict === is.verdict
      ? { text: `  verdict: still ${is.verdict}` }
      : { text: `  verdict: ${was.verdict} → ${is.verdict}`, style: verdictStyle(is.verdict) },
    ...[
      ...isFound.filter((title) => !wasFound.includes(title)).map((title) => `new ${title}`),
      ...wasFound.filter((title) => !isFound.includes(title)).map((title) => `no longer ${title}`),
      `${isLiveWorld(is.world) ? 'journal' : 'trace'}: ${hash}`,
      ...(changed.length === 0
        ? ['measures: unchanged']
        : changed.map((name) => `${name}: ${changeText(old.get(name), now.get(name))}`)),
    ].map((text) => ({ text: `  ${text}` })),
  ];
}

function figuresOf({
  verdict: { events, messages, virtualSeconds, rounds },
  measures,
}: ComparedRun): Map<string, number> {
  return new Map(
    Object.entries({ events, messages, seconds: virtualSeconds, ...(rounds === null ? {} : { rounds }), ...measures }),
  );
}

function changeText(before: number | undefined, after: number | undefined): string {
  const text = (value: number | undefined): string =>
    value === undefined ? 'none' : String(Number.isInteger(value) ? value : Number(value.toPrecision(4)));
  const difference =
    before === undefined || after === undefined ? '' : ` (${after > before ? '+' : ''}${text(after - before)})`;
  return `${text(before)} → ${text(after)}${difference}`;
}
