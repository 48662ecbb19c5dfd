/** What a hunt of either kind tells a CI server: the file of `--junit`, and annotations on GitHub. */
import { maskKnown } from '../platform/masking.ts';
import { refuseForeignFile, writeOwnFiles } from '../platform/own-files.ts';
import { junitKind } from '../report/file-kinds.ts';
import { annotationLine } from '../report/hunt/annotations.ts';
import { ciProblems } from '../report/hunt/ci-problems.ts';
import { digestLines } from '../report/hunt/digest-text.ts';
import type { ScenarioDigest } from '../report/hunt/digest.ts';
import { junitText, type JunitSuite } from '../report/hunt/junit.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** GitHub shows no more errors of one step. */
const annotationsMax = 10;

/** Throws `FolderRefused` before a hunt if its JUnit file would replace a foreign one. */
export function refuseJunit(path: string | undefined): void {
  if (path !== undefined) refuseForeignFile(path, junitKind);
}

/** Annotations go to standard error, which GitHub reads too. Throws `FolderRefused`. */
export function reportToCi(
  digests: readonly ScenarioDigest[],
  junitPath: string | undefined,
  { environment, words }: Pick<Terminal, 'environment' | 'words'>,
): void {
  const isOnGitHub = environment['GITHUB_ACTIONS'] === 'true';
  if (!isOnGitHub && junitPath === undefined) return;
  const suites = digests.map((digest) => ({
    name: digest.name,
    wallSeconds: digest.wallSeconds,
    problems: ciProblems(digest, environment['GITHUB_WORKSPACE'] ?? '.'),
    skipped: digest.verdict === 'unfinished' ? digest.headline : undefined,
    output: digestLines([digest]),
  }));
  if (isOnGitHub) {
    // Every scenario gets its first annotation before any gets a second.
    const ranked = suites.flatMap(({ name, problems }) => problems.map((problem, rank) => ({ name, problem, rank })));
    ranked.sort((a, b) => a.rank - b.rank);
    for (const { name, problem } of ranked.slice(0, annotationsMax)) words(annotationLine(name, problem));
  }
  writeJunit(junitPath, suites);
}

/** Keeps a CI server from showing the JUnit file of an earlier hunt for one that was refused or broke off. */
export function reportInvalidToCi(files: readonly string[], junitPath: string | undefined): void {
  const message = 'the hunt has no result; its log says what is wrong';
  const problem = { verdict: 'invalid', name: 'hunt', title: 'invalid', message, details: [], line: 1 };
  const suites = files.map((file) => ({
    name: file,
    wallSeconds: 0,
    problems: [{ ...problem, file }],
    skipped: undefined,
    output: [],
  }));
  writeJunit(junitPath, suites);
}

function writeJunit(path: string | undefined, suites: readonly JunitSuite[]): void {
  if (path !== undefined) writeOwnFiles({ path, kind: junitKind, content: maskKnown(junitText(suites)) });
}
