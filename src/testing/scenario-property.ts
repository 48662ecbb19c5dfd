/**
 * Tests a scenario as a property: it must pass for every drawn seed, setting and list of faults.
 *
 * fast-check draws the cases and shrinks a failing one. Each run is judged as by `orrery run`, and by the
 * test's own requirements. A failure is written as a scenario file with an explanation, which runs from the
 * command line (kept-failure.ts).
 */
import type * as FastCheck from 'fast-check';
import { runAttackControls, warnOfLowBaseline } from '../analysis/explain/attack-controls.ts';
import {
  countEvidence,
  describeBrokenLaws,
  describeWeakened,
  explainUnjudged,
  findUnjudged,
  mayLearnBadly,
  noEvidence,
  sumEvidence,
  type Evidence,
} from '../analysis/results/evidence.ts';
import type { VerdictClass } from '../judge/verdict.ts';
import { forgetStrayViolation, refuseStrayViolation } from '../kernel/properties.ts';
import { counted } from '../kernel/text/plain-words.ts';
import { warnOnce } from '../kernel/user-code/user-calls.ts';
import { maskText } from '../platform/masking.ts';
import { countLadderSeeds } from '../scenario/faults/attack-ladder.ts';
import { checkProperty } from './check-property.ts';
import { fc } from './fast-check.ts';
import { faultsOf, keepFittingFaults, type FaultChoice, type FaultInWords } from './fault-arbitrary.ts';
import { keepDefaults, keepFailure } from './kept-failure.ts';
import { learnLawsOfTest, type LawsOfTest } from './learned-laws.ts';
import { replayWords } from './replay-words.ts';
import {
  prepareRuns,
  runLoaded,
  scenarioOf,
  type LoadedScenario,
  type RunOptions,
  type ScenarioRun,
  type ScenarioSource,
} from './run-scenario.ts';
import { describeEarlyEnd, reportEarlyEnd, warnOfIgnoredLimits } from './time-limits.ts';

/** The drawn values of one run. */
export type ScenarioCase = {
  readonly seed: number;
  /** By path: `{ 'network.loss': '3%' }`. */
  readonly set: Readonly<Record<string, unknown>>;
  readonly faults: readonly FaultInWords[];
};

/** A scenario, what to draw for each of its runs, and what every run must meet. */
export interface ScenarioPropertyOptions extends Omit<RunOptions, 'seed' | 'set' | 'faults'> {
  readonly scenario: ScenarioSource;
  /**
   * Seeds to draw from; all numbers of 31 bits where it is left out. With `as: any`, the first cases then have the seeds
   * 1, 2, 3 and so on, which are those of the strongest attacks.
   */
  readonly seeds?: FastCheck.Arbitrary<number>;
  /** Arbitraries for settings, by path. If one draws a number of nodes, let the scenario itself have the largest. */
  readonly settings?: Readonly<Record<string, FastCheck.Arbitrary<unknown>>>;
  /** Faults in addition to those of the scenario: a choice of kinds, or an arbitrary; none where it is left out. */
  readonly faults?: FaultChoice | FastCheck.Arbitrary<readonly FaultInWords[]>;
  /** Verdicts that count as success; `pass` and `vacuous` where it is left out. */
  readonly accepted?: readonly VerdictClass[];
  /** Throws or returns false where an accepted run does not meet the test's own requirements. */
  readonly require?: (run: ScenarioRun) => void | Promise<void>;
  /** The folder for scenarios of failures; `orrery-failures` in the working folder where it is left out. */
  readonly keepIn?: string;
  /**
   * Milliseconds of real time for making such a scenario smaller (`orrery shrink`); 20,000 where it is left
   * out, 0 for none.
   */
  readonly shrinkMsMax?: number;
}

/** A single run with random faults need not exercise every property, so `vacuous` is not a failure here. */
const acceptedByDefault: readonly VerdictClass[] = ['pass', 'vacuous'];

/**
 * A run whose verdict was not accepted.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { ScenarioFailed, scenarioProperty } from 'orrery/testing';
 *
 * const property = await scenarioProperty({ scenario: 'ping.yaml', accepted: ['fail'] });
 * const cause = await fc.assert(property).catch((error: Error) => error.cause);
 * cause instanceof ScenarioFailed && cause.run.verdict; // => 'pass'
 * ```
 */
export class ScenarioFailed extends Error {
  static override readonly name = 'ScenarioFailed';
  override readonly name = 'ScenarioFailed';
  declare readonly run: ScenarioRun;

  constructor(message: string, run: ScenarioRun, options?: ErrorOptions) {
    super(message, options);
    // Test runners print every property that an error lists, and a run is long.
    Object.defineProperty(this, 'run', { value: run, enumerable: false });
  }

  /** Keeps vitest from printing more than the message. */
  toJSON(): object {
    return {};
  }
}

/**
 * The arbitrary for the cases of a scenario. Throws `ScenarioRefused` where the scenario itself is not valid.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { casesOf } from 'orrery/testing';
 *
 * const cases = await casesOf({ scenario: 'ping.yaml', faults: { kinds: ['kill'] } });
 * export const tenCases = await fc.sample(cases, { numRuns: 10 });
 * ```
 */
export async function casesOf(property: ScenarioPropertyOptions): Promise<FastCheck.Arbitrary<ScenarioCase>> {
  return makeCases(property, await loadWritten(property), property.seeds ?? anySeed());
}

/** A smaller seed is not a simpler case: shrinking keeps the seed and simplifies the other values. */
const anySeed = (): FastCheck.Arbitrary<number> => fc.noShrink(fc.noBias(fc.nat()));

function loadWritten({ faults: _drawn, ...options }: ScenarioPropertyOptions): Promise<LoadedScenario> {
  return scenarioOf(options.scenario, options);
}

/** The property of a scenario's cases. If the seed chooses the attack, the first cases climb the ladder of attacks. */
async function makeProperty(
  options: ScenarioPropertyOptions,
  check: (drawn: ScenarioCase) => Promise<void>,
): Promise<ReturnType<typeof FastCheck.asyncProperty<[ScenarioCase]>>> {
  const loaded = await loadWritten(options);
  const ladderSeeds = countLadderSeeds(loaded.root, loaded.registry);
  // fast-check gives the number of a case only to its property, and not to the arbitraries.
  let caseIndex = Infinity;
  const seeds = options.seeds ?? anySeed().map((seed) => (caseIndex < ladderSeeds ? caseIndex + 1 : seed));
  // Version 5 keeps this name for `property`, and version 4 awaits a predicate only under it.
  const property = fc.asyncProperty(makeCases(options, loaded, seeds), check);
  const generate = property.generate.bind(property);
  property.generate = (random, runId) => {
    caseIndex = runId ?? Infinity;
    return generate(random, runId);
  };
  return property;
}

function makeCases(
  { settings = {}, faults }: ScenarioPropertyOptions,
  loaded: LoadedScenario,
  seeds: FastCheck.Arbitrary<number>,
): FastCheck.Arbitrary<ScenarioCase> {
  const lists = faults === undefined ? fc.constant([]) : isArbitrary(faults) ? faults : faultsOf(loaded, faults);
  const cases = fc.record({
    seed: seeds,
    set: fc.record({ ...settings }, { noNullPrototype: true }),
    faults: lists,
  });
  if (faults === undefined || isArbitrary(faults)) return cases;
  return cases.map((drawn) => ({ ...drawn, faults: keepFittingFaults(drawn.faults, loaded.scenario, drawn.set) }));
}

/**
 * The property itself, for other runners of fast-check; `assertScenario` also writes the scenario of a failure.
 *
 * @example
 * ```ts
 * import * as fc from 'fast-check';
 * import { scenarioProperty } from 'orrery/testing';
 *
 * await fc.assert(await scenarioProperty({ scenario: 'ping.yaml' }), { numRuns: 5 });
 * ```
 */
export async function scenarioProperty(
  options: ScenarioPropertyOptions,
): Promise<ReturnType<typeof FastCheck.asyncProperty<[ScenarioCase]>>> {
  return makeProperty(options, async (drawn) => {
    await runCase(options, drawn);
  });
}

/**
 * Runs a scenario for drawn cases, 100 where `parameters` does not say how many. Throws with the smallest failing case
 * found, the file with its scenario and the parameters that draw it again. Unless `accepted` is given, it also throws
 * if none of the runs judged an expectation, other than a `sometimes`, or if a fault of the scenario hit in no run.
 *
 * @example
 * ```ts
 * import { assertScenario } from 'orrery/testing';
 *
 * await assertScenario({ scenario: 'ping.yaml', faults: { kinds: ['pause'], untilMs: 500 } }, { numRuns: 5 });
 * ```
 */
export async function assertScenario(
  options: ScenarioPropertyOptions,
  parameters: FastCheck.Parameters<[ScenarioCase]> = {},
): Promise<void> {
  const { details, evidence, hitFaults, failed } = await checkCases(options, parameters);
  if (details.counterexample === null) {
    reportEarlyEnd(details);
    for (const words of describeWeakened(evidence)) warnOnce(`an attack was weakened: ${words}`);
    for (const words of describeBrokenLaws(evidence)) warnOnce(words);
    await reportLowBaseline(options, evidence);
    // A `path` repeats a single case, which need not show everything.
    const mustJudge = options.accepted === undefined && parameters.path === undefined;
    if (mustJudge) refuseVacuousRuns(evidence, await listIdleFaults(options, hitFaults), describeEarlyEnd(details));
    return;
  }
  if (failed === undefined) throw describeGivenUpRun(details);

  const failure = await failureOf(options, failed.drawn);
  if (failure === undefined) {
    throw new Error('the failing case passes when it is run again: the test keeps state between its runs');
  }
  if (!(failure instanceof ScenarioFailed)) throw failure;
  // If a smaller case has timed out, the path leads to that one. The seed alone still draws the failure.
  const again = replayWords(
    failed.error === details.errorInstance ? details : { ...details, counterexamplePath: null },
  );
  const {
    keepIn: folder = keepDefaults.keepIn,
    shrinkMsMax = keepDefaults.shrinkMsMax,
    roles: givenRoles = [],
  } = options;
  // Control runs are judged by the scenario, and so say nothing about a failure of `require`.
  const property = failure.cause === undefined ? failure.run.findings[0]?.property : undefined;
  const controls = property === undefined ? [] : await runAttackControls({ ...failure.run, property });
  const kept = await keepFailure(failure, { folder, shrinkMsMax, again, givenRoles });
  throw new Error([failure.message, ...describeSettings(failed.drawn), ...controls, ...kept.words, again].join('\n'), {
    cause: failure,
  });
}

async function reportLowBaseline(options: ScenarioPropertyOptions, evidence: Evidence): Promise<void> {
  if (!mayLearnBadly(evidence)) return;
  const loaded = await loadWritten(options);
  const warning = await warnOfLowBaseline({ ...loaded, files: await prepareRuns(loaded) }, evidence);
  if (warning !== undefined) warnOnce(warning);
}

/** A line with the drawn settings of a case, if it has any. */
function describeSettings({ set }: ScenarioCase): string[] {
  const settings = Object.entries(set).map(([path, value]) => `${path}=${JSON.stringify(value)}`);
  return settings.length === 0 ? [] : [maskText(`with the settings: ${settings.join(', ')}`)];
}

/** What fast-check has found, and what the runs that it awaited to their end have shown. */
interface CheckedCases {
  readonly details: FastCheck.RunDetails<[ScenarioCase]>;
  readonly evidence: Evidence;
  /** The ids of the faults that have hit in one of these runs. */
  readonly hitFaults: ReadonlySet<string>;
  /** The last of these runs that failed, which is the smallest. */
  readonly failed: { readonly drawn: ScenarioCase; readonly error: unknown } | undefined;
}

/** At a time limit fast-check only stops waiting for a run. Such a run is interrupted here, and counts for nothing. */
async function checkCases(
  options: ScenarioPropertyOptions,
  parameters: FastCheck.Parameters<[ScenarioCase]>,
): Promise<CheckedCases> {
  let evidence = noEvidence;
  const hitFaults = new Set<string>();
  let failed: CheckedCases['failed'];
  let underWay: AbortController | undefined;
  const property = await makeProperty(options, async (drawn) => {
    underWay?.abort();
    underWay = new AbortController();
    const givenUp = underWay.signal;
    const signal = options.signal === undefined ? givenUp : AbortSignal.any([givenUp, options.signal]);
    try {
      const { execution } = await runCase(options, drawn, signal);
      if (givenUp.aborted) return;
      evidence = sumEvidence([evidence, countEvidence(execution)]);
      for (const [id, hits] of Object.entries(execution.summary.faultHits)) if (hits > 0) hitFaults.add(id);
    } catch (error) {
      if (!givenUp.aborted) failed = { drawn, error };
      throw error;
    }
  });
  try {
    const details = await checkProperty(property, parameters);
    warnOfIgnoredLimits(parameters, details);
    return { details, evidence, hitFaults, failed };
  } finally {
    underWay?.abort();
  }
}

/** The error for a case that fast-check has failed by itself, as it does when a run exceeds its `timeout`. */
function describeGivenUpRun(details: CheckedCases['details']): Error {
  const { errorInstance: cause, counterexample } = details;
  const lines = [
    `fast-check gave up a run before it had a verdict: ${cause instanceof Error ? cause.message : String(cause)}`,
    `the case: ${fc.stringify(counterexample?.[0])}`,
    'No run has failed. After a time-out, raise `timeout`, or make the scenario shorter.',
    replayWords(details),
  ];
  return new Error(lines.join('\n'), { cause });
}

/** The ids of the faults and adversaries that the scenario writes, and that have hit in no run. */
async function listIdleFaults(options: ScenarioPropertyOptions, hitFaults: ReadonlySet<string>): Promise<string[]> {
  const { faults, wrap } = (await loadWritten(options)).scenario;
  const written = [...faults.filter(({ drawn }) => !drawn), ...wrap.filter(({ nodes }) => nodes.length > 0)];
  return written.map(({ id }) => id).filter((id) => !hitFaults.has(id));
}

function refuseVacuousRuns(evidence: Evidence, idleFaults: readonly string[], earlyEnd: string | undefined): void {
  const lacks = [
    ...findUnjudged(evidence).map((name) => explainUnjudged(evidence, name)),
    ...idleFaults.map((id) => `the fault "${id}", which hit nothing`),
  ];
  if (lacks.length === 0) return;
  const remedy =
    earlyEnd === undefined
      ? "Change the scenario so that what it expects can happen, or give `accepted: ['pass', 'vacuous']`."
      : `Allow more time, because ${earlyEnd}.`;
  throw new Error(
    `the test is vacuous: none of ${counted(evidence.completeRuns, 'run')} judged ${lacks.join(', ')}\n${remedy}`,
  );
}

async function failureOf(options: ScenarioPropertyOptions, drawn: ScenarioCase): Promise<unknown> {
  try {
    await runCase(options, drawn);
    return undefined;
  } catch (error) {
    return error;
  }
}

/** By the options of a test and by drawn settings, which may change the habits of a protocol. */
const learnedLaws = new WeakMap<ScenarioPropertyOptions, Map<string, LawsOfTest>>();

async function learnOnce(options: ScenarioPropertyOptions, set: ScenarioCase['set']): Promise<LawsOfTest> {
  const known = learnedLaws.get(options) ?? new Map<string, LawsOfTest>();
  learnedLaws.set(options, known);
  const { scenario, faults: _drawn, ...ofRun } = options;
  const key = JSON.stringify(set);
  const laws = known.get(key) ?? (await learnLawsOfTest(scenario, { ...ofRun, set }));
  known.set(key, laws);
  return laws;
}

/** Runs one case. Throws `ScenarioFailed`. */
/** Unlike `runScenario`, this keeps a trainer from the user's files, because a property makes many runs. */
async function runProtected(source: ScenarioSource, options: RunOptions): Promise<ScenarioRun> {
  const loaded = await scenarioOf(source, options);
  return runLoaded(loaded, await prepareRuns(loaded), options);
}

async function runCase(
  options: ScenarioPropertyOptions,
  drawn: ScenarioCase,
  signal: AbortSignal | undefined = options.signal,
): Promise<ScenarioRun> {
  const { scenario, accepted = acceptedByDefault, require } = options;
  const laws = await learnOnce(options, drawn.set);
  const set = { ...drawn.set, ...laws.set };
  const run = laws.failure ?? (await runProtected(scenario, { ...options, ...drawn, set, ...(signal && { signal }) }));
  const [first] = run.findings;
  if (!accepted.includes(run.verdict)) {
    const property = first === undefined || first.property === '' ? '' : `"${first.property}": `;
    throw new ScenarioFailed(
      `${run.scenario.name} ends in ${run.verdict}: ${property}${first?.message ?? 'nothing was found'}`,
      run,
    );
  }
  try {
    forgetStrayViolation();
    const answer: unknown = await require?.(run);
    refuseStrayViolation('`require`', 'throw an error, or return false');
    if (answer === false) throw new Error('`require` returned false');
    return run;
  } catch (error) {
    const words = error instanceof Error ? error.message : String(error);
    throw new ScenarioFailed(`${run.scenario.name} ends in ${run.verdict}, and is not as required: ${words}`, run, {
      cause: error,
    });
  }
}

type DrawnFaults = NonNullable<ScenarioPropertyOptions['faults']>;

function isArbitrary(faults: DrawnFaults): faults is FastCheck.Arbitrary<readonly FaultInWords[]> {
  return 'generate' in faults;
}
