/** Formats an execution as verdict.json and the failure report. Pure. */
import type { Fault } from '../faults/faults.ts';
import { faultWords } from '../faults/naming.ts';
import { failureReport, type FailureReportInput } from '../judge/failure-report.ts';
import { inOrderOfWeight, isCausedByItsEvent, isOwnFailure, verdictOf, type Finding } from '../judge/verdict.ts';
import { microsPerSecond } from '../kernel/time.ts';
import { isWindows, shellWord } from '../platform/user-shell.ts';
import { programsAmong } from '../scenario/programs/program-roles.ts';
import type { ResolvedScenario, Wrap } from '../scenario/resolved.ts';
import { verdictFormat, type VerdictFile } from './folder/verdict-file.ts';
import type { FinishedRun } from './judged-run.ts';

export interface Naming {
  readonly id: string;
  /** The version of Orrery, which a web page does not know. */
  readonly orrery?: string;
  /** The line to paste that repeats the run. */
  readonly replayLine: string;
}

/** The verdict with all findings, most severe first; `further` come from comparisons with other runs. */
export function verdictFileOf(
  scenario: ResolvedScenario,
  execution: FinishedRun,
  naming: Naming,
  further: readonly Finding[] = [],
): VerdictFile {
  const { summary, outcome, hashes, recreation, evidence } = execution;
  // An interrupted or crashed run never reached its end, so what it did not show means nothing.
  const findings = inOrderOfWeight([...execution.findings, ...further, ...summary.findings]);
  const unjudged = evidence.expectations.flatMap(({ name, because }) => (because === '' ? [] : [[name, because]]));
  const lapsed = evidence.expectations.flatMap(({ name, lapse }) => (lapse === undefined ? [] : [[name, lapse]]));
  return {
    format: verdictFormat,
    ...(naming.orrery !== undefined && { orrery: naming.orrery }),
    verdict: verdictOf(findings),
    scenario: scenario.name,
    seed: scenario.seed,
    world: scenario.world,
    trace: hashes.trace,
    id: naming.id,
    events: execution.events,
    messages: execution.messages,
    virtualSeconds: execution.virtualUs / microsPerSecond,
    wallSeconds: Math.round(execution.wallSeconds * 1_000) / 1_000,
    rounds: outcome.rounds,
    accuracy: outcome.quality,
    modelHash: outcome.modelHash,
    faultHits: summary.faultHits,
    sometimes: summary.sometimes,
    rejected: execution.rejected,
    ...(execution.calls && { operations: evidence.operations }),
    ...(evidence.exits && { exits: evidence.exits }),
    ...(unjudged.length > 0 && { unjudged: Object.fromEntries(unjudged) }),
    ...(lapsed.length > 0 && { lapsed: Object.fromEntries(lapsed) }),
    ...(evidence.unexplored && { unexplored: evidence.unexplored }),
    ...(evidence.weakened && { weakened: evidence.weakened }),
    ...(outcome.withheld && { withheld: outcome.withheld }),
    findings,
    replay: naming.replayLine,
    ...(recreation === undefined ? {} : { recreation }),
    ...execution.acceleration,
    ...(programsAmong(scenario.roles).length > 0 && { node: process.version }),
    ...(findings.some(isCutShort) ? { partial: true as const } : {}),
  };
}

/** Whether a finding says that its run has no end to judge. */
export const isCutShort = (finding: Finding): boolean => finding.class === 'interrupted' || finding.class === 'aborted';

const ancestorsMax = 7;

/**
 * One screen about a run that did not pass; null for one that did. `folder` is how the user names the run's folder, if
 * it has one.
 */
export function reportOf(
  scenario: ResolvedScenario,
  execution: FinishedRun,
  verdict: VerdictFile,
  folder: string | null,
): string | null {
  const failure = collectFailure(scenario, execution, verdict, folder);
  return failure === undefined ? null : failureReport(failure);
}

/** The data from which the failure report is made; undefined for a run that passed. */
export function collectFailure(
  scenario: ResolvedScenario,
  execution: FinishedRun,
  verdict: VerdictFile,
  folder: string | null,
): FailureReportInput | undefined {
  if (verdict.verdict === 'pass') return undefined;
  const findings = verdict.findings.map((finding) => ({ facts: [], ...finding }));
  const first = findings[0];
  const hit = (fault: Fault): boolean =>
    (verdict.faultHits[fault.id] ?? 0) > 0 || execution.activeFaults.includes(fault.id);
  const isWhole = folder !== null && verdict.partial !== true;
  const commands = isWhole ? folderCommands(verdict, folder) : [];
  commands.push(['run it again', verdict.replay]);
  // A direct run does not record the steps that lead to an event.
  const hasAncestors = first !== undefined && isCausedByItsEvent(first) && verdict.world !== 'direct';
  return {
    keepsCommandsWhole: isWindows(),
    verdict: verdict.verdict,
    scenario: verdict.scenario,
    seed: verdict.seed,
    world: verdict.world,
    findings,
    faults: [
      ...scenario.wrap.filter(({ nodes }) => nodes.length > 0).map((wrap) => ({ id: wrap.id, words: wrapWords(wrap) })),
      ...scenario.faults.filter(hit).map((fault) => ({ id: fault.id, words: faultWords(fault) })),
    ].map((fault) => ({ ...fault, hits: verdict.faultHits[fault.id] ?? 0 })),
    ancestors: hasAncestors ? execution.ancestors(first.event, ancestorsMax) : [],
    trace: verdict.trace,
    id: verdict.id,
    events: verdict.events,
    lastEvent: execution.lastEvent,
    virtualUs: execution.virtualUs,
    commands,
  };
}

/** What can be done with the folder of a run that did not pass. */
function folderCommands({ verdict, world }: VerdictFile, path: string): [string, string][] {
  if (world === 'direct') {
    return [['run it in the simulator', `npx orrery run ${shellWord(`${path}/scenario.resolved.yaml`)} --world sim`]];
  }
  const folder = shellWord(path);
  const replay: [string, string] = ['replay', `npx orrery replay ${folder}`];
  if (!isOwnFailure(verdict)) return [replay];
  return [
    replay,
    ['see what led to it', `npx orrery why ${folder}`],
    ['make it smaller', `npx orrery shrink ${folder}`],
  ];
}

/** The Byzantine nodes, in a few words. */
export function wrapWords({ as, role, nodes }: Wrap): string {
  return nodes.length === 1 ? `${nodes[0]} acts as ${as}` : `${nodes.length} nodes of role ${role} act as ${as}`;
}
