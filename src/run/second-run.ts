/**
 * The second run of `--twice`: a fresh process, an empty cache, one compute thread, every input
 * stepped twice. A run that depends on anything besides its scenario and seed shows a difference.
 *
 * The process stays in this one's group, so that a terminal's Ctrl-C reaches both; a second run that
 * was interrupted has shown nothing, and is never taken for a difference.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { firstDifference, firstDifferingPath } from '../judge/first-difference.ts';
import type { Finding } from '../judge/verdict.ts';
import type { ValueMap } from '../kernel/codec.ts';
import { guardProcess, temporaryPlace } from '../platform/guard.ts';
import { sha256Node } from '../platform/sha256.ts';
import { programOf, repeatablePoolOf, trustVariable } from '../scenario/subprocesses/programs.ts';
import { findingOfDifference } from './difference.ts';
import { openRunFolder, type OpenRun } from './folder/open.ts';
import { runFiles } from './folder/place.ts';
import { parseVerdictFile, type VerdictFile } from './folder/verdict-file.ts';
import type { RunOptions } from './result.ts';

/** What it means when two runs with a repeatable program differ. */
const unrepeatableWords =
  'the project is not repeatable: look for a random generator that is not seeded, a process id, a thread, or a file ' +
  'that an earlier run wrote';

const launcher = fileURLToPath(new URL('../../bin/orrery.mjs', import.meta.url));

/**
 * Runs the scenario of a finished folder again elsewhere: undefined when both runs are the same, else
 * the finding `nondeterministic`, or `interrupted` when the second run was cut short.
 */
export async function findingOfSecondRun(
  folder: string,
  { signal, stepper = 'compiled', files }: Pick<RunOptions, 'signal' | 'stepper'> & Partial<Pick<RunOptions, 'files'>>,
): Promise<Finding | undefined> {
  if (signal.aborted) return interruptedFinding();
  const place = temporaryPlace('twice');
  try {
    const second = join(place.path, 'run');
    const scenario = join(folder, runFiles.scenario);
    const flags = [
      '--pure',
      '--wire',
      'bytes',
      '--stepper',
      stepper,
      '--threads',
      '1',
      '--json',
      '--quiet',
      '--no-report',
    ];
    const asksAgain = files !== undefined && repeatablePoolOf(files) !== undefined;
    const arguments_ = ['run', scenario, '--out', second, ...(asksAgain ? [] : ['--kept-answers']), ...flags];
    // Answers that are kept as checksums need the program, which may start again if this run was allowed to start it.
    // Without a program, the permission covers only the roles, which this run has executed already.
    const program = files && programOf(files);
    const isTrusted = files !== undefined && (program === undefined || typeof program.pool === 'object');
    const env = { ...process.env, ...(isTrusted && { [trustVariable]: '1' }) };
    const verdict = await verdictOfProcess(arguments_, env, signal);
    if (typeof verdict !== 'string' && verdict.verdict === 'aborted') {
      return finding('aborted', `in the second run, ${verdict.findings[0]!.message}`);
    }
    // A terminal's Ctrl-C may end the second process before this one has handled the signal.
    if (signal.aborted || (typeof verdict !== 'string' && verdict.partial === true)) return interruptedFinding();
    if (typeof verdict === 'string') return finding('nondeterministic', `the second run gave no verdict: ${verdict}`);
    const refused = verdict.findings.find((one) => one.class === 'invalid');
    if (refused !== undefined) {
      return finding('nondeterministic', `the second run could not begin or go on: ${refused.message}`);
    }
    const difference = differenceOfRuns(folder, second);
    return difference && asksAgain
      ? { ...difference, message: `${unrepeatableWords}\n${difference.message}` }
      : difference;
  } finally {
    place.remove();
  }
}

function finding(verdict: Finding['class'], message: string): Finding {
  return { class: verdict, property: '', at: 0, node: '', event: 0, message, facts: [] };
}

function interruptedFinding(): Finding {
  return finding('interrupted', 'the second run was interrupted before its end, so nothing was compared');
}

/**
 * The verdict that a process printed as JSON, or why there is none, as the end of a sentence. The
 * signal asks the process to end by itself, and its end is awaited, so that it leaves nothing behind.
 */
function verdictOfProcess(
  arguments_: readonly string[],
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<VerdictFile | string> {
  return new Promise((resolve) => {
    const child = spawn(process.execPath, [launcher, ...arguments_], { env, stdio: ['ignore', 'pipe', 'pipe'] });
    const release = guardProcess(child.pid);
    // SIGINT may have reached it from the terminal, and a second one would kill it; SIGTERM is still handled
    // gracefully.
    const stop = (): void => void child.kill('SIGTERM');
    signal.addEventListener('abort', stop, { once: true });
    let output = '';
    let words = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (words = (words + text).slice(-2_000)));
    child.on('error', (error) => resolve(String(error)));
    child.on('exit', release);
    child.on('close', (code) => {
      signal.removeEventListener('abort', stop);
      const parsed = parseVerdictFile(output.trim().split('\n').at(-1) ?? '');
      resolve('verdict' in parsed ? parsed.verdict : `it ended with code ${code}: ${words.trim()}`);
    });
  });
}

// Compares two run folders of one scenario: everything that must repeat, the most informative parts first.
//
// Traces come first, because their first difference names node and event; then the observations, which have a chain of
// their own; then the numbers of the verdicts, which follow from the two chains unless something outside of both
// affected them. Wall time and paths are not compared.

/** The first difference of two whole runs; undefined when there is none. Throws `FolderRefused`. */
export function differenceOfRuns(first: string, second: string): Finding | undefined {
  const left = openRunFolder(first, { sha256: sha256Node });
  try {
    const right = openRunFolder(second, { sha256: sha256Node });
    try {
      return (
        newCrash(left.verdict, right.verdict) ??
        differingChain(left, right) ??
        differingResult(left.verdict, right.verdict)
      );
    } finally {
      right.close();
    }
  } finally {
    left.close();
  }
}

function differs(message: string, from: Partial<Finding> = {}): Finding {
  return { class: 'nondeterministic', property: '', at: 0, node: '', event: 0, facts: [], ...from, message };
}

/** The second run steps each input twice, so it may crash on a defect that the first could not detect. */
function newCrash(first: VerdictFile, second: VerdictFile): Finding | undefined {
  const crash = second.findings.find((one) => one.class === 'crash');
  if (crash === undefined || first.verdict === 'crash') return undefined;
  const { at, node, event, message } = crash;
  return differs(`the second run crashed where the first did not: ${message}`, { at, node, event });
}

function differingChain(left: OpenRun, right: OpenRun): Finding | undefined {
  for (const chain of ['trace', 'observations'] as const) {
    const first = left[chain];
    const second = right[chain];
    if (first === null && second === null) continue;
    if (first === null || second === null) return differs('one of the two runs has no trace');
    const difference = firstDifference(first.reader, second.reader);
    if (difference !== undefined) return findingOfDifference(difference, ['first', 'second']);
  }
  return undefined;
}

/** The fields of a verdict that must be reproduced. */
function resultOf(verdict: VerdictFile): ValueMap {
  const { trace, modelHash, events, messages, virtualSeconds, rounds, accuracy, rejected, sometimes, faultHits } =
    verdict;
  return {
    verdict: verdict.verdict,
    trace,
    modelHash,
    events,
    messages,
    virtualSeconds,
    rounds,
    accuracy,
    rejected,
    sometimes,
    faultHits,
  };
}

function differingResult(first: VerdictFile, second: VerdictFile): Finding | undefined {
  const left = resultOf(first);
  const right = resultOf(second);
  const path = firstDifferingPath(left, right);
  if (path === undefined) return undefined;
  const key = path.split('.')[0]!;
  const text = (side: ValueMap): string => JSON.stringify(side[key] ?? null);
  return differs(
    `the results differ at ${path} although the traces do not; first run: ${text(left)}; second run: ${text(right)}`,
  );
}
