/** The problems of a hunt as a CI server shows them: each with a title, a text, and a line of the user's files. */
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { withTimerNames } from '../../kernel/node/timer-names.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import { codeOf } from '../../scenario/roles/role-files.ts';
import { nodeAt, type SourceNode } from '../../scenario/text/source.ts';
import { failureTitle, type ScenarioDigest, type ScenarioSource } from './digest.ts';

const messageLengthMax = 2_000;

export interface CiProblem extends Place {
  readonly verdict: string;
  /** Distinct within its scenario, and the same in every hunt that meets the problem. */
  readonly name: string;
  readonly title: string;
  readonly message: string;
  /** Further lines, such as commands. */
  readonly details: readonly string[];
}

interface Place {
  /** Relative to the repository, with `/` as separator. */
  readonly file: string;
  readonly line: number;
}

interface CodeFile {
  readonly file: string;
  readonly text: string;
}

/** Failures lie at the line that threw or that defines the property, if the user wrote it; the rest in the scenario. */
export function ciProblems(digest: ScenarioDigest, repository: string): CiProblem[] {
  const { source, verdict, failures, aborted = [], unmet, headline, next } = digest;
  const inScenario = (name: string): Place => ({ file: pathIn(repository, source.file), line: lineOf(source, name) });
  if (verdict === 'vacuous') {
    return (unmet.length === 0 ? ['a run'] : unmet).map((name) => ({
      verdict,
      name: `vacuous: ${name}`,
      title: `vacuous: ${name}`,
      message: `never happened: ${name}`,
      details: [headline, next],
      ...inScenario(name),
    }));
  }
  const code = failures.length === 0 ? [] : ownCode(source, repository);
  const aborts = aborted.map(({ origin, message, commands }, index) => ({
    verdict: 'aborted',
    name: `aborted ${index + 1}`,
    title: 'aborted',
    message,
    details: [origin, ...commands],
    ...inScenario(''),
  }));
  const found = failures.map((failure) => ({
    verdict: failure.verdict,
    name: withTimerNames(failure.shape),
    title: failureTitle(failure),
    message: abridged(withTimerNames(failure.message), messageLengthMax),
    details: [failure.origin, ...failure.commands],
    ...(placeNamedIn(failure.message, code) ?? definitionOf(failure.property, code) ?? inScenario(failure.property)),
  }));
  return [...found, ...aborts];
}

const pathIn = (repository: string, path: string): string => relative(repository, resolve(path)).replaceAll(sep, '/');

function ownCode({ roleFiles }: ScenarioSource, repository: string): CodeFile[] {
  try {
    return [...new Set(roleFiles)]
      .flatMap((path) => Array.from(codeOf(path), ({ file, text }) => ({ file: pathIn(repository, file), text })))
      .filter(({ file }) => !file.startsWith('../') && !isAbsolute(file));
  } catch {
    // A role file that was removed during the hunt has no line to point at.
    return [];
  }
}

/** The message of a crash names a place such as `roles.ts:12`. */
function placeNamedIn(message: string, code: readonly CodeFile[]): Place | undefined {
  for (const word of message.split(/[\s()]/u)) {
    const [, path, line] = /^(.+\.[cm]?[jt]s):(\d+)/u.exec(word) ?? [];
    const named = code.find(({ file }) => `/${file}`.endsWith(`/${path}`) || path?.endsWith(`/${file}`));
    if (named !== undefined) return { file: named.file, line: Number(line) };
  }
  return undefined;
}

const definitionPattern = /\b(?:(?:always|eventually|sometimes)\(|name:)\s*(['"`])(.*?)\1/gu;

function definitionOf(property: string, code: readonly CodeFile[]): Place | undefined {
  if (property === '') return undefined;
  for (const { file, text } of code) {
    const match = [...text.matchAll(definitionPattern)].find((candidate) => candidate[2] === property);
    if (match !== undefined) return { file, line: text.slice(0, match.index).split('\n').length };
  }
  return undefined;
}

/** The line of the expectation or fault of that name, or else the scenario's first line. */
function lineOf({ root }: ScenarioSource, name: string): number {
  const stated = valuesUnder(nodeAt(root, ['expect'])).flatMap(valuesUnder);
  const ids = valuesUnder(nodeAt(root, ['faults'])).flatMap((fault) => nodeAt(fault, ['id']) ?? []);
  const named = [...stated, ...ids].find(
    (node) => node.kind === 'scalar' && [node.value, `fault ${node.value} hits something`].includes(name),
  );
  return named?.at.line ?? root.at.line ?? 1;
}

function valuesUnder(parent: SourceNode | undefined): readonly SourceNode[] {
  if (parent?.kind === 'map') return Array.from(parent.entries.values(), ({ node }) => node);
  return parent?.kind === 'list' ? parent.items : [];
}
