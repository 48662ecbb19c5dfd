/** A hunt as JUnit XML: a suite for each scenario, with a case for each problem, or else one for the whole hunt. */
import { printableLines } from '../../kernel/text/plain-words.ts';
import type { CiProblem } from './ci-problems.ts';

export interface JunitSuite {
  readonly name: string;
  readonly wallSeconds: number;
  readonly problems: readonly CiProblem[];
  /** Why a hunt without problems has not passed either. */
  readonly skipped: string | undefined;
  readonly output: readonly string[];
}

type Attributes = Readonly<Record<string, string | number>>;

/** These say that the hunt did not work, and nothing about the protocol. */
const isError = ({ verdict }: CiProblem): boolean => ['lost', 'invalid', 'aborted'].includes(verdict);

export function junitText(suites: readonly JunitSuite[]): string {
  const root = element('testsuites', { name: 'orrery hunt', ...countsOf(suites) }, suites.flatMap(suiteLines));
  return ['<?xml version="1.0" encoding="UTF-8"?>', ...root, ''].join('\n');
}

function countsOf(suites: readonly JunitSuite[]): Attributes {
  const problems = suites.flatMap((suite) => suite.problems);
  const errors = problems.filter(isError).length;
  return {
    tests: problems.length + suites.filter((suite) => suite.problems.length === 0).length,
    failures: problems.length - errors,
    errors,
    time: suites.reduce((sum, { wallSeconds }) => sum + wallSeconds, 0).toFixed(3),
  };
}

function suiteLines(suite: JunitSuite): string[] {
  const { name: classname, wallSeconds, problems, skipped, output } = suite;
  const time = (wallSeconds / Math.max(1, problems.length)).toFixed(3);
  const cases = problems.flatMap((problem) => {
    const { name, verdict: type, message, details, file, line } = problem;
    const text = [message, `${file}:${line}`, ...details];
    const result = textElement(isError(problem) ? 'error' : 'failure', { type, message }, text);
    return element('testcase', { name, classname, time }, [result]);
  });
  const skip = skipped === undefined ? [] : [textElement('skipped', { message: skipped }, [])];
  if (problems.length === 0) cases.push(...element('testcase', { name: 'hunt', classname, time }, skip));
  const attributes = { name: classname, ...countsOf([suite]), skipped: skip.length };
  return element('testsuite', attributes, [...cases, textElement('system-out', {}, output)]);
}

function element(tag: string, attributes: Attributes, children: readonly string[]): string[] {
  return [startTag(tag, attributes), ...children.map((child) => `  ${child}`), `</${tag}>`];
}

function textElement(tag: string, attributes: Attributes, lines: readonly string[]): string {
  return `${startTag(tag, attributes)}${lines.map(escapeXml).join('\n')}</${tag}>`;
}

function startTag(tag: string, attributes: Attributes): string {
  const pairs = Object.entries(attributes).map(([key, value]) => ` ${key}="${escapeXml(String(value))}"`);
  return `<${tag}${pairs.join('')}>`;
}

/** XML 1.0 cannot hold control characters, U+FFFE or U+FFFF, not even as references. */
function escapeXml(text: string): string {
  return printableLines(text)
    .replaceAll(/[\uFFFE\uFFFF]/gu, '\uFFFD')
    .replaceAll(/[&<>"\n\t]/gu, (character) => `&#${character.charCodeAt(0)};`);
}
