/**
 * Aggregates the runs of one scenario: verdict classes, failures by shape, and what was never exercised.
 *
 * A single run of a hunt need not satisfy every `sometimes`, trigger every fault or fire every antecedent, but all runs
 * together must. Entries may be added in any order; one example is kept per failure.
 */
import { compareText } from '../../kernel/ids.ts';
import { isAborted } from '../processes/lost.ts';
import type { LedgerEntry } from '../results/entry.ts';
import { findUnjudged, noEvidence, sumEvidence, type Evidence } from '../results/evidence.ts';
import { acceptKnownFailures, type CountedKnownFailure, type ListedFailure } from '../results/known-failures.ts';
import { estimateOfCount, type Estimate } from '../study/statistics.ts';

export type RunVerdict = LedgerEntry['verdict'];

/** Failures of one shape. */
export interface DistinctFailure {
  readonly shape: string;
  readonly verdict: RunVerdict;
  /** Empty where no property is concerned. */
  readonly property: string;
  readonly message: string;
  readonly runs: number;
  readonly firstSeed: number;
  /** Set if the most severe finding of these runs is a known failure. */
  readonly isBehindKnown?: true;
}

export interface SometimesRate {
  readonly name: string;
  /** Fraction of the completed runs in which it held, with the Wilson interval. */
  readonly rate: Estimate;
}

export interface KindUse {
  readonly kind: string;
  /** Runs that had a fault of the kind, and runs in which one hit. */
  readonly runsWith: number;
  readonly runsHit: number;
}

export interface HuntTally {
  readonly runs: number;
  readonly verdicts: ReadonlyMap<RunVerdict, number>;
  readonly failed: number;
  /** Runs that are known to have had exactly the same events as another seed. */
  readonly copies: number;
  /** The most frequent first. */
  readonly failures: readonly DistinctFailure[];
  /** The aborted runs by their cause, which are no failures. Missing if there are none. */
  readonly aborted?: readonly DistinctFailure[];
  /**
   * Each known failure, with its runs. Those count as `failed` only if they also fail otherwise. Missing without a
   * list.
   */
  readonly knownFailures?: readonly CountedKnownFailure[];
  /** By name. */
  readonly sometimes: readonly SometimesRate[];
  readonly kinds: readonly KindUse[];
  /** What every completed run lacked: a `sometimes` that never held, a fault that never hit, or a judgement. */
  readonly never: readonly string[];
  /** Invariants whose antecedent fired in no run. */
  readonly unexercised: readonly string[];
  readonly evidence: Evidence;
  readonly virtualUs: number;
  readonly events: number;
}

/** Whether a run is a failure by itself; vacuity is judged over the whole hunt. */
export function isFailedRun({ verdict }: Pick<LedgerEntry, 'verdict'>): boolean {
  return verdict !== 'pass' && verdict !== 'vacuous';
}

/** Whether a run completed, so that the absence of an event in it is meaningful. */
function isWhole({ verdict }: LedgerEntry): boolean {
  return verdict === 'pass' || verdict === 'vacuous' || verdict === 'fail' || verdict === 'stalled';
}

/** How often each name came up. */
class Counter {
  readonly counts = new Map<string, number>();

  add(name: string, by = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + by);
  }

  of(name: string): number {
    return this.counts.get(name) ?? 0;
  }

  get names(): string[] {
    return [...this.counts.keys()].sort(compareText);
  }
}

/**
 * Maximum number of traces remembered. Runs that end within a warm start are duplicates, and the first seeds cover
 * every warm start.
 */
const tracesMax = 1_024;

export class HuntTallier {
  readonly #kinds: readonly string[];
  readonly #knownFailures: CountedKnownFailure[];
  readonly #verdicts = new Map<RunVerdict, number>();
  readonly #failures = new Map<string, DistinctFailure>();
  readonly #held = new Counter();
  readonly #lacked = new Counter();
  readonly #unexercised = new Counter();
  readonly #kindsThere = new Counter();
  readonly #kindsHit = new Counter();
  readonly #firstTraces = new Set<string>();
  #evidence = noEvidence;
  #copies = 0;
  #runs = 0;
  #whole = 0;
  #virtualUs = 0;
  #events = 0;

  /** `kinds` are the kinds of faults that the scenario may have. */
  constructor(kinds: readonly string[], knownFailures: readonly ListedFailure[] = []) {
    this.#kinds = kinds;
    this.#knownFailures = knownFailures.map((failure) => ({ ...failure, runs: 0 }));
  }

  add(stored: LedgerEntry): void {
    const entry: LedgerEntry = isAborted(stored) ? { ...stored, verdict: 'aborted' } : stored;
    this.#runs += 1;
    this.#virtualUs += entry.virtualUs;
    this.#events += entry.events;
    this.#verdicts.set(entry.verdict, (this.#verdicts.get(entry.verdict) ?? 0) + 1);
    const { run, met, isBehindKnown } = acceptKnownFailures(entry, this.#knownFailures);
    for (const place of met) this.#addKnownFailure(place, entry.seed);
    if (isFailedRun(run)) this.#addFailure(run, isBehindKnown);
    for (const [kind, { there, hit }] of Object.entries(entry.faultKinds)) {
      this.#kindsThere.add(kind, there > 0 ? 1 : 0);
      this.#kindsHit.add(kind, hit > 0 ? 1 : 0);
    }
    this.#evidence = sumEvidence([this.#evidence, entry.evidence ?? noEvidence]);
    if (!isWhole(entry)) return;
    this.#whole += 1;
    if (entry.traceWithoutHeader !== null) this.#addTrace(entry.traceWithoutHeader);
    for (const [name, times] of Object.entries(entry.sometimes)) this.#held.add(name, times > 0 ? 1 : 0);
    const vacuous = entry.findings.filter((finding) => finding.class === 'vacuous').map(({ property }) => property);
    for (const name of vacuous) if (!Object.hasOwn(entry.sometimes, name)) this.#lacked.add(name);
    for (const name of entry.unexercised) this.#unexercised.add(name);
  }

  #addTrace(trace: string): void {
    if (this.#firstTraces.has(trace)) this.#copies += 1;
    else if (this.#firstTraces.size < tracesMax) this.#firstTraces.add(trace);
  }

  #addKnownFailure(place: number, seed: number): void {
    const counted = this.#knownFailures[place]!;
    const firstSeed = Math.min(seed, counted.firstSeed ?? seed);
    this.#knownFailures[place] = { ...counted, runs: counted.runs + 1, firstSeed };
  }

  #addFailure(entry: LedgerEntry, isBehindKnown: boolean): void {
    const [first] = entry.findings;
    const shape = entry.shape ?? entry.verdict;
    const known = this.#failures.get(shape);
    if (known !== undefined && known.firstSeed < entry.seed) {
      this.#failures.set(shape, { ...known, runs: known.runs + 1 });
      return;
    }
    this.#failures.set(shape, {
      shape,
      verdict: entry.verdict,
      property: first?.property ?? '',
      message: first?.message ?? '',
      runs: (known?.runs ?? 0) + 1,
      firstSeed: entry.seed,
      ...(isBehindKnown && { isBehindKnown }),
    });
  }

  tally(): HuntTally {
    const whole = this.#whole;
    const names = this.#held.names;
    const failures = [...this.#failures.values()].filter(({ verdict }) => verdict !== 'aborted');
    const aborted = [...this.#failures.values()].filter(({ verdict }) => verdict === 'aborted');
    const kinds = [...new Set([...this.#kinds, ...this.#kindsThere.names])].sort(compareText);
    const never = new Set([
      ...names.filter((name) => this.#held.of(name) === 0),
      ...this.#lacked.names.filter((name) => this.#lacked.of(name) === whole),
      ...(whole === 0 ? [] : findUnjudged(this.#evidence)),
    ]);
    return {
      runs: this.#runs,
      copies: this.#copies,
      verdicts: this.#verdicts,
      failed: failures.reduce((sum, { runs }) => sum + runs, 0),
      failures: failures.sort((a, b) => b.runs - a.runs || a.firstSeed - b.firstSeed || compareText(a.shape, b.shape)),
      ...(aborted.length > 0 && { aborted: aborted.sort((a, b) => a.firstSeed - b.firstSeed) }),
      ...(this.#knownFailures.length > 0 && { knownFailures: [...this.#knownFailures] }),
      sometimes: names.map((name) => ({ name, rate: estimateOfCount(this.#held.of(name), whole) })),
      kinds: kinds.map((kind) => ({ kind, runsWith: this.#kindsThere.of(kind), runsHit: this.#kindsHit.of(kind) })),
      never: [...never],
      unexercised: this.#unexercised.names.filter((name) => this.#unexercised.of(name) === whole),
      evidence: this.#evidence,
      virtualUs: this.#virtualUs,
      events: this.#events,
    };
  }
}
