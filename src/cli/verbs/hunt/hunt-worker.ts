/**
 * `orrery hunt-worker`: takes batches of seeds and lanes of guided searches from a queue, and runs them.
 *
 * Results go first to the ledger of this machine and from there to the queue's database. Exit codes: 0 when
 * the queue was empty or the time was up; 2 when the queue cannot be used; 130 when it was interrupted, after
 * returning its batches. The verdicts of the runs do not affect the exit code.
 */
import { availableParallelism } from 'node:os';
import { memoryOfOneJob } from '../../../analysis/hunt/job-memory.ts';
import { makeWork } from '../../../analysis/hunt/make-work.ts';
import { LaneWorker } from '../../../analysis/queue/lane-worker.ts';
import { workerName, type QueueLink } from '../../../analysis/queue/link.ts';
import { Worker, type WorkerEnd } from '../../../analysis/queue/worker.ts';
import { Ledger } from '../../../analysis/results/ledger.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import type { HuntWorkerFlags, Surroundings } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { queueAddressOf } from '../../queue-address.ts';
import { withQueue } from '../../queue-link.ts';

/** Executes runs for the hunts of a queue. */
export async function huntWorker(flags: HuntWorkerFlags, { terminal, engine }: Surroundings): Promise<number> {
  const address = queueAddressOf(flags, terminal, 'orrery hunt-worker');
  if (address === undefined) {
    throw new CommandRefused('no queue was given: use --queue postgres://… or the variable ORRERY_QUEUE');
  }
  const { systems } = await engine();
  const fromMs = terminal.nowMs();
  const meanwhile = `results are kept in ${flags.ledger}`;
  const ended = await withQueue({ address, meanwhile, connectWithin: flags.connectWithin }, terminal, async (link) => {
    const ledger = await Ledger.open(flags.ledger);
    try {
      return await work(flags, terminal, { link, ledger, systems });
    } finally {
      ledger.close();
    }
  });
  return endWorker(ended, (terminal.nowMs() - fromMs) / 1_000, flags, terminal);
}

interface WorkerParts {
  readonly link: QueueLink;
  readonly ledger: Ledger;
  readonly systems: Awaited<ReturnType<Surroundings['engine']>>['systems'];
}

async function work(
  flags: HuntWorkerFlags,
  terminal: Terminal,
  { link, ledger, systems }: WorkerParts,
): Promise<WorkerEnd> {
  const { jobs = availableParallelism(), quiet = false } = flags;
  const dataFolder = dataFoldersOf(terminal.environment);
  const making = { jobs, dataFolder, memoryMebibytes: memoryOfOneJob(jobs), timeMsMax: flags.runSeconds * 1_000 };
  const tell = (words: string): void => {
    if (!quiet) terminal.words(words);
  };
  tell(`Taking work from ${link.shown}, in ${jobs} ${jobs === 1 ? 'process' : 'processes'}.`);
  const serving = { folder: process.cwd(), systems, dataFolder };
  const lanes = new LaneWorker({ ...making, link, serving, tell, signal: terminal.interrupted });
  const worker = new Worker({
    queue: link.queue,
    results: link.results,
    patience: link.patience,
    serving,
    otherWork: (isOver) => lanes.work(isOver),
    worker: workerName(),
    makeRuns: (plan, source, sink, signal) => makeWork(plan, source, sink, { ...making, signal }),
    keep: async (entry) => void ledger.record(entry),
    recall: (code, scenario, seed) => {
      const entry = ledger.find({ code, scenario, seed });
      return entry?.verdict === 'lost' ? undefined : entry;
    },
    idleMsMax: flags.once === true ? 0 : (flags.idle ?? Infinity),
    timeMsBudget: flags.minutes === undefined ? Infinity : flags.minutes * 60_000,
    signal: terminal.interrupted,
    tell,
  });
  const { batches, runs, undelivered } = await worker.run();
  return { batches: batches + lanes.done.batches, runs: runs + lanes.done.runs, undelivered };
}

/** `worker=done batches=12 runs=118 undelivered=0 wall=60.123` */
function endWorker(
  { batches, runs, undelivered }: WorkerEnd,
  wallSeconds: number,
  flags: HuntWorkerFlags,
  terminal: Terminal,
): number {
  const { aborted } = terminal.interrupted;
  if (undelivered > 0) {
    const when = 'a worker that uses this ledger delivers them when it is handed their batch';
    terminal.words(`${undelivered} results are in ${flags.ledger} and not in the queue; ${when}.`);
  }
  terminal.result(
    `worker=${aborted ? 'interrupted' : 'done'} batches=${batches} runs=${runs} undelivered=${undelivered} wall=${wallSeconds.toFixed(3)}`,
  );
  return aborted ? exitCodes.interrupted : exitCodes.pass;
}
