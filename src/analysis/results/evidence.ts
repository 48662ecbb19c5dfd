/**
 * Adds up the *evidence* of runs, which counts what they have exercised: judged expectations, faults that hit, answered
 * calls and attacks. Hunts and tests use it. The order of the runs does not matter.
 */
import * as Schema from 'effect/Schema';
import type { Judgement } from '../../judge/evaluate.ts';
import { compareText } from '../../kernel/ids.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { maskText } from '../../platform/masking.ts';
import { callOutcomes, countCalls, createPhaseCounts, faultPhases, type PhaseCounts } from '../../run/call-outcomes.ts';
import type { TriedAttack, WeakenedAttack } from '../../run/evidence.ts';
import { OperationsEntry } from '../../run/folder/verdict-file.ts';
import type { FinishedRun } from '../../run/judged-run.ts';

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));

/** The worst final value that a bounded measure has had under one attack. */
export type WorstValue = typeof WorstValue.Type;
const WorstValue = Schema.Struct({
  measure: Schema.String,
  /** The side on which values miss the bound. */
  worse: Schema.Literals(['lower', 'higher']),
  /** The runs that missed the bound. */
  missedRuns: Count,
  /** Absent if no run has a finite value. */
  value: Schema.optionalKey(Schema.Finite),
  /** The attack, with its strength, in the run that had this value. */
  attack: Schema.String,
});

/** What the runs under one attack on learning have shown. */
export type AttackCounts = typeof AttackCounts.Type;
const AttackCounts = Schema.Struct({
  name: Schema.String,
  runs: Count,
  /** The runs that missed an expectation, stalled or crashed. */
  failedRuns: Count,
  /** The quality of the worst model. Absent if no run has such a figure. */
  qualityMin: Schema.optionalKey(Schema.Finite),
  /** The attack, with its strength, in the run that had the worst model. */
  worst: Schema.String,
  /** The worst value of each bounded measure, in the order of the scenario's bounds. It is absent without bounds. */
  bounded: Schema.optionalKey(Schema.Array(WorstValue)),
  /** The rule that the scenario names. Present only if no role has applied it in any of these runs. */
  unusedRule: Schema.optionalKey(Schema.String),
});

/** The evidence of any number of runs, as ledgers, queues and hunt.json have it. */
export const Evidence = Schema.Struct({
  expectations: Schema.Array(
    Schema.Struct({
      kind: Schema.String,
      name: Schema.String,
      /** Whether a hunt is vacuous if no run judges the expectation. */
      isRequired: Schema.Boolean,
      /** The runs that judged the expectation; for a `sometimes`, the runs in which it held. */
      runs: Count,
      /** The runs that missed the expectation, but under faults that excuse the miss in a search. */
      excusedRuns: Count,
      /**
       * For an `eventually` on a measure: how many runs met its bound once, but missed it at their end. It is absent if
       * 0.
       */
      lapsedRuns: Schema.optionalKey(Count),
      /** For an `always`: whether it applied after a fault in some complete run. Absent if no such run had a fault. */
      isJudgedAfterFault: Schema.optionalKey(Schema.Boolean),
      /** Why some run could not judge the expectation; empty if no run gave a reason. */
      because: Schema.String,
    }),
  ),
  /** The requirements that the calls of runs failed to meet, each with the number of complete runs that failed to. */
  shortfalls: Schema.Array(Schema.Struct({ name: Schema.String, runs: Count, because: Schema.String })),
  /** The runs that reached the end of their scenario. The three counts below include only such runs. */
  completeRuns: Count,
  /** The runs in which a fault hit. */
  faultedRuns: Count,
  /** The runs that had to make progress after a fault. */
  livenessRuns: Count,
  /** The runs that made calls after their last fault, of which none was answered. */
  unrecoveredRuns: Count,
  operations: OperationsEntry,
  /** The crashes of programs with a restart policy, by node. Absent if there were none. */
  crashes: Schema.optionalKey(
    Schema.Array(
      Schema.Struct({
        name: Schema.String,
        times: Count,
        runs: Count,
        /** The runs that ended before the node had recovered. */
        failingRuns: Count,
        /** One of the errors. */
        because: Schema.String,
      }),
    ),
  ),
  /** What the simulation could not explore, each with the number of runs that reported it. It is absent if empty. */
  unexplored: Schema.optionalKey(Schema.Array(Schema.Struct({ name: Schema.String, runs: Count }))),
  /** By the name of the attack. Absent if no run had an attack on learning. */
  attacks: Schema.optionalKey(Schema.Array(AttackCounts)),
  /** The attacks that fell short of their definitions, each named with its cause. Absent if there are none. */
  weakened: Schema.optionalKey(
    Schema.Array(
      Schema.Struct({
        name: Schema.String,
        runs: Count,
        /** An example from one of these runs. */
        because: Schema.String,
      }),
    ),
  ),
  /** The laws that runs have broken without failing, each with an example. Absent if there are none. */
  brokenLaws: Schema.optionalKey(
    Schema.Array(Schema.Struct({ name: Schema.String, runs: Count, because: Schema.String })),
  ),
  /** The rounds of a project in which a fault hit. Absent if there are none. */
  struckRounds: Schema.optionalKey(Schema.Array(Count)),
});
export type Evidence = typeof Evidence.Type;

/** The evidence of no run. */
export const noEvidence: Evidence = {
  expectations: [],
  shortfalls: [],
  completeRuns: 0,
  faultedRuns: 0,
  livenessRuns: 0,
  unrecoveredRuns: 0,
  operations: {},
};

/**
 * The name of the shortfall of a run that was not judged while its service was broken. One such run makes a hunt
 * vacuous.
 */
const outageName = 'every run with a broken service is judged';

/** The counts of one expectation in one run. */
function countJudgement({ isJudged, lapse, ...expectation }: Judgement): Evidence['expectations'][number] {
  return { ...expectation, runs: Number(isJudged), excusedRuns: 0, ...(lapse !== undefined && { lapsedRuns: 1 }) };
}

/** A rule learns badly if its baseline is lower than the baseline of the mean by more than this. */
export const baselineGapMax = 0.15;

/** The quality of the worst model under an attack. It is 1, the best, if no attacked run has such a figure. */
export function findLowestQuality({ attacks = [] }: Evidence): number {
  return Math.min(1, ...attacks.map(({ qualityMin = 1 }) => qualityMin));
}

/** Whether some attacked run ended so low that the mean could be far better. Only then is a comparison worth its runs. */
export const mayLearnBadly = (evidence: Evidence): boolean => findLowestQuality(evidence) < 1 - baselineGapMax;

/** The rule that the scenario names, if no role has applied it in any attacked run. */
export function findUnusedRule({ attacks = [] }: Evidence): string | undefined {
  return findCommonUnusedRule(attacks);
}

function findCommonUnusedRule(attacks: readonly AttackCounts[]): string | undefined {
  return attacks.every(({ unusedRule }) => unusedRule !== undefined) ? attacks[0]?.unusedRule : undefined;
}

/** Orders values of one measure, the worst first. A missing value comes last. */
export function compareWorstValues(a: WorstValue | undefined, b: WorstValue | undefined): number {
  if (a?.value === undefined || b?.value === undefined) {
    return Number(a?.value === undefined) - Number(b?.value === undefined);
  }
  return a.worse === 'lower' ? a.value - b.value : b.value - a.value;
}

/** The worst of the values for each measure and side. */
function chooseWorstValues(values: readonly WorstValue[], countMissed: (group: WorstValue[]) => number): WorstValue[] {
  return Array.from(Map.groupBy(values, ({ measure, worse }) => `${worse} ${measure}`).values(), (group) => {
    const [worst] = group.toSorted((a, b) => compareWorstValues(a, b) || compareText(a.attack, b.attack));
    return { ...worst!, missedRuns: countMissed(group) };
  });
}

function countAttack({ as, words, quality, bounded = [], unusedRule }: TriedAttack, hasFailed: boolean): AttackCounts {
  const figure = quality !== null && Number.isFinite(quality) && { qualityMin: quality };
  const values = bounded.map(({ measure, worse, value, isMissed }) => {
    const finite = value !== null && Number.isFinite(value) && { value };
    return { measure, worse, missedRuns: Number(isMissed), ...finite, attack: words };
  });
  return {
    name: as,
    runs: 1,
    failedRuns: Number(hasFailed),
    ...figure,
    worst: words,
    // A scenario may bound one measure twice, as by a fixed number and by its baseline.
    ...(values.length > 0 && { bounded: chooseWorstValues(values, (group) => Math.sign(sum(group, 'missedRuns'))) }),
    ...(unusedRule !== undefined && { unusedRule }),
  };
}

function countWeakening({ attack, cause, example }: WeakenedAttack): NonNullable<Evidence['weakened']>[number] {
  return { name: `${attack} (${cause})`, runs: 1, because: maskText(example) };
}

type CountedRun = Pick<FinishedRun, 'evidence' | 'complete' | 'summary'> & Partial<Pick<FinishedRun, 'findings'>>;

/** The evidence of one run. `isHeldTo` says whether missing an expectation would have been a failure of this run. */
export function countEvidence(
  { evidence, complete, summary, findings = [] }: CountedRun,
  isHeldTo: (name: string) => boolean = () => true,
): Evidence {
  const missed = new Set(
    summary.findings.filter((finding) => finding.class !== 'vacuous').map(({ property }) => property),
  );
  const expectations = evidence.expectations.map(countJudgement).map((counts) => {
    if (counts.kind === 'sometimes' || isHeldTo(counts.name)) return counts;
    return { ...counts, runs: 0, excusedRuns: Number(missed.has(counts.name)) };
  });
  const unexplored = evidence.unexplored && { unexplored: evidence.unexplored.map((name) => ({ name, runs: 1 })) };
  const weakened = evidence.weakened && { weakened: evidence.weakened.map(countWeakening) };
  const laws = evidence.brokenLaws && { brokenLaws: evidence.brokenLaws.map((law) => ({ ...law, runs: 1 })) };
  const hasFailed =
    [...missed].some(isHeldTo) || findings.some((finding) => ['stalled', 'crash'].includes(finding.class));
  // A run that was interrupted has not shown what its attack does.
  const attacks = (complete || hasFailed) &&
    evidence.attacks && { attacks: evidence.attacks.map((attack) => countAttack(attack, hasFailed)) };
  if (!complete) return { ...noEvidence, expectations, ...unexplored, ...attacks, ...weakened, ...laws };

  const { outage, dueAfterFault, operations } = evidence;
  const isUnjudged =
    evidence.shortfalls.length > 0 ||
    evidence.expectations.some(({ kind, isRequired, isJudged }) => isRequired && !isJudged && kind !== 'sometimes');
  const isHidden = outage !== undefined && isUnjudged && missed.size === 0;
  const shortfalls = [...evidence.shortfalls, ...(isHidden ? [{ name: outageName, because: outage }] : [])];
  const crashes = (evidence.exits ?? [])
    .filter((exit) => exit.crashes > 0)
    .map((exit) => ({
      name: exit.node,
      times: exit.crashes,
      runs: 1,
      failingRuns: Number(exit.isFailing),
      because: exit.lastError,
    }));
  const afterFaults = Object.values(operations).flatMap(({ after }) => (countCalls(after) > 0 ? [after] : []));
  return {
    expectations,
    shortfalls: shortfalls.map((shortfall) => ({ ...shortfall, runs: 1 })),
    completeRuns: 1,
    faultedRuns: Number(dueAfterFault !== null),
    livenessRuns: Number(dueAfterFault?.some(isHeldTo) === true),
    unrecoveredRuns: Number(afterFaults.length > 0 && afterFaults.every(({ answered }) => answered === 0)),
    operations,
    ...(crashes.length > 0 && { crashes }),
    ...unexplored,
    ...attacks,
    ...weakened,
    ...laws,
  };
}

/** The evidence of all these runs together. */
export function sumEvidence(parts: readonly Evidence[]): Evidence {
  const expectations = groupByName(parts.flatMap((part) => part.expectations)).map((group) => ({
    ...group[0]!,
    runs: sum(group, 'runs'),
    excusedRuns: sum(group, 'excusedRuns'),
    ...(sum(group, 'lapsedRuns') > 0 && { lapsedRuns: sum(group, 'lapsedRuns') }),
    ...(group.some((counts) => counts.isJudgedAfterFault !== undefined) && {
      isJudgedAfterFault: group.some((counts) => counts.isJudgedAfterFault === true),
    }),
    because: chooseReason(group),
  }));
  const crashes = groupByName(parts.flatMap((part) => part.crashes ?? [])).map((group) => ({
    name: group[0]!.name,
    times: sum(group, 'times'),
    runs: sum(group, 'runs'),
    failingRuns: sum(group, 'failingRuns'),
    because: chooseReason(group),
  }));
  const shortfalls = groupByName(parts.flatMap((part) => part.shortfalls)).map((group) => ({
    name: group[0]!.name,
    runs: sum(group, 'runs'),
    because: chooseReason(group),
  }));
  const unexplored = groupByName(parts.flatMap((part) => part.unexplored ?? []))
    .map((group) => ({ name: group[0]!.name, runs: sum(group, 'runs') }))
    .sort((a, b) => compareText(a.name, b.name));
  const attacks = groupByName(parts.flatMap((part) => part.attacks ?? []))
    .map(sumAttack)
    .sort((a, b) => compareText(a.name, b.name));
  const sumExamples = (key: 'weakened' | 'brokenLaws'): NonNullable<Evidence['weakened']> =>
    groupByName(parts.flatMap((part) => part[key] ?? []))
      .map((group) => ({ name: group[0]!.name, runs: sum(group, 'runs'), because: chooseReason(group) }))
      .sort((a, b) => compareText(a.name, b.name));
  const weakened = sumExamples('weakened');
  const brokenLaws = sumExamples('brokenLaws');
  const struckRounds = [...new Set(parts.flatMap((part) => part.struckRounds ?? []))].sort((a, b) => a - b);
  return {
    expectations,
    shortfalls: shortfalls.sort((a, b) => compareText(a.name, b.name)),
    completeRuns: sum(parts, 'completeRuns'),
    faultedRuns: sum(parts, 'faultedRuns'),
    livenessRuns: sum(parts, 'livenessRuns'),
    unrecoveredRuns: sum(parts, 'unrecoveredRuns'),
    operations: sumOperations(parts),
    ...(crashes.length > 0 && { crashes: crashes.sort((a, b) => compareText(a.name, b.name)) }),
    ...(unexplored.length > 0 && { unexplored }),
    ...(attacks.length > 0 && { attacks }),
    ...(weakened.length > 0 && { weakened }),
    ...(brokenLaws.length > 0 && { brokenLaws }),
    ...(struckRounds.length > 0 && { struckRounds }),
  };
}

function sum<Key extends string>(items: readonly Readonly<Partial<Record<Key, number>>>[], key: Key): number {
  return items.reduce((total, item) => total + (item[key] ?? 0), 0);
}

function groupByName<Item extends { readonly name: string }>(items: readonly Item[]): Item[][] {
  return [...Map.groupBy(items, ({ name }) => name).values()];
}

/** Takes the longest reason, which usually comes from the run that got furthest. */
function chooseReason(items: readonly { readonly because: string }[]): string {
  const reasons = items.map(({ because }) => because);
  return reasons.sort((a, b) => b.length - a.length || compareText(a, b))[0]!;
}

function sumAttack(group: readonly AttackCounts[]): AttackCounts {
  const qualityOf = ({ qualityMin = Number.MAX_VALUE }: AttackCounts): number => qualityMin;
  const [worst] = group.toSorted((a, b) => qualityOf(a) - qualityOf(b) || compareText(a.worst, b.worst));
  const { bounded: _values, unusedRule: _rule, ...worstCounts } = worst!;
  const values = group.flatMap(({ bounded = [] }) => bounded);
  const unusedRule = findCommonUnusedRule(group);
  return {
    ...worstCounts,
    runs: sum(group, 'runs'),
    failedRuns: sum(group, 'failedRuns'),
    ...(values.length > 0 && { bounded: chooseWorstValues(values, (sameMeasure) => sum(sameMeasure, 'missedRuns')) }),
    ...(unusedRule !== undefined && { unusedRule }),
  };
}

function sumOperations(parts: readonly Evidence[]): Evidence['operations'] {
  const totals = new Map<string, PhaseCounts>();
  for (const [name, counts] of parts.flatMap(({ operations }) => Object.entries(operations))) {
    const total = totals.get(name) ?? createPhaseCounts();
    for (const phase of faultPhases) {
      for (const outcome of callOutcomes) total[phase][outcome] += counts[phase][outcome];
      const { retried } = counts[phase];
      if (retried !== undefined) total[phase].retried = (total[phase].retried ?? 0) + retried;
    }
    totals.set(name, total);
  }
  return Object.fromEntries([...totals].sort(([a], [b]) => compareText(a, b)));
}

/**
 * The names of the gaps that make these runs vacuous together: required expectations that no run judged, and shortfalls
 * that all complete runs had. `sometimes` expectations are left to the caller.
 */
export function findUnjudged({ expectations, shortfalls, completeRuns }: Evidence): string[] {
  return [
    ...shortfalls.filter(({ name, runs }) => runs === completeRuns || name === outageName),
    ...expectations.filter(({ kind, isRequired, runs }) => isRequired && runs === 0 && kind !== 'sometimes'),
  ].map(({ name }) => name);
}

/** A name from `findUnjudged`, with the reason if a run gave one. */
export function explainUnjudged({ expectations, shortfalls }: Evidence, name: string): string {
  const because = [...shortfalls, ...expectations].find((entry) => entry.name === name)?.because ?? '';
  return because === '' ? name : `${name} (${because})`;
}

/** One line for each attack and cause of weakening: `alie (late) in 3 runs, as in round 2, worker-01: …`. */
export function describeWeakened({ weakened = [] }: Evidence): string[] {
  return weakened.map(({ name, runs, because }) => `${name} in ${counted(runs, 'run')}, as in ${because}`);
}

/** A sentence for each law that runs have broken without failing. */
export function describeBrokenLaws({ brokenLaws = [] }: Evidence): string[] {
  return brokenLaws.map(({ runs, because }) => `in ${counted(runs, 'run')}, such as this one: ${because}`);
}
