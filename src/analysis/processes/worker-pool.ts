/**
 * Executes runs in a pool of processes, each of which takes one run after another.
 *
 * It uses processes rather than threads because a run can bring down its whole process: by exhausting memory, in a
 * native library, or with a step that never ends. Such a run is reported as lost with a reason, its process is
 * replaced, and the others continue. Results do not depend on which process executes which run. Work is pulled from a
 * source one run at a time, so the source may be endless or remote.
 */
import { assert } from '../../kernel/assert.ts';
import { ownModule } from '../../platform/own-processes.ts';
import type { FromProcess, ProcessSetup, RunFigures, RunOrder, ToProcess } from './process-messages.ts';
import { superviseWorkers } from './supervise.ts';
import type { LostRun } from './worker-process.ts';

/** A completed run. */
export interface MadeRun {
  readonly figures: RunFigures;
  /** The run's id where its process resolved it, else null. */
  readonly id: string | null;
}

export type { LostRun };

/** A run to execute, and the callback that gets its result. */
export interface OrderedRun {
  readonly order: RunOrder;
  readonly ended: (outcome: MadeRun | LostRun) => void | Promise<void>;
}

/** Hands out runs one by one; undefined when there are no more. */
export type TakeRun = () => OrderedRun | undefined | Promise<OrderedRun | undefined>;

export interface MakingOptions {
  /** Number of concurrent processes. */
  readonly jobs: number;
  readonly setup: ProcessSetup;
  /** Wall time after which a run counts as hung. */
  readonly timeMsMax: number;
  /** Heap of one process. */
  readonly memoryMebibytes: number;
  /** Ends every process at once. */
  readonly signal: AbortSignal;
}

/**
 * Executes runs until the source is exhausted or the signal aborts. Rethrows errors of the source and of `ended`
 * callbacks.
 */
export function makeRuns(take: TakeRun, options: MakingOptions): Promise<void> {
  const program = { entry: ownModule('./run-process', import.meta.url), memoryMebibytes: options.memoryMebibytes };
  return superviseWorkers<ToProcess, FromProcess>({ ...options, program }, async (workers, signal) =>
    workers.map(async (worker) => {
      for (let run = await take(); run !== undefined && !signal.aborted; run = await take()) {
        const outcome = await worker.ask({ kind: 'run', order: run.order }, options.timeMsMax);
        if (outcome === 'aborted') continue;
        assert('lost' in outcome || outcome.kind === 'ended', 'a process answers a run with its figures');
        await run.ended(outcome as MadeRun | LostRun);
      }
      await worker.end(); // Frees its memory while the others work on.
    }),
  );
}
