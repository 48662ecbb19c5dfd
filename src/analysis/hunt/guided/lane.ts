/**
 * Runs one lane of a guided hunt in a process of its own.
 *
 * The lane reports each find before it searches on, so a process that dies, hangs or runs out of memory loses none.
 */
import { assert } from '../../../kernel/assert.ts';
import { ownModule } from '../../../platform/own-processes.ts';
import { startMsMax, WorkerProcess } from '../../processes/worker-process.ts';
import type { HuntSettings } from '../conduct.ts';
import type { FromLane, LaneNews, LaneOrder, LaneSource, ToLane } from './lane-messages.ts';

/** `signal` ends the run under way. The lane then sends a last report. */
export type LaneOptions = Pick<HuntSettings, 'dataFolder' | 'timeMsMax' | 'signal'>;

/** The hunt that a lane works for. */
export interface LaneListener {
  /** Wall time in which further runs may begin. */
  readonly timeMsLeft: () => number;
  readonly hear: (lane: number, news: LaneNews) => void | Promise<void>;
}

type Answer = FromLane | LaneNews | { readonly kind: 'aborted' };

const entry = ownModule('./lane-process', import.meta.url);

/** With its young generation, its code and its buffers, a process with this heap stays below 1 GB. */
const memoryMebibytes = 640;

/** Time between two reports. It starts low, so that a short hunt has a curve too. */
const reportMs = { min: 100, max: 1_000 } as const;

/** Time between two corpora. A hunt that is killed loses no more than this. */
const corpusMs = 10_000;

/** How long a lane may take for its last report before its process is killed. */
const stopMsMax = 10_000;

export class Lane {
  readonly #options: LaneOptions;
  readonly #kill = new AbortController();
  readonly #process = new WorkerProcess<ToLane, FromLane>({ entry, memoryMebibytes, signal: this.#kill.signal });
  #isSearching = false;
  #killTimer: NodeJS.Timeout | undefined;

  /** Call `end` when the lane is no longer needed. */
  constructor(options: LaneOptions) {
    this.#options = options;
    if (options.signal.aborted) this.#stop();
    else options.signal.addEventListener('abort', this.#stop);
  }

  /** Runs an earlier find. */
  repeat(file: string, causeKey: string): Promise<Answer> {
    return this.#ask({ kind: 'repeat', file, causeKey }, this.#options.timeMsMax);
  }

  /** Searches until its runs or its time are used up, the signal aborts, or its process is lost. */
  async search({ file, text, overrides }: LaneSource, order: LaneOrder, listener: LaneListener): Promise<void> {
    const { signal, timeMsMax } = this.#options;
    const runsMax = order.runsMax ?? Number.MAX_SAFE_INTEGER;
    // Opening runs a scenario that has no `chaos`.
    let answer = await this.#ask({ kind: 'open', source: { file, text, overrides }, order }, startMsMax + timeMsMax);
    this.#isSearching = true;
    let corpusAtMs = performance.now();
    for (let turn = 1; answer.kind === 'ready' || answer.kind === 'report'; turn += 1) {
      const runs = answer.kind === 'report' ? answer.tally.runs : 0;
      // A lane makes a run even if its start has used up the time.
      const isLast = signal.aborted || runs >= runsMax || (runs > 0 && listener.timeMsLeft() <= 0);
      const wantsCorpus = isLast || performance.now() - corpusAtMs >= corpusMs;
      if (wantsCorpus) corpusAtMs = performance.now();
      const timeMs = Math.max(0, Math.min(turn * reportMs.min, reportMs.max, listener.timeMsLeft()));
      const request = { kind: 'advance', timeMs, runs: isLast ? 0 : runsMax - runs, wantsCorpus } as const;
      answer = await this.#ask(request, timeMsMax + reportMs.max);
      if (answer.kind !== 'report') break;
      await listener.hear(order.lane, answer);
      if (isLast) return;
    }
    assert(answer.kind !== 'repeated' && answer.kind !== 'ready', 'a lane answers a search with a report');
    if (answer.kind !== 'aborted') await listener.hear(order.lane, answer);
  }

  async end(): Promise<void> {
    this.#options.signal.removeEventListener('abort', this.#stop);
    clearTimeout(this.#killTimer);
    await this.#process.end();
  }

  readonly #stop = (): void => {
    if (!this.#isSearching) return this.#kill.abort();
    this.#process.notify({ kind: 'stop' });
    this.#killTimer = setTimeout(() => this.#kill.abort(), stopMsMax);
  };

  async #ask(question: ToLane, timeMsMax: number): Promise<Answer> {
    if (!this.#process.isStarted && question.kind !== 'setup') {
      const started = await this.#ask({ kind: 'setup', dataFolder: this.#options.dataFolder }, startMsMax);
      if (started.kind !== 'ready') return started;
    }
    const answer = await this.#process.ask(question, timeMsMax);
    if (answer === 'aborted') return { kind: 'aborted' };
    return 'lost' in answer ? { kind: 'lost', lost: answer.lost } : answer;
  }
}
