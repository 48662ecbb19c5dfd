/**
 * The part of a worker that runs lanes of guided searches, each in a process, for as long as their coordinator wants.
 *
 * A lane waits until its report is in the database, so an outage loses no find.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LaneNews } from '../hunt/guided/lane-messages.ts';
import { laneProcessOptions, searchInLane, type Lane, type LaneOptions } from '../hunt/guided/lane.ts';
import { WorkerProcess } from '../processes/worker-process.ts';
import { heartbeatMs } from './batch-queue.ts';
import type { QueueLink } from './link.ts';
import type { ServingOptions } from './served-work.ts';
import { Intake, type PlannedBatch, type WorkerEnd } from './worker.ts';

export interface LaneWorkerOptions extends LaneOptions {
  readonly link: QueueLink;
  readonly serving: ServingOptions;
  /** The number of lanes at one time. */
  readonly jobs: number;
  readonly tell: (words: string) => void;
}

/** Polling interval while a process is free. */
const pollMs = 500;

export class LaneWorker {
  readonly #options: LaneWorkerOptions;
  readonly #intake: Intake;
  #lanes = 0;
  #runs = 0;

  constructor(options: LaneWorkerOptions) {
    const { link, serving, tell } = options;
    this.#options = options;
    this.#intake = new Intake({ queue: link.lanes, patience: link.patience, serving, tell });
  }

  /** What it has done so far. A lane counts as a batch. */
  get done(): Pick<WorkerEnd, 'batches' | 'runs'> {
    return { batches: this.#lanes, runs: this.#runs };
  }

  /** Runs lanes until none is waiting or running, or until `isOver`. Returns whether there was any. */
  async work(isOver: () => boolean): Promise<boolean> {
    const lanesBefore = this.#lanes;
    const running = new Set<Promise<unknown>>();
    const errors: unknown[] = [];
    const mustEnd = (): boolean => isOver() || errors.length > 0;
    const noteError = (error: unknown): undefined => void errors.push(error);
    do {
      const isFree = running.size < this.#options.jobs && !mustEnd();
      const batch = isFree ? await this.#intake.take().catch(noteError) : undefined;
      if (batch !== undefined) {
        const lane: Promise<unknown> = this.#serve(batch, mustEnd)
          .catch(noteError)
          .finally(() => running.delete(lane));
        running.add(lane);
      } else if (running.size > 0) {
        await sleep(pollMs);
      }
    } while (running.size > 0);
    if (errors.length > 0) throw errors[0];
    await this.#intake.tellForeign();
    return this.#lanes > lanesBefore;
  }

  /** A lane that this worker leaves early is finished too: the coordinator has its corpus, and offers further lanes. */
  async #serve(batch: PlannedBatch, isOver: () => boolean): Promise<void> {
    const { lanes, patience } = this.#options.link;
    await this.#search(batch, isOver);
    await patience.through(() => lanes.finish(batch.taken));
  }

  async #search({ taken, plan }: PlannedBatch, isOver: () => boolean): Promise<void> {
    const { link, signal, tell } = this.#options;
    const { lanes, searches, patience } = link;
    const { guided, seeds, work } = taken.batch;
    if (guided === undefined || !(await patience.through(() => searches.isWanted(guided.search)))) return;
    const { search, ...order } = guided;
    tell(`Searching lane ${order.lane} of ${work.name}.`);
    this.#lanes += 1;
    const unwanted = new AbortController();
    const options = { ...this.#options, signal: AbortSignal.any([signal, unwanted.signal]) };
    const lane: Lane = new WorkerProcess(laneProcessOptions(options));
    const beat = async (): Promise<void> => {
      const isTakenOver = (await lanes.keepAlive([taken])).length > 0;
      if (isTakenOver || !(await searches.isWanted(search))) unwanted.abort();
    };
    // The next report meets the same error as a failed heartbeat, and tells of it.
    const heartbeat = setInterval(() => void beat().catch(() => {}), heartbeatMs);
    let runs = 0;
    const hear = async (_lane: number, news: LaneNews): Promise<void> => {
      if (news.kind === 'report') ({ runs } = news.tally);
      await patience.through(() => searches.write(search, order.lane, news));
      if (!(await patience.through(() => searches.isWanted(search)))) unwanted.abort();
    };
    try {
      const timeMsLeft = (): number => (isOver() ? 0 : Infinity);
      await searchInLane(lane, plan.scenarios[0]!, { ...order, seed: seeds[0]! }, { hear, timeMsLeft }, options);
    } finally {
      clearInterval(heartbeat);
      this.#runs += runs;
      await lane.end();
    }
  }
}
