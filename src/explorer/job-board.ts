/**
 * Runs the server's jobs one after another, and reports their progress to subscribers.
 *
 * A job's work is a function that gets a signal and a way to report; this file only queues, cancels and
 * remembers jobs.
 */
import type { Job, LiveMessage } from './api.ts';
import { RequestRefused } from './request-refused.ts';

/** The work of a job. It resolves with the run to open, or rejects with an error whose message is for the user. */
export type Work = (signal: AbortSignal, report: Report) => Promise<Pick<Job, 'run' | 'verdict'>>;

export interface Report {
  /** The job's own id. */
  readonly id: string;
  /** Reports a change of the job; changes are passed on a few times a second. */
  readonly job: (change: Partial<Job>) => void;
  readonly tell: (message: LiveMessage) => void;
}

/** The data of a job that are known before it begins. */
export type JobTitle = Pick<Job, 'scenario' | 'seed' | 'world' | 'branchOf'>;

interface Entry {
  job: Job;
  readonly work: Work;
  readonly cancellation: AbortController;
  reportedMs: number;
}

/** Maximum number of remembered jobs, and of waiting ones. */
const entriesMax = 100;
const waitingMax = 20;

const msBetweenReports = 100;

export class JobBoard {
  readonly #entries = new Map<string, Entry>();
  readonly #listeners = new Set<(message: LiveMessage) => void>();
  #count = 0;
  #isBusy = false;

  list(): Job[] {
    return [...this.#entries.values()].map(({ job }) => job).toReversed();
  }

  /** Reports the state of each job, and then each change. Returns the function that ends the subscription. */
  subscribe(listener: (message: LiveMessage) => void): () => void {
    for (const { job } of this.#entries.values()) listener({ type: 'job', job });
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  start(title: JobTitle, work: Work): Job {
    const waiting = this.list().filter(({ state }) => state === 'waiting').length;
    if (waiting >= waitingMax) {
      throw new RequestRefused(429, `${waiting} runs are already waiting; cancel some of them first`);
    }
    const job: Job = {
      job: String((this.#count += 1)),
      ...title,
      state: 'waiting',
      message: '',
      events: 0,
      atUs: 0,
      round: null,
      rounds: null,
      measures: {},
      run: null,
      verdict: null,
    };
    this.#entries.set(job.job, { job, work, cancellation: new AbortController(), reportedMs: 0 });
    const oldest = [...this.#entries.values()].find(({ job: { state } }) => state === 'ended' || state === 'refused');
    if (this.#entries.size > entriesMax && oldest !== undefined) this.#entries.delete(oldest.job.job);
    this.#tell({ type: 'job', job });
    void this.#workOn();
    return job;
  }

  /** Ends a job: a running one is interrupted and keeps its results so far. */
  cancel(id: string): Job {
    const entry = this.#entries.get(id);
    if (entry === undefined) throw new RequestRefused(404, `there is no job ${id}`);
    entry.cancellation.abort();
    if (entry.job.state === 'waiting') {
      this.#change(entry, { state: 'refused', message: 'It was cancelled before it began.' });
    }
    return entry.job;
  }

  /** Ends all jobs without waiting. A queued job never begins, because its run would replace an earlier one. */
  close(): void {
    this.#listeners.clear();
    for (const { job } of this.#entries.values()) {
      if (job.state === 'waiting' || job.state === 'running') this.cancel(job.job);
    }
  }

  async #workOn(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    for (let next = this.#next(); next !== undefined; next = this.#next()) await this.#run(next);
    this.#isBusy = false;
  }

  #next(): Entry | undefined {
    return [...this.#entries.values()].find(({ job }) => job.state === 'waiting');
  }

  async #run(entry: Entry): Promise<void> {
    this.#change(entry, { state: 'running' });
    try {
      const end = await entry.work(entry.cancellation.signal, {
        id: entry.job.job,
        job: (change) => this.#progress(entry, change),
        tell: (message) => this.#tell(message),
      });
      this.#change(entry, { ...end, state: 'ended' });
    } catch (error) {
      this.#change(entry, {
        state: 'refused',
        run: null,
        message: error instanceof Error ? error.message : String(error),
      });
    }
  }

  #progress(entry: Entry, change: Partial<Job>): void {
    entry.job = { ...entry.job, ...change };
    const nowMs = performance.now();
    if (nowMs - entry.reportedMs < msBetweenReports) return;
    entry.reportedMs = nowMs;
    this.#tell({ type: 'job', job: entry.job });
  }

  #change(entry: Entry, change: Partial<Job>): void {
    entry.job = { ...entry.job, ...change };
    this.#tell({ type: 'job', job: entry.job });
  }

  #tell(message: LiveMessage): void {
    for (const listener of this.#listeners) listener(message);
  }
}
