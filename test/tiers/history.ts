/**
 * What earlier runs of the tests left on this machine: the last green run of CI, and the attempts at `--all`.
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
import type { History } from './long-files.ts';
import type { Results } from './results.ts';

const folder = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'orrery-tests');
const lastGreenFile = join(folder, 'last-green');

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

/** ORRERY_TEST_BASE and ORRERY_TEST_TURN come first. A new machine starts at the turn of the number of commits. */
export function readHistory(): History & { readonly base: string } {
  const [lastCommit, nextTurn] = existsSync(lastGreenFile) ? readFileSync(lastGreenFile, 'utf8').split(' ') : [];
  const base = findBase([process.env['ORRERY_TEST_BASE'], lastCommit]);
  const turn = process.env['ORRERY_TEST_TURN'] || nextTurn || askGit('rev-list', '--count', 'HEAD')[0] || '0';
  if (!/^\d{1,15}$/u.test(turn)) throw new Error(`ORRERY_TEST_TURN must be a whole number, not "${turn}".`);
  return { base, changed: listChangesSince(base), turn: Number(turn) };
}

/** Only a green run moves the turn on, so that a failing file runs until it is mended. */
export function saveGreenRun(nextTurn: number): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(lastGreenFile, `${askGit('rev-parse', 'HEAD')[0] ?? ''} ${nextTurn}`);
}

/** The attempts at `--all` with the same commit, uncommitted changes, seed and Node. */
export interface Attempts {
  readonly folder: string;
  readonly earlier: readonly (readonly Results[])[];
  /** Adds to the present attempt at once, because the run may be killed. */
  readonly save: (results: Results) => void;
}

/** Undefined outside of a repository, where nothing tells whether the code is the same. */
export function openAttempts(): Attempts | undefined {
  const [commit] = askGit('rev-parse', 'HEAD');
  if (commit === undefined) return undefined;
  const changes = listChangesSince(commit).map((path) => `${path} ${digestOf(join(root, path))}`);
  const digest = hash('sha256', [testSeed, process.version, ...changes].join('\n'));
  const own = join(folder, `${commit.slice(0, 12)}-${digest.slice(0, 12)}`);
  mkdirSync(own, { recursive: true });
  const file = join(own, `${Date.now()}-${process.pid}.jsonl`);
  return {
    folder: own,
    earlier: readdirSync(own).map((name) => readAttempt(join(own, name))),
    save: (results) => appendFileSync(file, `${JSON.stringify(results)}\n`),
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
