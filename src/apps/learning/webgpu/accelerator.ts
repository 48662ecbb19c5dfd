/**
 * Runs local training on a WebGPU device, beside the runner of all other tasks.
 *
 * The results of a device never enter a task cache. When the device fails, the WebAssembly kernels take over the same
 * task, and a later task asks for a device again.
 */
import * as Schema from 'effect/Schema';
import type { TaskJob, TaskAnswer, TaskRunner } from '../../../host/task-runner.ts';
import { present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { BackendUnavailable, deviceFailed, TaskRefused, type TaskPlacement } from '../../../kernel/node/tasks.ts';
import { forEachBlobRef, type BlobRef, type BlobStore } from '../../../kernel/storage/blobs.ts';
import { backOff } from '../../../kernel/time.ts';
import { DeviceFailure, webGpuNumerics } from '../../../ml/backend.ts';
import { Model } from '../../../ml/models/models.ts';
import { whyNotOnDevice } from '../../../ml/webgpu/step-plan.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { Accelerator } from '../../../scenario/services.ts';
import type { DeviceHolder } from './held-device.ts';
import { deviceTaskOf, type DeviceTask } from './train-task.ts';

type Sections = Readonly<Record<string, ValueMap>>;

const pauseMsMax = 600_000;

/** Throws `BackendUnavailable` unless WebGPU can train what these prepared sections describe. */
function requireTraining(sections: Sections, registry: Registry): void {
  const reasons = Object.entries(sections).flatMap(([key, section]) => {
    const { model } = section;
    return Schema.is(Model)(model)
      ? [whyNotOnDevice(model) ?? registry.sections.get(key)?.whyNotAccelerated?.(section)]
      : [];
  });
  if (reasons.includes(undefined)) return;
  const reason = reasons[0] ?? 'it trains no model, or its nodes must repeat each training bit for bit';
  throw new BackendUnavailable(`cannot train this scenario through WebGPU: ${reason}`);
}

/** One device for the nodes of a process. It trains one task at a time. */
export class WebGpuAccelerator implements Accelerator {
  readonly numerics = webGpuNumerics;
  readonly #makeHolder: () => DeviceHolder;
  readonly #changed: (placement: TaskPlacement) => void;
  #held: DeviceHolder | undefined;
  #placement: TaskPlacement = { failure: 'no device was asked for yet' };
  #failures = 0;
  #retryAtMs = 0;
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  /** `changed` is called when a device was taken, or has failed. */
  constructor(makeHolder: () => DeviceHolder, changed: (placement: TaskPlacement) => void = () => {}) {
    this.#makeHolder = makeHolder;
    this.#changed = changed;
  }

  get placement(): TaskPlacement {
    return this.#placement;
  }

  async open(sections: Sections, registry: Registry): Promise<void> {
    requireTraining(sections, registry);
    try {
      await this.#device();
    } catch (error) {
      throw error instanceof DeviceFailure
        ? new BackendUnavailable(`cannot train through WebGPU: ${error.message}`)
        : error;
    }
  }

  warmUp(): void {
    this.#last = this.#last.then(() => this.#try(async () => undefined));
  }

  beside(others: TaskRunner, blobs: BlobStore, placed: (placement: TaskPlacement) => void = () => {}): TaskRunner {
    return {
      clear: () => others.clear?.(),
      trouble: () => others.trouble?.(),
      begin: (task, input, caller, asker) => {
        const onDevice = deviceTaskOf(task, input);
        if (onDevice === undefined) return others.begin(task, input, caller, asker);
        const compute = computation(onDevice, input, blobs);
        let job: Pick<TaskJob, 'answer'> | undefined;
        const tried = this.#last.then(async () => {
          const [computed, placement] = await this.#try(compute);
          if (!this.#isClosed) placed(placement);
          return computed;
        });
        this.#last = tried.catch(() => {});
        const done = tried.then(async (computed) => {
          if (computed !== undefined || this.#isClosed || caller?.signal?.aborted === true) {
            return void (job = computed ?? { answer: () => ({ refused: deviceFailed }) });
          }
          const fallback = others.begin(task, input, caller, asker);
          await fallback.ready();
          job = fallback;
        });
        done.catch(() => {}); // Only a node that still waits for the job gets the error.
        return { answer: () => tagged(job?.answer()), ready: () => done };
      },
    };
  }

  /** Gives no result where there is no working device. */
  async #try<Result>(
    compute: (device: DeviceHolder) => Promise<Result>,
  ): Promise<readonly [Result | undefined, TaskPlacement]> {
    const beganMs = performance.now();
    if (this.#isClosed || beganMs < this.#retryAtMs) return [undefined, this.#placement];
    try {
      const device = await this.#device();
      const placement = this.#placement;
      const computed = await compute(device);
      this.#failures = 0;
      return [computed, placement];
    } catch (error) {
      if (!(error instanceof DeviceFailure)) throw error;
      this.#giveUp(error);
      // The pause grows with the time that failures cost, so a device that always hangs takes little of it.
      const costMs = 1_000 + performance.now() - beganMs;
      this.#retryAtMs = performance.now() + Math.min(pauseMsMax, (backOff(1, this.#failures) - 1) * costMs);
      this.#failures += 1;
      return [undefined, this.#placement];
    }
  }

  async #device(): Promise<DeviceHolder> {
    if (this.#held !== undefined) return this.#held;
    const held = (this.#held = this.#makeHolder());
    this.#place({ device: await held.open((failure) => this.#giveUp(failure)) });
    return held;
  }

  #giveUp({ message }: DeviceFailure): void {
    this.#held?.release();
    this.#held = undefined;
    if (!('failure' in this.#placement && this.#placement.failure === message)) this.#place({ failure: message });
  }

  #place(placement: TaskPlacement): void {
    this.#placement = placement;
    if (!this.#isClosed) this.#changed(placement);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#held?.release();
    await this.#last;
  }
}

/** A result of the WebAssembly kernels has the tag too, because the device may compute the same task the next time. */
function tagged(answer: TaskAnswer | undefined): TaskAnswer | undefined {
  return answer !== undefined && 'result' in answer
    ? { result: { ...(answer.result as ValueMap), numerics: webGpuNumerics } }
    : answer;
}

/** Holds on to the blobs of a task: the node may die, and the store drop them, before it is computed. */
function computation(
  task: DeviceTask,
  input: Value,
  blobs: BlobStore,
): (device: DeviceHolder) => Promise<Pick<TaskJob, 'answer'>> {
  const given = new Map<string, Uint8Array>();
  forEachBlobRef(input, (ref) => given.set(ref.blob, blobs.get(ref)));
  return async (device) => {
    const made: [BlobRef, Uint8Array][] = [];
    const write = (bytes: Uint8Array): BlobRef => {
      const ref = { blob: toHex(blobs.sha256(bytes)), bytes: bytes.length };
      made.push([ref, bytes]);
      return ref;
    };
    const read = (ref: BlobRef): Uint8Array => present(given.get(ref.blob), `the blob ${ref.blob.slice(0, 12)}`);
    const computed = task((training) => device.train(training), { read, write });
    const answer = await computed.then(
      (result): TaskAnswer => ({ result }),
      (error: unknown) => {
        if (error instanceof TaskRefused) return { refused: error.message };
        throw error;
      },
    );
    return {
      // Blobs enter the store at the job's due time, as those of threads do.
      answer() {
        for (const [ref, bytes] of made.splice(0)) blobs.putHashed(ref, bytes);
        return answer;
      },
    };
  };
}
