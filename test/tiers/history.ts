/**
 * What earlier runs of the tests left on this machine: the last run of CI, and the attempts at `--all`.
 *
 * It is kept in the user's cache, because CI starts each run in a fresh clone.
 */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { testSeed } from '../support/seed.ts';
import { root } from './files.ts';
import type { Results } from './results.ts';
import type { History, Choice } from './rotation.ts';

const folder = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'orrery-tests');
const nextRunFile = join(folder, 'next-run.json');

/** The lines that git prints; none if it fails, as it does outside of a repository. */
function askGit(...words: string[]): string[] {
  const { status, stdout } = spawnSync('git', ['-c', 'core.quotePath=false', ...words], {
    cwd: root,
    encoding: 'utf8',
  });
  return status === 0 ? stdout.split('\n').filter(Boolean) : [];
}

/** Uncommitted changes and new files count too. */
function listChangesSince(commit: string): string[] {
  return [
    ...askGit('diff', '--name-only', '--no-renames', commit),
    ...askGit('ls-files', '--others', '--exclude-standard'),
  ];
}

/** The commit with which HEAD is compared: the first candidate that this clone has, or else that of a day earlier. */
function findBase(candidates: readonly (string | undefined)[]): string {
  const known = candidates.flatMap((commit) =>
    commit ? askGit('merge-base', '--end-of-options', commit, 'HEAD') : [],
  );
  const dayBeforeSeconds = Number(askGit('log', '-1', '--format=%ct')[0]) - 86_400;
  return known[0] ?? askGit('rev-list', '-1', `--before=${dayBeforeSeconds}`, 'HEAD')[0] ?? 'HEAD';
}

/** A history, with the commit from which its changes count. */
export type DatedHistory = History & { readonly base: string };
type NextRun = Omit<DatedHistory, 'changed'>;

/** ORRERY_TEST_BASE and ORRERY_TEST_TURN come first. A new machine starts at the turn of the number of commits. */
export function readHistory(): DatedHistory {
  const saved: Partial<NextRun> = existsSync(nextRunFile) ? JSON.parse(readFileSync(nextRunFile, 'utf8')) : {};
  const base = findBase([process.env['ORRERY_TEST_BASE'], saved.base]);
  const turn = process.env['ORRERY_TEST_TURN'] || String(saved.turn ?? askGit('rev-list', '--count', 'HEAD')[0] ?? 0);
  if (!/^\d{1,15}$/u.test(turn)) throw new Error(`ORRERY_TEST_TURN must be a whole number, not "${turn}".`);
  return { ...saved, base, changed: listChangesSince(base), turn: Number(turn) };
}

/** Saves where the next run of CI begins. Only a green run moves the base and the turn on. */
export function saveHistory(before: DatedHistory, { nextTurn, leftOut }: Choice, results: readonly Results[]): void {
  const failed = results.filter(({ failures }) => failures.length > 0).map(({ subject }) => subject);
  const { base, turn } = failed.length > 0 ? before : { base: askGit('rev-parse', 'HEAD')[0] ?? '', turn: nextTurn };
  mkdirSync(folder, { recursive: true });
  writeFileSync(nextRunFile, JSON.stringify({ base, turn, failed, leftOut } satisfies NextRun));
}

/** The attempts at `--all` with the same commit, uncommitted changes, seed and Node. */
export interface Attempts {
  readonly folder: string;
  readonly earlier: readonly (readonly Results[])[];
  /** Adds to the present attempt at once, because the run may be killed. */
  readonly save: (results: Results) => void;
}

/** Names all that is under test. Undefined outside of a repository, where changes cannot be told. */
function identifyCode(): string | undefined {
  const [commit] = askGit('rev-parse', 'HEAD');
  if (commit === undefined) return undefined;
  const changes = listChangesSince(commit).map((path) => `${path} ${digestOf(join(root, path))}`);
  const { ORRERY_TEST_TARBALL: tarball, ORRERY_TEST_PLATFORM: platform } = process.env;
  const digest = hash('sha256', [testSeed, process.version, tarball, platform, ...changes].join('\n'));
  return `${commit.slice(0, 12)}-${digest.slice(0, 12)}`;
}

export function openAttempts(): Attempts | undefined {
  const code = identifyCode();
  if (code === undefined) return undefined;
  const own = join(folder, code);
  mkdirSync(own, { recursive: true });
  const file = join(own, `${Date.now()}-${process.pid}.jsonl`);
  return {
    folder: own,
    earlier: readdirSync(own).map((name) => readAttempt(join(own, name))),
    save(results) {
      // After an edit during the run, a pass says nothing about the code from before.
      if (results.failures.length > 0 || identifyCode() === code) appendFileSync(file, `${JSON.stringify(results)}\n`);
    },
  };
}

function digestOf(path: string): string {
  return statSync(path, { throwIfNoEntry: false })?.isFile() ? hash('sha256', readFileSync(path)) : 'no file';
}

/** The last line is empty, or was cut short by a kill. */
function readAttempt(file: string): Results[] {
  const lines = readFileSync(file, 'utf8').split('\n');
  return lines.slice(0, -1).map((line) => JSON.parse(line));
}
