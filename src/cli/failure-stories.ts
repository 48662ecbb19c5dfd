/**
 * Adds the stories of failures to the pages of runs and hunts, by doing what `why` does within a limit of time.
 *
 * A page is written before, and keeps its sketch if time runs out. A user's files are protected as in a hunt.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { explain, type Explanation } from '../analysis/explain/explain.ts';
import { findSubject, type Subject } from '../analysis/explain/subject.ts';
import { identifyFailure } from '../analysis/results/sketch.ts';
import { countUntested, type FailureStory } from '../analysis/results/story.ts';
import { startBackends } from '../compute/backends.ts';
import { isOwnFailure } from '../judge/verdict.ts';
import { stopIdlePrograms } from '../platform/subprocesses/program-pool.ts';
import { installNodeTripwires } from '../platform/tripwires.ts';
import { hidingUserLogs } from '../platform/user-logs.ts';
import { wasStuck } from '../platform/watchdog.ts';
import { huntFailure, locatePageOfFind } from '../report/hunt/latest-failure.ts';
import { completeHuntPage } from '../report/hunt/page-story.ts';
import { condenseExplanation } from '../report/story/condense.ts';
import { describeNeeds } from '../report/story/need-words.ts';
import { readStory, writeStory } from '../report/story/story-file.ts';
import { runFiles } from '../run/folder/place.ts';
import type { RunOptions, RunResult } from '../run/result.ts';
import { TrialRunner } from '../run/trial.ts';
import { dataFoldersOf } from '../scenario/data/data-folders.ts';
import { systemsOnDemand as systems } from '../scenario/systems-on-demand.ts';
import type { HuntReport } from './hunt-session.ts';
import { allowStoryTime, type StoryTime } from './story-time.ts';

/** Runs without faults get this multiple of the time that the steps took, and at least `floorMs`. */
const rerunning = { factor: 4, floorMs: 5_000 };
const noticeAfterMs = 2_000;
const storiesPerScenarioMax = 5;

type FailedRun = HuntReport['failedRuns'][number][number];
type Told = { readonly subject: Subject; readonly explanation: Explanation };
type Limit = { readonly endMs: number; readonly isGiven: boolean; readonly signal: AbortSignal };

/** Undefined if the time is over, or if the run cannot be repeated; `why` then gives the reason. */
async function explainWithin(run: FailedRun, { endMs, isGiven, signal: outer }: Limit): Promise<Told | undefined> {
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
    const wantedMs = isGiven ? Infinity : Math.max(rerunning.floorMs, rerunning.factor * (nowMs - fromMs));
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
    return answer.kind === 'told' ? { subject: found.subject, explanation: answer.explanation } : undefined;
  } catch {
    return undefined; // Trouble in a repetition must not replace the result of the command.
  } finally {
    clearTimeout(deadline);
    clearTimeout(notice);
    await stopIdlePrograms();
  }
}

/** Adds the story of a failed run to its folder, its report and its result. */
export async function addRunStory(result: RunResult, options: RunOptions): Promise<RunResult> {
  const { folder, verdict } = result;
  const { limitMs, isGiven } = allowStoryTime();
  // The steps take up to two repetitions.
  if (folder === null || 2_000 * verdict.wallSeconds >= limitMs) return result;

  const limit = { endMs: performance.now() + limitMs, isGiven, signal: options.signal };
  const told = await explainWithin({ path: folder, overrides: [] }, limit);
  if (told?.explanation.trace !== verdict.trace) return result;

  await storeStory(told).catch((error: Error) => options.onReportFailed?.(error.message));
  const story = condenseExplanation(told.explanation);
  return { ...result, needLines: describeNeeds(story).map((line) => line.join(': ')) };
}

/** The pages of hunts that may show a failure of this scenario. */
function listHuntPages({ file, scenario }: Subject): string[] {
  return [locatePageOfFind(file), join('hunts', scenario.name, runFiles.report), huntFailure()?.page ?? []].flat();
}

/** Puts a story into its run's folder and into hunts' pages, where they know less. Returns the changed pages. */
export async function storeStory({ subject, explanation }: Told, pages = listHuntPages(subject)): Promise<string[]> {
  if (!isOwnFailure(explanation.verdict)) return [];
  const story = condenseExplanation(explanation);
  const reports = await storeInFolder({ subject, explanation }, story);
  const key = identifyFailure(subject.scenario, explanation.finding);
  return [...reports, ...pages.filter((path) => completeHuntPage(path, { key, story }))];
}

/** A folder keeps the story of its most severe finding, which alone has a shape. */
async function storeInFolder({ subject, explanation }: Told, story: FailureStory): Promise<string[]> {
  if (subject.stored === undefined || explanation.shape === null) return [];
  const { folder } = subject.stored;
  const earlier = readStory(folder, explanation);
  if (earlier !== undefined && countUntested(earlier) <= countUntested(story)) return [];

  writeStory(folder, explanation.trace, story);
  const report = join(folder, runFiles.report);
  if (!existsSync(report)) return [];
  await (await import('../report/report-files.ts')).renewRunReport(folder, subject.registry);
  return [report];
}

/** Completes the stories of each scenario's first failures on a hunt's pages. Throws `FolderRefused`. */
export async function addHuntStories(report: HuntReport, time: StoryTime, signal: AbortSignal): Promise<void> {
  const limit = { endMs: performance.now() + time.limitMs, isGiven: time.isGiven, signal };
  for (const [scenario, { failures, page }] of report.digests.entries()) {
    for (const [place, run] of report.failedRuns[scenario]!.slice(0, storiesPerScenarioMax).entries()) {
      const failure = failures[place]!;
      // Neither the limit nor Ctrl-C could end a step that is stuck.
      if (page === undefined || failure.sketch === undefined || wasStuck({ findings: [failure] })) continue;
      const told = await explainWithin(run, limit);
      if (told !== undefined) await storeStory(told, [page]);
    }
  }
}
