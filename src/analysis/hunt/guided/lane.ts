/**
 * Runs one lane of a guided hunt in a process of its own.
 *
 * The lane reports each find before it searches on, so a process that dies, hangs or runs out of memory loses none.
 */
import { assert } from '../../../kernel/assert.ts';
import { ownModule } from '../../../platform/own-processes.ts';
import {
  startMsMax,
  startSpare,
  type ProcessOptions,
  type WorkerProcess,
  type WorkerProgram,
} from '../../processes/worker-process.ts';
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

/** The process of a lane. */
export type Lane = WorkerProcess<ToLane, FromLane>;

/** With its young generation, its code and its buffers, a process with this heap stays below 1 GB. */
const program: WorkerProgram = { entry: ownModule('./lane-process', import.meta.url), memoryMebibytes: 640 };

/** Time between two reports. It starts low, so that a short hunt has a curve too. */
const reportMs = { min: 100, max: 1_000 } as const;

/** Time between two corpora. A hunt that is killed loses no more than this. */
const corpusMs = 10_000;

/** Starts the process of the next lane ahead, as `startSpare` says. */
export const startSpareLane = (): (() => Promise<void>) => startSpare(program);

/** How the process of a lane is started and set up. */
export function laneProcessOptions({ dataFolder, signal }: LaneOptions): ProcessOptions<ToLane> {
  return { program, setup: { kind: 'setup', dataFolder }, signal };
}

/** Searches until the lane's runs or its time are used up, the signal aborts, or its process is lost. */
export async function searchInLane(
  lane: Lane,
  { file, text, overrides }: LaneSource,
  order: LaneOrder,
  listener: LaneListener,
  { signal, timeMsMax }: LaneOptions,
): Promise<void> {
  const runsMax = order.runsMax ?? Number.MAX_SAFE_INTEGER;
  // Opening runs a scenario that has no `chaos`.
  let answer = await lane.ask({ kind: 'open', source: { file, text, overrides }, order }, startMsMax + timeMsMax);
  let corpusAtMs = performance.now();
  let isLast = false;

  for (let turn = 1; answer !== 'aborted'; turn += 1) {
    if ('lost' in answer) {
      const { lost, abort } = answer;
      return listener.hear(order.lane, abort ? { kind: 'aborted', message: abort.message } : { kind: 'lost', lost });
    }
    assert(answer.kind !== 'repeated', 'a lane answers a search with a report');
    if (answer.kind !== 'ready') await listener.hear(order.lane, answer);
    if (isLast || answer.kind === 'refused') return;

    const runs: number = answer.kind === 'report' ? answer.tally.runs : 0;
    // A lane makes a run even if its start has used up the time.
    isLast = signal.aborted || runs >= runsMax || (runs > 0 && listener.timeMsLeft() <= 0);
    const wantsCorpus: boolean = isLast || performance.now() - corpusAtMs >= corpusMs;
    if (wantsCorpus) corpusAtMs = performance.now();
    const timeMs = Math.max(0, Math.min(turn * reportMs.min, reportMs.max, listener.timeMsLeft()));
    const request: ToLane = { kind: 'advance', timeMs, runs: isLast ? 0 : runsMax - runs, wantsCorpus };
    answer = await lane.ask(request, timeMsMax + reportMs.max, { kind: 'stop' });
  }
}
