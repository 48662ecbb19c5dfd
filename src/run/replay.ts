/**
 * Replays a run folder: executes its scenario again and compares journal, trace and observations. For a live run, the
 * journals of its nodes are folded instead (live/replay-live.ts).
 *
 * A stored run may have been edited, or made by other code (other-code.ts); either way the first difference is named by
 * its sequence number, and nothing is written into the folder.
 */
import { join, relative } from 'node:path';
import type { SystemDefinition } from '../authoring/actors/system.ts';
import { firstDifference } from '../judge/first-difference.ts';
import { verdictOf, inOrderOfWeight, type Finding } from '../judge/verdict.ts';
import { temporaryPlace } from '../platform/guard.ts';
import { FolderRefused } from '../platform/refused.ts';
import { sha256Node } from '../platform/sha256.ts';
import { dataSourceOf } from '../scenario/data/data-sources.ts';
import { digestOfFile } from '../scenario/prepare.ts';
import { notesOnStoredPrograms } from '../scenario/programs/stored-programs.ts';
import { isLiveWorld } from '../scenario/resolved.ts';
import { hasProgramChanged, programFilesOf, programOf } from '../scenario/subprocesses/programs.ts';
import { findingOfDifference } from './difference.ts';
import { firstUnfoldedRecord } from './fold-trace.ts';
import { firstJournalDifference } from './folder/journal.ts';
import { againLine, openRunFolder, refuseDirectRun, type OpenRun } from './folder/open.ts';
import { replayLive } from './live/replay-live.ts';
import { endOfOtherCode, isMadeByOtherCode, otherNodeWords } from './other-code.ts';
import type { RunResult } from './result.ts';
import { simulateScenario } from './simulate.ts';
import { castOfSimulated } from './stored-cast.ts';
import { loadAgain, type ReplayRequest, type StoredScenario } from './stored-scenario.ts';

/** Replays the run in a folder. Throws `FolderRefused` for what is not a run or cannot be run again. */
export async function replayFolder(
  folder: string,
  systems: readonly SystemDefinition[],
  request: ReplayRequest,
): Promise<RunResult> {
  const stored = openRunFolder(folder, { sha256: sha256Node });
  const place = temporaryPlace('replay');
  try {
    const again = join(place.path, 'run');
    const scenario = await loadAgain(stored, systems, request.dataFolder);
    requireSameModels(stored, scenario, folder);
    if (isLiveWorld(stored.verdict.world)) return await replayLive(stored, scenario, request, folder);
    if (request.breakPoint !== undefined) refuseDirectRun(stored.verdict, folder, 'stop at');
    for (const note of notesOnPrograms(stored, scenario)) request.onNote?.(note);
    if (hasProjectChanged(scenario)) {
      request.onNote?.('The project has changed since this run. A replay uses the recorded answers of the old code.');
      request.onNote?.(`To run it as it is now: ${againLine(relative('.', stored.path))}`);
    }
    const result = await executeAgain(scenario, request, again, folder);
    // A replay that could not continue, for example because a stored answer is missing, has shown no difference.
    if (result.verdict.partial === true || result.verdict.verdict === 'invalid') return { ...result, folder: null };
    const difference = compare(stored, again) ?? foldAgain(stored, scenario);
    if (
      difference !== undefined &&
      (otherNodeWords(stored.verdict) !== undefined || isMadeByOtherCode(stored, scenario))
    ) {
      return endOfOtherCode(stored, folder, difference);
    }
    return withDifference(result, difference);
  } finally {
    stored.close();
    place.remove();
  }
}

/** Says which programs are replayed, and on which Node, where that is not what the user may expect. */
function notesOnPrograms({ verdict }: OpenRun, { scenario, file }: StoredScenario): string[] {
  const programNotes = notesOnStoredPrograms(scenario.roles, file);
  const otherNodeNote = otherNodeWords(verdict);
  return [programNotes, otherNodeNote === undefined ? [] : `Note that ${otherNodeNote}.`].flat();
}

function hasProjectChanged({ scenario, file, files }: StoredScenario): boolean {
  const isProject = programOf(files)?.definition.pythonProject !== undefined;
  return isProject && hasProgramChanged(scenario, file, programFilesOf(files));
}

/** A run folder has no copy of a language model, only the digest of its manifest. */
function requireSameModels({ trace, observations }: OpenRun, { files }: StoredScenario, folder: string): void {
  const digests = (trace ?? observations)?.reader.header.data;
  for (const [name, bytes] of files) {
    const source = dataSourceOf(name);
    if (source.kind !== 'model' || digests === undefined || digests[name] === digestOfFile(bytes, sha256Node)) continue;
    const advice = `restore it, or run the scenario with the model as it is now: ${againLine(folder)}`;
    throw new FolderRefused(`the model ${source.name} has changed since this run was made; ${advice}`, folder);
  }
}

function executeAgain(
  { file, scenario, registry, files }: StoredScenario,
  { signal, onProgress, replayLine, breakPoint }: ReplayRequest,
  folder: string,
  shownFolder: string,
): Promise<RunResult> {
  return simulateScenario(scenario, registry, {
    scenarioFile: file,
    files,
    signal,
    onProgress,
    twice: false,
    folder,
    shownFolder,
    replayLine,
    ...(breakPoint === undefined ? {} : { breakPoint }),
  });
}

/** Steps each node through its recorded inputs without a world: the same commands must come out. */
function foldAgain(stored: OpenRun, scenario: StoredScenario): Finding | undefined {
  if (stored.verdict.world === 'direct') return undefined; // Its trace lacks most inputs.
  const crash = stored.verdict.findings.find((found) => found.class === 'crash' && found.property === '');
  return stored.trace === null ? undefined : firstUnfoldedRecord(stored.trace.reader, castOfSimulated(scenario), crash);
}

function compare(stored: OpenRun, again: string): Finding | undefined {
  const replayed = openRunFolder(again, { sha256: sha256Node });
  try {
    for (const chain of ['trace', 'observations'] as const) {
      const left = stored[chain];
      const right = replayed[chain];
      if (left === null || right === null) continue;
      const difference = firstDifference(left.reader, right.reader);
      if (difference !== undefined) return findingOfDifference(difference, ['stored', 'replayed']);
    }
    const line = firstJournalDifference(stored.journalPath, replayed.journalPath);
    if (line !== undefined) return journalFinding(line);
    const contradiction = stored.trace?.verify();
    return contradiction === undefined
      ? undefined
      : finding(0, `the stored trace contradicts its table of segments: ${contradiction}`);
  } finally {
    replayed.close();
  }
}

function finding(event: number, message: string): Finding {
  return { class: 'nondeterministic', property: '', at: 0, node: '', event, message, facts: [] };
}

const lineTextMax = 300;

function journalFinding({
  line,
  sequence,
  left,
  right,
}: NonNullable<ReturnType<typeof firstJournalDifference>>): Finding {
  const text = (side: string | undefined): string => (side === undefined ? 'no line' : side.slice(0, lineTextMax));
  const which = sequence === undefined ? `line ${line}` : `line ${line}, input ${sequence}`;
  return finding(
    sequence ?? 0,
    `the journals differ in ${which}; stored run: ${text(left)}; replayed run: ${text(right)}`,
  );
}

function withDifference(result: RunResult, difference: Finding | undefined): RunResult {
  if (difference === undefined) return { ...result, folder: null };
  const findings = inOrderOfWeight([difference, ...result.verdict.findings.map((other) => ({ facts: [], ...other }))]);
  const verdict = { ...result.verdict, verdict: verdictOf(findings), findings };
  const report = [
    `NONDETERMINISTIC  ${verdict.scenario}, seed ${verdict.seed}`,
    difference.message,
    'to run it again:',
    `  ${verdict.replay}`,
  ];
  return { verdict, report: report.join('\n'), folder: null };
}
