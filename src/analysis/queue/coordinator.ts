/**
 * The coordinator: puts the work of a hunt into a queue and collects the workers' results.
 *
 * It replaces the processes of a local hunt: work comes from a source and entries go to a sink. It bounds the number of
 * batches in flight, so that a stopped hunt leaves few behind. The results do not depend on which worker executed a run
 * or how often the run was started.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { createAbort } from '../../kernel/verdicts/aborts.ts';
import { noId } from '../hunt/make-work.ts';
import type { HuntPlan, RunSink, WorkSource } from '../hunt/work.ts';
import { abortedFigures, lostFigures } from '../processes/lost.ts';
import type { LedgerEntry } from '../results/entry.ts';
import type { BatchQueue, BatchState } from './batch-queue.ts';
import { batchId, batchesOf, type Batch, type QueuedWork } from './batch.ts';
import { isAway, type Patience } from './outage.ts';
import type { ResultTable } from './results.ts';
import { queuedWork } from './served-work.ts';

export interface CoordinatorOptions {
  readonly queue: BatchQueue;
  readonly results: ResultTable;
  readonly patience: Patience;
  /** The working folder, absolute. */
  readonly folder: string;
  readonly seedsPerBatch: number;
  /** How long a worker may be silent before its batches go to others; whole seconds. */
  readonly takeOverAfterSeconds: number;
  /** Whether the runs are repeats, for comparison. */
  readonly repeats: boolean;
  /** Whether no further run is to be begun. */
  readonly isTimeUp: () => boolean;
  readonly signal: AbortSignal;
  readonly tell: (words: string) => void;
}

/** A batch in flight, with the seeds that have no result yet. */
interface SentBatch {
  readonly batch: Batch;
  readonly missing: Set<number>;
}

/** Maximum seeds in flight: enough for hundreds of workers, and few enough to query in one statement. */
const seedsUnderWayMax = 5_000;

/** Polling interval for results, and minimum polling interval for batch states. */
const pollMs = 300;
const statesMs = 3_000;

/** After this long without a result, the coordinator reports that it is waiting. */
const silenceMs = 60_000;

export class Coordinator {
  readonly #options: CoordinatorOptions;
  readonly #works: readonly QueuedWork[];
  readonly #source: WorkSource;
  readonly #sink: RunSink;
  readonly #sent = new Map<string, SentBatch>();
  /** Every seed that was sent, by scenario digest, for a final check for nondeterminism alarms. */
  readonly #asked = new Map<string, number[]>();
  #drained = false;
  #statesAtMs = 0;
  #resultAtMs = performance.now();

  constructor(
    plan: Pick<HuntPlan, 'code' | 'scenarios'>,
    source: WorkSource,
    sink: RunSink,
    options: CoordinatorOptions,
  ) {
    this.#options = options;
    this.#source = source;
    this.#sink = sink;
    this.#works = plan.scenarios.map((scenario) => queuedWork(plan.code, scenario, options.folder));
  }

  /** Resolves when all work from the source has results, time is up, or the signal aborts. */
  async run(): Promise<void> {
    const { signal, isTimeUp } = this.#options;
    try {
      while (!signal.aborted) {
        await this.#send();
        await this.#gather();
        if (this.#sent.size === 0 && this.#drained) return await this.#lateAlarms();
        if (isTimeUp()) return;
        await this.#lookAtBatches();
        this.#tellSilence();
        await sleep(pollMs, undefined, { signal }).catch(() => {});
      }
    } catch (error) {
      if (!signal.aborted || !isAway(error)) throw error;
    } finally {
      await this.#withdraw();
    }
  }

  /** Passes an awaited result to the sink. Local results come here before they are in the database. */
  async fold(entry: LedgerEntry): Promise<void> {
    for (const [id, { batch, missing }] of this.#sent) {
      if (batch.work.scenario !== entry.scenario || batch.work.code !== entry.code || !missing.delete(entry.seed)) {
        continue;
      }
      if (missing.size === 0) this.#sent.delete(id);
      this.#resultAtMs = performance.now();
      await this.#sink.ended(entry);
    }
  }

  get #seedsUnderWay(): number {
    return [...this.#sent.values()].reduce((sum, { missing }) => sum + missing.size, 0);
  }

  /** Takes work from the source until enough of it is under way. */
  async #send(): Promise<void> {
    const { seedsPerBatch, isTimeUp } = this.#options;
    const room = seedsUnderWayMax - this.#seedsUnderWay;
    if (this.#drained || room < seedsPerBatch || isTimeUp()) return;
    const seedsOf = new Map<QueuedWork, number[]>();
    for (let taken = 0; taken < room;) {
      const piece = await this.#source.take();
      if (piece === undefined) {
        this.#drained = true;
        break;
      }
      const work = this.#works[piece.scenario]!;
      const seeds = seedsOf.get(work) ?? [];
      seeds.push(...piece.seeds);
      seedsOf.set(work, seeds);
      taken += piece.seeds.length;
    }
    for (const [work, seeds] of seedsOf) await this.#sendSeeds(work, seeds);
  }

  /** Results that are in the database already are taken from there; the rest is sent. */
  async #sendSeeds(work: QueuedWork, seeds: readonly number[]): Promise<void> {
    const { results, patience, repeats, seedsPerBatch } = this.#options;
    this.#asked.set(work.scenario, [...(this.#asked.get(work.scenario) ?? []), ...seeds]);
    if (!repeats) await patience.through(() => results.forgetLost(work, seeds));
    const known = repeats ? new Set<number>() : await patience.through(() => results.known(work, seeds));
    // Known seeds form batches that are never sent; the next poll finds their results.
    const batches = batchesOf(
      work,
      seeds.filter((seed) => !known.has(seed)),
      { repeats, seedsPerBatch },
    );
    for (const batch of batchesOf(
      work,
      seeds.filter((seed) => known.has(seed)),
      { repeats, seedsPerBatch },
    )) {
      this.#await(batch);
    }
    await this.#sendBatches(batches);
  }

  /**
   * Sends batches. A batch that ended earlier is deleted and sent again, because some of its results are needed now.
   */
  async #sendBatches(batches: readonly Batch[]): Promise<void> {
    const { queue, patience, takeOverAfterSeconds } = this.#options;
    if (batches.length === 0) return;
    const ids = batches.map(batchId);
    const states = await patience.through(() => queue.states(ids));
    const ended = ids.filter((id) => isEnded(states.get(id)));
    await patience.through(() => queue.forget(ended));
    for (const batch of batches) this.#await(batch);
    await patience.through(() => queue.send(batches, takeOverAfterSeconds));
  }

  #await(batch: Batch): void {
    this.#sent.set(batchId(batch), { batch, missing: new Set(batch.seeds) });
  }

  /**
   * Collects new results. Repeats already have results from their first run, so their batch state is polled instead.
   */
  async #gather(): Promise<void> {
    if (this.#options.repeats) return;
    for (const work of this.#works) {
      const wanted = this.#missingOf(work);
      if (wanted.length > 0) await this.#takeResults(work, wanted);
    }
  }

  #missingOf(work: QueuedWork): number[] {
    return [...this.#sent.values()].flatMap(({ batch, missing }) =>
      batch.work.scenario === work.scenario ? [...missing] : [],
    );
  }

  async #takeResults(work: QueuedWork, seeds: readonly number[]): Promise<void> {
    const { results, patience } = this.#options;
    let wanted = seeds;
    while (wanted.length > 0) {
      const asked = wanted;
      const entries = await patience.through(() => results.read(work, asked));
      if (entries.length === 0) return;
      for (const entry of entries) await this.fold(entry);
      const taken = new Set(entries.map(({ seed }) => seed));
      wanted = asked.filter((seed) => !taken.has(seed));
    }
  }

  /** Polls the batch states, to avoid waiting for a batch that ended or disappeared without all of its results. */
  async #lookAtBatches(): Promise<void> {
    const { queue, patience, repeats } = this.#options;
    // Only the state of its batch shows that a repeat is done.
    const betweenMs = repeats ? pollMs : statesMs;
    if (this.#sent.size === 0 || performance.now() - this.#statesAtMs < betweenMs) return;
    this.#statesAtMs = performance.now();
    const ids = [...this.#sent.keys()];
    const states = await patience.through(() => queue.states(ids));
    // Query the results after the states, so that results written in between are counted.
    await this.#gather();
    for (const id of ids) {
      const sent = this.#sent.get(id);
      const state = states.get(id);
      if (sent === undefined || state === 'waiting' || state === 'active') continue;
      if (repeats && state === 'completed') await this.#takeRepeats(sent);
      else if (state === 'failed' || state === 'cancelled') await this.#giveUp(sent, state);
      else await this.#sendBatches([sent.batch]);
    }
  }

  /** Reports the alarm for each repeat that differed, and the stored result for the others. */
  async #takeRepeats({ batch: { work, seeds } }: SentBatch): Promise<void> {
    const { results, patience } = this.#options;
    for (const entry of await patience.through(() => results.alarms(work, seeds))) await this.fold(entry);
    await this.#takeResults(work, seeds);
  }

  async #giveUp({ batch, missing }: SentBatch, state: 'failed' | 'cancelled'): Promise<void> {
    const {
      work: { code, scenario },
    } = batch;
    const lost =
      state === 'failed' ? 'died with every worker that had its batch' : 'had a batch that no worker could read';
    const figures =
      state === 'failed'
        ? abortedFigures(createAbort('killed', `its process ${lost}`), 0)
        : lostFigures({ lost, wallSeconds: 0 });
    for (const seed of batch.seeds.filter((one) => missing.has(one))) {
      await this.fold({ code, scenario, seed, attempts: 1, id: noId, ...figures });
    }
  }

  /** A run that two workers executed may have raised an alarm after its result was collected. */
  async #lateAlarms(): Promise<void> {
    const { results, patience, repeats } = this.#options;
    if (repeats) return;
    for (const work of this.#works) {
      const seeds = this.#asked.get(work.scenario) ?? [];
      for (const entry of await patience.through(() => results.alarms(work, seeds))) await this.#sink.ended(entry);
    }
  }

  #tellSilence(): void {
    if (performance.now() - this.#resultAtMs < silenceMs) return;
    this.#resultAtMs = performance.now();
    const silence = `none has had a result for ${silenceMs / 1_000} s`;
    this.#options.tell(
      `${this.#sent.size} batches are in the queue, and ${silence}: is there a worker with this code?`,
    );
  }

  /** Batches that no worker has begun are withdrawn; an outage leaves them, and the same hunt finds them again. */
  async #withdraw(): Promise<void> {
    const ids = [...this.#sent.keys()];
    if (ids.length > 0) await this.#options.queue.withdraw(ids).catch(() => {});
  }
}

const isEnded = (state: BatchState | undefined): boolean =>
  state === 'completed' || state === 'failed' || state === 'cancelled';
