/**
 * The results of a hunt as data: its class as a whole, and the contents of hunt.json and `--json`.
 *
 * Single runs were judged when they were made.
 */
import { huntSeedsText } from '../../analysis/hunt/seeds.ts';
import type { DistinctFailure, HuntTally, RunVerdict } from '../../analysis/hunt/tally.ts';
import type { HuntPlan, HuntScenario } from '../../analysis/hunt/work.ts';
import type { RoleTally } from '../../host/intent.ts';
import { microsPerSecond } from '../../kernel/time.ts';
import { maskKnown } from '../../platform/masking.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { coverageJson } from './coverage.ts';
import { amount, type DigestAbort } from './digest.ts';
import { isUnbounded, listRuleFailures, makeKappaJson, makeWorstCaseJson, type WorstCases } from './worst-case.ts';

/** The class of a hunt: a run failed or the rule has no bound, nothing failed, a run was aborted, or something expected was never shown. */
export type HuntClass = 'found' | 'clean' | 'aborted' | 'vacuous';

/** The commands to paste for one run of a scenario. */
export type PasteLines = (
  scenario: HuntScenario,
  seed: number,
) => { readonly replay: string; readonly shrink: string; readonly why: string };

export interface HuntResults {
  readonly plan: HuntPlan;
  /** One for each scenario, in their order. */
  readonly tallies: readonly HuntTally[];
  /** What all runs together exercised of the charts of their roles. */
  readonly coverage: readonly RoleTally[];
  readonly known: number;
  readonly repeated: number;
  readonly interrupted: boolean;
  readonly timeIsUp: boolean;
  readonly wallSeconds: number;
  readonly pasteLines: PasteLines;
  readonly worstCases?: WorstCases;
}

/** The class of a hunt. One without runs is vacuous. */
export function huntClass({ tallies, worstCases = [] }: Pick<HuntResults, 'tallies' | 'worstCases'>): HuntClass {
  if (tallies.some(({ failed }) => failed > 0) || worstCases.some(isUnbounded)) return 'found';
  if (tallies.some(({ aborted }) => aborted !== undefined)) return 'aborted';
  return tallies.some(({ never, runs }) => never.length > 0 || runs === 0) ? 'vacuous' : 'clean';
}

/** The number of runs of a hunt with a verdict. */
export function runsOfClass({ tallies }: Pick<HuntResults, 'tallies'>, verdict: RunVerdict): number {
  return tallies.reduce((sum, { verdicts }) => sum + (verdicts.get(verdict) ?? 0), 0);
}

/** The commands for the first run of a failure. `why` must be told to pass over a known failure of that run. */
export function listFailureCommands(
  scenario: HuntScenario,
  { firstSeed, property, isBehindKnown }: DistinctFailure,
  pasteLines: PasteLines,
): ReturnType<PasteLines> {
  const commands = pasteLines(scenario, firstSeed);
  if (!isBehindKnown || property === '') return commands;
  return { ...commands, why: `${commands.why} --property ${shellWord(property)}` };
}

/** The aborted runs of a scenario, each cause with the command that tries one again. */
export function listAborts(scenario: HuntScenario, { aborted = [] }: HuntTally, pasteLines: PasteLines): DigestAbort[] {
  return aborted.map(({ runs, firstSeed, message }) => ({
    origin: `${amount(runs, 'run')}, first with seed ${firstSeed}`,
    message,
    commands: [pasteLines(scenario, firstSeed).replay],
  }));
}

/** The counts of the last line. */
export function huntCounts({ tallies, worstCases = [] }: Pick<HuntResults, 'tallies' | 'worstCases'>) {
  const sum = (of: (tally: HuntTally, index: number) => number): number =>
    tallies.reduce((total, tally, index) => total + of(tally, index), 0);
  return {
    runs: sum(({ runs }) => runs),
    failed: sum(({ failed }) => failed),
    distinct: sum(({ failures }, index) => failures.length || Number(isUnbounded(worstCases[index]))),
    virtualSeconds: sum(({ virtualUs }) => virtualUs) / microsPerSecond,
    events: sum(({ events }) => events),
  };
}

/** The whole results as plain data. */
export function huntJson(results: HuntResults): Record<string, unknown> {
  const { plan, tallies, coverage, known, repeated, interrupted, timeIsUp, wallSeconds, pasteLines } = results;
  return {
    hunt: huntClass(results),
    seeds: huntSeedsText(plan.seeds),
    code: plan.code,
    ...huntCounts(results),
    ...makeKappaJson(results.worstCases),
    known,
    repeated,
    interrupted,
    timeIsUp,
    wallSeconds: Math.round(wallSeconds * 1_000) / 1_000,
    scenarios: plan.scenarios.map((scenario, index) => ({
      ...scenarioJson(scenario, tallies[index]!, pasteLines, results.worstCases?.[index]),
      ...makeWorstCaseJson(results.worstCases?.[index]),
    })),
    coverage: coverageJson(coverage),
  };
}

function scenarioJson(
  scenario: HuntScenario,
  tally: HuntTally,
  pasteLines: PasteLines,
  hunted: WorstCases[number],
): Record<string, unknown> {
  const ofRuns = tally.failures.map((failure) => ({
    ...failure,
    ...listFailureCommands(scenario, failure, pasteLines),
  }));
  return {
    name: scenario.name,
    file: scenario.file,
    set: scenario.overrides.map(maskKnown),
    digest: scenario.digest,
    runs: tally.runs,
    verdicts: Object.fromEntries(tally.verdicts),
    failures: [...ofRuns, ...listRuleFailures(hunted, scenario, ofRuns)],
    ...(tally.knownFailures && { knownFailures: tally.knownFailures }),
    ...(tally.aborted && { aborted: tally.aborted }),
    sometimes: tally.sometimes.map(({ name, rate }) => ({
      name,
      runs: rate.n,
      share: rate.mean,
      low: rate.low,
      high: rate.high,
    })),
    faultKinds: tally.kinds,
    never: tally.never,
    unexercised: tally.unexercised,
    evidence: tally.evidence,
  };
}
