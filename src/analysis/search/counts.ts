/**
 * Counts what the runs of a search have exercised: faults, properties and calls. `SearchTally` reports these counts.
 */
import type { Fault } from '../../faults/faults.ts';
import type { EvaluationSummary } from '../../judge/evaluate.ts';
import type { Finding } from '../../judge/verdict.ts';
import { faultKind } from '../../scenario/faults/fault-kinds.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { countEvidence, noEvidence, sumEvidence, type Evidence } from '../results/evidence.ts';
import type { SearchTally } from './types.ts';
import type { WholeRun } from './whole-runs.ts';

type CountedRun = Pick<WholeRun, 'failures' | 'isHeldTo'> & {
  readonly execution: Pick<WholeRun['execution'], 'evidence' | 'complete' | 'summary'>;
};

const curvePointsMax = 200;

/** How the situations of a search grow with its runs. The points are thinned out whenever there are too many. */
export class SituationCurve {
  #points: SearchTally['curve'] = [];
  #runsPerPoint = 1;

  add(runs: number, situations: number): void {
    if (this.#isKept(runs, this.#points.at(-1)?.runs)) this.#points = [...this.#points, { runs, situations }];
    while (this.#points.length >= curvePointsMax) {
      this.#runsPerPoint *= 2;
      this.#points = this.#points.filter((point, index, points) => this.#isKept(point.runs, points[index - 1]?.runs));
    }
  }

  /** The curve up to this last point. */
  endAt(runs: number, situations: number): SearchTally['curve'] {
    return [...this.#points.filter((point) => point.runs < runs), { runs, situations }];
  }

  /** The start is kept, and the first point to reach each multiple of `#runsPerPoint`. */
  #isKept(runs: number, runsBefore = 0): boolean {
    return runs === 0 || Math.floor(runs / this.#runsPerPoint) > Math.floor(runsBefore / this.#runsPerPoint);
  }
}

/** The counters of one search. `addRun` ends the current run, to which the other `add…` methods refer. */
export class Counts {
  runs = 0;
  wholeRuns = 0;
  resumedRuns = 0;
  unconfirmed = 0;
  faultsMax = 0;
  readonly failures = new Map<string, number>();
  readonly #faultKinds = new Map<string, { there: number; hit: number }>();
  readonly #sometimes: readonly string[];
  readonly #always: readonly string[];
  readonly #idleFaults: Set<string>;
  /** By property, the runs that judged it; for a `sometimes`, those in which it held. */
  readonly #judgedRuns = new Map<string, number>();
  /**
   * The properties that the current run has judged. It is a set, so that a branch which runs on to the end counts once.
   */
  readonly #judgedNow = new Set<string>();
  /** How many runs have met each known failure, by its index in the scenario's list. */
  readonly #knownRuns = new Map<number, number>();
  /** The indexes of the known failures that the current run has met. */
  readonly #knownNow = new Set<number>();
  #wholeRunEvidence: Evidence;
  readonly #curve = new SituationCurve();
  #firstUnconfirmed = '';

  constructor(scenario: ResolvedScenario, registry: Registry, kinds: readonly string[]) {
    const { invariants, expectations, faults } = evaluationOptions(scenario, registry);
    const properties = [...invariants, ...expectations.flatMap(({ property, breaks }) => (breaks ? [] : [property]))];
    for (const kind of kinds) this.#faultKinds.set(kind, { there: 0, hit: 0 });
    this.#sometimes = properties.filter(({ kind }) => kind === 'sometimes').map(({ name }) => name);
    this.#always = [...new Set(properties.filter(({ kind }) => kind === 'always').map(({ name }) => name))];
    this.#idleFaults = new Set(faults.filter(({ drawn }) => !drawn).map(({ id }) => id));

    // A search that ends before its first whole run must still name what it did not judge.
    const unjudged = { isRequired: true, runs: 0, excusedRuns: 0, because: '' };
    const stated = expectations.map(({ property: { kind, name }, breaks }) => ({
      kind: breaks ? 'breaks' : kind,
      name,
    }));
    this.#wholeRunEvidence = { ...noEvidence, expectations: stated.map((one) => ({ ...one, ...unjudged })) };
  }

  /** Begins the curve at the situations of a corpus. */
  beginWith(situations: number): void {
    if (situations > 0) this.#curve.add(0, situations);
  }

  /** Counts a run that has ended. `situations` is the total of situations after it. */
  addRun(situations: number): void {
    this.runs += 1;
    for (const name of this.#judgedNow) this.#judgedRuns.set(name, this.#countJudged(name) + 1);
    this.#judgedNow.clear();
    for (const place of this.#knownNow) this.#knownRuns.set(place, (this.#knownRuns.get(place) ?? 0) + 1);
    this.#knownNow.clear();
    this.#curve.add(this.runs, situations);
  }

  /** Notes the known failures that the current run has met, by their places in the list. */
  addKnownFailures(places: readonly number[]): void {
    for (const place of places) this.#knownNow.add(place);
  }

  /** Counts a failed branch that passed from a cold start. */
  addUnconfirmed({ class: verdict, property, message }: Finding): void {
    this.unconfirmed += 1;
    this.#firstUnconfirmed ||= property === '' ? `${verdict}: ${message}` : `"${property}": ${message}`;
  }

  addFaults(faults: readonly Fault[], hasHit: (id: string) => boolean): void {
    this.faultsMax = Math.max(this.faultsMax, faults.filter(({ id }) => hasHit(id)).length);
    for (const id of this.#idleFaults) if (hasHit(id)) this.#idleFaults.delete(id);
    for (const { id, effect } of faults) {
      const count = this.#faultKinds.get(faultKind(effect));
      if (count === undefined) continue;
      count.there += 1;
      count.hit += Number(hasHit(id));
    }
  }

  /** Counts what the invariants and each `sometimes` of a run have seen. `judged` names the invariants that it had. */
  addProperties({ sometimes, unexercised }: EvaluationSummary, judged: ReadonlySet<string>): void {
    for (const name of this.#sometimes) if ((sometimes[name] ?? 0) > 0) this.#judgedNow.add(name);
    for (const name of this.#always) if (judged.has(name) && !unexercised.includes(name)) this.#judgedNow.add(name);
  }

  /** Counts a run to the scenario's end. A finding that is not among its failures is reported as excused. */
  addWholeRun({ execution, failures, isHeldTo }: CountedRun): void {
    const isExcused = (name: string): boolean =>
      execution.summary.findings.some((finding) => finding.property === name && finding.class !== 'vacuous') &&
      failures.every(({ property }) => property !== name);
    const evidence = countEvidence(execution, (name) => isHeldTo(name) && !isExcused(name));
    this.wholeRuns += 1;
    this.#wholeRunEvidence = sumEvidence([this.#wholeRunEvidence, evidence]);

    const invariants = new Set(this.#always);
    for (const { name, runs } of evidence.expectations) {
      invariants.delete(name);
      if (runs > 0) this.#judgedNow.add(name);
    }
    this.addProperties(execution.summary, invariants);
  }

  #countJudged(name: string): number {
    return this.#judgedRuns.get(name) ?? 0;
  }

  tally(
    situations: number,
  ): Omit<SearchTally, 'events' | 'strategies' | 'situationsMetOnce' | 'inputs' | 'bounds' | 'areBoundsAssumed'> {
    const { runs, wholeRuns, resumedRuns, unconfirmed, faultsMax } = this;
    const expectations = this.#wholeRunEvidence.expectations.map((one) => ({
      ...one,
      runs: this.#countJudged(one.name),
    }));
    return {
      runs,
      wholeRuns,
      resumedRuns,
      unconfirmed,
      firstUnconfirmed: this.#firstUnconfirmed,
      faultsMax,
      situations,
      curve: this.#curve.endAt(runs, situations),
      faultKinds: structuredClone(Object.fromEntries(this.#faultKinds)),
      sometimes: Object.fromEntries(this.#sometimes.map((name) => [name, this.#countJudged(name)])),
      idleFaults: [...this.#idleFaults],
      unexercised: this.#always.filter((name) => this.#countJudged(name) === 0),
      evidence: { ...this.#wholeRunEvidence, expectations },
      failures: Object.fromEntries(this.failures),
      ...(this.#knownRuns.size > 0 && { knownFailures: Object.fromEntries(this.#knownRuns) }),
    };
  }
}
