/**
 * What a trainer process costs beyond its own work: a Python trainer returns the weights that it was given.
 *
 * `call` is the exchange with the process. `checked and kept` adds the checks of the reply and its file in a run
 * folder. Left out is what every model pays: the update and its SHA-256. Both are the processor time of the two
 * processes together; the trainer reports its own in the place of a loss.
 */
import { InlineRunner } from '../../src/compute/inline-runner.ts';
import { ProgramRunner } from '../../src/compute/program-runner.ts';
import { assert } from '../../src/kernel/assert.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import type { ProgramAnswer } from '../../src/kernel/user-code/programs.ts';
import { trainTask } from '../../src/ml/tasks/training-tasks.ts';
import { initializeRequest, trainByProcess } from '../../src/ml/training/trainer-calls.ts';
import { temporaryPlace } from '../../src/platform/guard.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { AnswersInFolder } from '../../src/platform/subprocesses/kept-answers.ts';
import { ProgramPool } from '../../src/platform/subprocesses/program-pool.ts';
import type { Figure } from './figure.ts';
import { firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const echo = `import numpy, orrery_trainer, time
initialize = lambda job: dict(w=numpy.zeros(1))
train = lambda weights, job: (weights, dict(loss=time.process_time()))
orrery_trainer.serve(initialize, train, None)`;
const data = {
  channels: 1,
  height: 1,
  width: 8,
  classes: 2,
  labels: new Uint8Array(32),
  values: new Float32Array(256),
};
const warmUps = 3;

class TimedPool extends ProgramPool {
  readonly times: number[] = [];
  #trainerMs = 0;

  usedMs(): number {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000 + this.#trainerMs;
  }

  override async call(...parameters: Parameters<ProgramPool['call']>): Promise<ProgramAnswer> {
    const began = this.usedMs();
    const answer = await super.call(...parameters);
    if ('head' in answer) this.#trainerMs = 1_000 * Number(answer.head['loss']);
    this.times.push(this.usedMs() - began);
    return answer;
  }
}

async function timesOf(count: number, calls: number): Promise<Record<string, readonly number[]>> {
  const command = `"\${ORRERY_PYTHON:-python3}" -c '${echo}'`;
  const definition = {
    key: 'trainer',
    command,
    processes: 1,
    timeoutMs: 60_000,
    opening: () => initializeRequest(data, 1),
  };
  const [place, blobs] = [temporaryPlace('bench'), new BlobStore(sha256Node)];
  const pool = new TimedPool({ ...definition, folder: place.path });
  const program = new ProgramRunner({ definition, pool, digest: '' }, new AnswersInFolder(place.path));
  const runner = program.beside(() => new InlineRunner(blobs))(blobs);
  const model = {
    name: 'process',
    tensors: [{ name: 'w', shape: [count] }],
    inputs: data.width,
    classes: data.classes,
  } as const;
  const weights = new Float32Array(count).fill(0.5);
  const options = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch: 32, rate: 0.1, momentum: 0 };
  const training = { ...trainTask, run: () => trainByProcess(model, weights, data, options).loss };
  const task: number[] = [];
  try {
    for (let round = 1; round <= warmUps + calls; round += 1) {
      const began = pool.usedMs();
      const job = runner.begin(training, { model, round });
      await job.ready();
      assert('result' in job.answer()!, () => `${program.notes.join(' ')} (ORRERY_PYTHON names a Python with NumPy)`);
      task.push(pool.usedMs() - began);
    }
    return { call: pool.times, 'checked and kept': task };
  } finally {
    await program.close();
    place.remove();
  }
}

export async function trainerFigures(repeat: number): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const [size, count, calls] of firstIfTiny([
    ['1k', 1e3, 200],
    ['1M', 1e6, 30],
    ['10M', 1e7, 7],
  ] as const)) {
    for (const [what, times] of Object.entries(await timesOf(count, Math.max(repeat, calls)))) {
      figures.push({
        name: `trainer, ${size} weights`,
        what,
        unit: 'ms',
        digits: 2,
        spread: spreadOf(times.slice(warmUps)),
      });
    }
  }
  return figures;
}
