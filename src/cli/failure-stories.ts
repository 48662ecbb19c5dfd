/**
 * Adds the stories of failures to the pages of runs and hunts, by doing what `why` does within a limit of time.
 *
 * The page is written before, and stays as it is if there is no story. A user's files are protected as in a hunt.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { explain, type Explanation } from '../analysis/explain/explain.ts';
import { findSubject } from '../analysis/explain/subject.ts';
import { startBackends } from '../compute/backends.ts';
import { isOwnFailure } from '../judge/verdict.ts';
import { writeOwnFiles } from '../platform/own-files.ts';
import { stopIdlePrograms } from '../platform/subprocesses/program-pool.ts';
import { installNodeTripwires } from '../platform/tripwires.ts';
import { hidingUserLogs } from '../platform/user-logs.ts';
import { wasStuck } from '../platform/watchdog.ts';
import { pageKind } from '../report/file-kinds.ts';
import { huntPage, type ToldFailure } from '../report/hunt/page.ts';
import { condenseExplanation } from '../report/story/condense.ts';
import { describeNeeds } from '../report/story/need-words.ts';
import { readStory, writeStory } from '../report/story/story-file.ts';
import type { FailureStory } from '../report/story/story.ts';
import { runFiles } from '../run/folder/place.ts';
import type { RunOptions, RunResult } from '../run/result.ts';
import { TrialRunner } from '../run/trial.ts';
import { dataFoldersOf } from '../scenario/data/data-folders.ts';
import type { Registry } from '../scenario/registry.ts';
import { systemsOnDemand as systems } from '../scenario/systems-on-demand.ts';
import type { HuntReport } from './hunt-session.ts';

const usualLimitMs = 30_000;
/** A hunt with `--first` and without `--out` adds at most this part of its own time, but may take `floorMs`. */
const hurried = { part: 0.25, floorMs: 5_000 };
/** Runs without faults get this multiple of the time that the steps took, and at least `floorMs`. */
const rerunning = { factor: 4, floorMs: 5_000 };
const noticeAfterMs = 2_000;
const storiesPerScenarioMax = 5;

/** The time that the user has set, which replaces all other limits. */
function readLimitMs(): number | undefined {
  const text = process.env['ORRERY_STORY_SECONDS'] ?? '';
  if (/^\d{1,6}$/u.test(text)) return Number(text) * 1_000;
  if (text !== '') process.stderr.write('warning: ORRERY_STORY_SECONDS is ignored: give whole seconds, such as 60.\n');
  return undefined;
}

type FailedRun = HuntReport['failedRuns'][number][number];
type Limit = { readonly endMs: number; readonly isUsers: boolean; readonly signal: AbortSignal };

/** Undefined if the time is over, or if the run cannot be repeated; `why` then gives the reason. */
async function explainWithin(
  run: FailedRun,
  { endMs, isUsers, signal: outer }: Limit,
): Promise<Explanation | undefined> {
  const fromMs = performance.now();
  if (fromMs >= endMs || outer.aborted) return undefined;

  const late = new AbortController();
  const signal = AbortSignal.any([outer, late.signal]);
  const deadline = setTimeout(() => late.abort(), endMs - fromMs);
  const words = 'Finding the story of the failure for its page; Ctrl-C skips that.\n';
  const notice = setTimeout(() => process.stderr.isTTY && process.stderr.write(words), noticeAfterMs);
  const begin = (): AbortSignal => {
    clearTimeout(deadline); // The steps are known, and are told even if some faults stay untested.
    const nowMs = performance.now();
    const wantedMs = isUsers ? Infinity : Math.max(rerunning.floorMs, rerunning.factor * (nowMs - fromMs));
    return AbortSignal.timeout(Math.max(0, Math.ceil(Math.min(wantedMs, endMs - nowMs))));
  };
  try {
    const dataFolder = dataFoldersOf(process.env);
    const found = await findSubject({ ...run, systems, dataFolder, opening: { isHunt: true, signal } });
    if (found.kind !== 'found') return undefined;
    installNodeTripwires();
    await startBackends();
    const request = { ...found.subject, trials: new TrialRunner(), depth: 4, reruns: { begin }, signal };
    const answer = await hidingUserLogs(() => explain(request));
    return answer.kind === 'told' ? answer.explanation : undefined;
  } catch {
    return undefined; // Trouble in a repetition must not replace the result of the command.
  } finally {
    clearTimeout(deadline);
    clearTimeout(notice);
    await stopIdlePrograms();
  }
}

/** Adds the story of a failed run to its folder, its report and its result. */
export async function addRunStory(result: RunResult, registry: Registry, options: RunOptions): Promise<RunResult> {
  const { folder, verdict } = result;
  const usersMs = readLimitMs();
  // The steps take up to two repetitions.
  if (folder === null || 2_000 * verdict.wallSeconds >= (usersMs ?? usualLimitMs)) return result;

  const endMs = performance.now() + (usersMs ?? usualLimitMs);
  const limit = { endMs, isUsers: usersMs !== undefined, signal: options.signal };
  const explanation = await explainWithin({ path: folder, overrides: [] }, limit);
  if (explanation?.trace !== verdict.trace) return result;

  await storeRunStory(folder, explanation, registry).catch((error: Error) => options.onReportFailed?.(error.message));
  return { ...result, needLines: describeNeeds(condenseExplanation(explanation)).map((line) => line.join(': ')) };
}

const countUntested = ({ faults, areEnough }: FailureStory): number =>
  faults.filter(({ need }) => need === 'untested').length + Number(!areEnough);

/** Stores a story unless the folder has one that knows as much, and renews the report. Throws `FolderRefused`. */
export async function storeRunStory(folder: string, explanation: Explanation, registry: Registry): Promise<void> {
  if (!isOwnFailure(explanation.verdict)) return;
  const [story, earlier] = [condenseExplanation(explanation), readStory(folder, explanation)];
  if (earlier !== undefined && countUntested(earlier) <= countUntested(story)) return;

  writeStory(folder, explanation.trace, story);
  if (!existsSync(join(folder, runFiles.report))) return;
  await (await import('../report/report-files.ts')).renewRunReport(folder, registry);
}

/** Writes the pages of a hunt again, with the stories of each scenario's first failures. Throws `FolderRefused`. */
export async function addHuntStories(
  { digests, failedRuns }: HuntReport,
  isHurried: boolean,
  signal: AbortSignal,
): Promise<void> {
  const [usersMs, spentMs] = [readLimitMs(), performance.now()];
  const ownMs = Math.min(usualLimitMs, isHurried ? Math.max(hurried.floorMs, hurried.part * spentMs) : Infinity);
  const limit = { endMs: spentMs + (usersMs ?? ownMs), isUsers: usersMs !== undefined, signal };

  const withStories = digests.map((digest) => ({ ...digest, failures: [...digest.failures] as ToldFailure[] }));
  for (const [scenario, { failures }] of withStories.entries()) {
    for (const [place, run] of failedRuns[scenario]!.slice(0, storiesPerScenarioMax).entries()) {
      const failure = failures[place]!;
      // Neither the limit nor Ctrl-C could end a step that is stuck.
      if (!isOwnFailure(failure.verdict) || wasStuck({ findings: [failure] })) continue;
      const found = await explainWithin(run, limit);
      if (found?.verdict !== failure.verdict || found.finding.property !== failure.property) continue;
      failures[place] = { ...failure, story: condenseExplanation(found) };
    }
  }
  for (const [path, ofPage] of Map.groupBy(withStories, ({ page }) => page)) {
    if (path !== undefined) writeOwnFiles({ path, kind: pageKind, content: huntPage(ofPage) });
  }
}
