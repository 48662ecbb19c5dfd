/** Joins the reports of the lanes of one search. Pure. A report that comes twice changes nothing. */
import { sumEvidence } from '../../results/evidence.ts';
import { SituationCurve } from '../../search/counts.ts';
import type { SearchTally } from '../../search/types.ts';
import type { LaneReport } from './lane-messages.ts';

/** The union counts at most this many situations, which take about 200 MB. */
export const situationsMax = 4_000_000;
const severalLanes = -1;

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** Joins the values that records have under the same key. */
function joined<T>(records: readonly Readonly<Record<string, T>>[], join: (values: T[]) => T): Record<string, T> {
  const entries = records.flatMap((record) => Object.entries(record));
  const groups = [...Map.groupBy(entries, ([key]) => key)];
  return Object.fromEntries(groups.map(([key, group]) => [key, join(group.map(([, value]) => value))]));
}

const commonTo = ([first = [], ...others]: readonly (readonly string[])[]): string[] =>
  first.filter((name) => others.every((names) => names.includes(name)));

export class MergedTally {
  readonly #lanes = new Map<number, Pick<LaneReport, 'tally' | 'processorSeconds'>>();
  /** For each situation, the only lane that has met it, or `severalLanes`. */
  readonly #metBy = new Map<number, number>();
  #sharedSituations = 0;
  readonly #curve = new SituationCurve();

  /** Returns false for a report that is behind an earlier one, as those of a lane that has begun again are. */
  add(lane: number, report: Pick<LaneReport, 'tally' | 'situations' | 'processorSeconds'>): boolean {
    const { tally, situations, processorSeconds } = report;
    for (const situation of situations) this.#meet(lane, situation);
    if (tally.runs < (this.#lanes.get(lane)?.tally.runs ?? 1)) return false;
    this.#lanes.set(lane, { tally, processorSeconds });
    this.#curve.add(this.runs, this.situations);
    return true;
  }

  get lanes(): number {
    return this.#lanes.size;
  }

  get runs(): number {
    return sum(this.#all('runs'));
  }

  get situations(): number {
    return Math.max(this.#metBy.size, ...this.#all('situations'));
  }

  get processorSeconds(): number {
    return sum([...this.#lanes.values()].map(({ processorSeconds }) => processorSeconds));
  }

  tally(): SearchTally {
    const [first] = this.#lanes.values();
    if (first !== undefined && this.lanes === 1) return first.tally;
    const { runs, situations } = this;
    const knownFailures = this.#all('knownFailures').filter((counts) => counts !== undefined);
    return {
      runs,
      wholeRuns: sum(this.#all('wholeRuns')),
      resumedRuns: sum(this.#all('resumedRuns')),
      unconfirmed: sum(this.#all('unconfirmed')),
      firstUnconfirmed: this.#all('firstUnconfirmed').find((words) => words !== '') ?? '',
      events: sum(this.#all('events')),
      strategies: joined(this.#all('strategies'), (tallies) => ({
        runs: sum(tallies.map((tally) => tally.runs)),
        events: sum(tallies.map((tally) => tally.events)),
        situations: sum(tallies.map((tally) => tally.situations)),
      })),
      situations,
      situationsMetOnce: Math.min(sum(this.#all('situationsMetOnce')), situations - this.#sharedSituations),
      curve: this.#curve.endAt(runs, situations),
      faultsMax: Math.max(0, ...this.#all('faultsMax')),
      faultKinds: joined(this.#all('faultKinds'), (counts) => ({
        there: sum(counts.map(({ there }) => there)),
        hit: sum(counts.map(({ hit }) => hit)),
      })),
      sometimes: joined(this.#all('sometimes'), sum),
      idleFaults: commonTo(this.#all('idleFaults')),
      unexercised: commonTo(this.#all('unexercised')),
      evidence: sumEvidence(this.#all('evidence')),
      inputs: joined(this.#all('inputs'), (counts) => joined(counts, sum)),
      failures: joined(this.#all('failures'), sum),
      ...(knownFailures.length > 0 && { knownFailures: joined(knownFailures, sum) }),
      bounds: first?.tally.bounds ?? '',
      areBoundsAssumed: first?.tally.areBoundsAssumed ?? false,
    };
  }

  #all<Key extends keyof SearchTally>(key: Key): SearchTally[Key][] {
    return [...this.#lanes.values()].map(({ tally }) => tally[key]);
  }

  #meet(lane: number, situation: number): void {
    const key = situation | 0; // V8 stores a signed integer without allocating.
    const earlier = this.#metBy.get(key);
    if (earlier === undefined) {
      if (this.#metBy.size < situationsMax) this.#metBy.set(key, lane);
    } else if (earlier !== lane && earlier !== severalLanes) {
      this.#metBy.set(key, severalLanes);
      this.#sharedSituations += 1;
    }
  }
}
