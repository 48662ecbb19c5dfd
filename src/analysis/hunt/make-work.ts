/**
 * Executes the runs of a hunt in processes of this machine: work in, ledger entries out.
 *
 * The planner, a local hunt or a worker of a queue, supplies work through a source and receives entries through a sink.
 * Calls on behalf of one process never overlap, but the sink may be called for several processes concurrently. A run
 * yields only a fingerprint; a failing run is repeated in full before the sink receives it.
 */
import { isDeepStrictEqual } from 'node:util';
import { wasStuck } from '../../platform/watchdog.ts';
import { abortedFigures, abortShape, lostFigures } from '../processes/lost.ts';
import { makeRuns, type LostRun, type MadeRun, type OrderedRun } from '../processes/worker-pool.ts';
import { asNondeterministic, endWordsOf, type LedgerEntry } from '../results/entry.ts';
import type { HuntSettings } from './conduct.ts';
import { isFailedRun } from './tally.ts';
import { huntKey, type HuntPlan, type HuntWork, type RunSink, type WorkSource } from './work.ts';

/** `signal` ends every process at once. */
export interface WorkOptions extends Pick<HuntSettings, 'jobs' | 'dataFolder' | 'timeMsMax' | 'signal'> {
  /** Heap of one process. */
  readonly memoryMebibytes: number;
}

/** The phase of a hunt that work belongs to. */
export interface WorkPhase {
  /** Whether known runs are executed again for comparison. */
  readonly repeats: boolean;
  /** Whether no further run is to be begun. */
  readonly isTimeUp: () => boolean;
}

/** Executes all work from a source: in local processes, as `makeWork` does, or with the help of other machines. */
export type WorkMaker = (
  plan: Pick<HuntPlan, 'code' | 'scenarios'>,
  source: WorkSource,
  sink: RunSink,
  options: WorkOptions & WorkPhase,
) => Promise<void>;

/** The id of a run that was lost before its scenario was resolved. */
export const noId = '0'.repeat(12);

/** Executes all work from the source. Throws what the source or the sink throws. */
export async function makeWork(
  plan: Pick<HuntPlan, 'code' | 'scenarios'>,
  source: WorkSource,
  sink: RunSink,
  options: WorkOptions,
): Promise<void> {
  const { jobs, dataFolder, memoryMebibytes, timeMsMax, signal } = options;
  const scenarios = plan.scenarios.map(({ roleFiles, text, file, overrides }) => ({
    roleFiles: roleFiles.map(({ path }) => path),
    text,
    file,
    overrides,
  }));
  const entryOf = (scenario: number, seed: number, outcome: MadeRun | LostRun): LedgerEntry => ({
    ...huntKey(plan, scenario, seed),
    attempts: 1,
    ...('lost' in outcome ? { id: noId, ...figuresOfLost(outcome) } : { id: outcome.id ?? noId, ...outcome.figures }),
  });
  // Full reruns are separate orders, so that each gets the whole time limit of a run.
  const inFull: OrderedRun[] = [];
  /** By scenario, the run that has written to a file of the user's. The rest of a queue's batch must not run. */
  const harmful = new Map<number, LedgerEntry>();
  const skips = async ({ scenario, seed }: OneSeed): Promise<boolean> => {
    const entry = harmful.get(scenario);
    if (entry !== undefined) await sink.ended({ ...entry, seed });
    return entry !== undefined;
  };
  const take = oneByOne(source, skips, ({ scenario, seed }): OrderedRun => ({
    order: { kind: 'seed', source: scenario, seed },
    ended: async (outcome) => {
      const entry = entryOf(scenario, seed, outcome);
      if (entry.shape === abortShape('userFile')) harmful.set(scenario, entry);
      if (entry.trace === null || !isFailedRun(entry)) return sink.ended(entry);
      inFull.push({
        order: { kind: 'seed', source: scenario, seed, inFull: true },
        ended: (again) => sink.ended(entryAfterRerun(entry, entryOf(scenario, seed, again))),
      });
    },
  }));
  const setup = { kind: 'setup', scenarios, dataFolder: dataFolder ?? null, measures: [], watchIntent: true } as const;
  await makeRuns(() => inFull.shift() ?? take(), { jobs, setup, timeMsMax, memoryMebibytes, signal });
}

function figuresOfLost(run: LostRun): MadeRun['figures'] {
  return run.abort === undefined ? lostFigures(run) : abortedFigures(run.abort, run.wallSeconds);
}

/** Fields that must match between two runs of one seed, regardless of their kind of digest. */
const repeatedFields = ['verdict', 'events', 'virtualUs', 'shape', 'faultHits', 'sometimes'] as const;

/** The entry of a failed run after its full rerun: the rerun's entry, marked nondeterministic if the two differ. */
function entryAfterRerun(first: LedgerEntry, full: LedgerEntry): LedgerEntry {
  const differing = repeatedFields.filter((field) => !isDeepStrictEqual(first[field], full[field]));
  if (full.shape === abortShape('userFile')) return full;
  // The full rerun is slower and may be lost for that reason alone; the original failure still counts.
  if (full.verdict === 'lost') return first;
  // An endless step is stuck both times. Otherwise the machine was slow once.
  if (wasStuck(first) !== wasStuck(full)) return wasStuck(first) ? full : first;
  if (differing.length === 0) return full;
  // The advice comes first, because a hunt's summary shortens the message.
  return asNondeterministic(
    full,
    'look for state that a role, expectation or trainer keeps between runs: ' +
      `the run ended as ${endWordsOf(first)}, but its full rerun ended as ${endWordsOf(full)} ` +
      `(they differ in ${differing.join(', ')}); orrery run --twice may show where`,
  );
}

type OneSeed = { readonly scenario: number; readonly seed: number };

/**
 * Seeds of a source one by one. Several processes may ask at a time; the source is asked for one piece after another.
 */
function oneByOne(
  source: WorkSource,
  skips: (one: OneSeed) => Promise<boolean>,
  ordered: (one: OneSeed) => OrderedRun,
): () => Promise<OrderedRun | undefined> {
  let work: HuntWork | undefined = { scenario: 0, seeds: [] };
  let place = 0;
  let last: Promise<unknown> = Promise.resolve();
  const next = async (): Promise<OrderedRun | undefined> => {
    while (work !== undefined && place >= work.seeds.length) {
      work = await source.take();
      place = 0;
    }
    if (work === undefined) return undefined;
    place += 1;
    const one = { scenario: work.scenario, seed: work.seeds[place - 1]! };
    return (await skips(one)) ? next() : ordered(one);
  };
  return () => {
    const answer = last.then(next);
    last = answer.catch(() => {});
    return answer;
  };
}
