/** A WebGPU device that may be lost or stop answering at any time. No wait for it is endless. */
import { DeviceFailure } from '../../../ml/backend.ts';
import type { LocalTrainingResult } from '../../../ml/training/training.ts';
import { TrainingDevice } from './device.ts';
import type { DeviceTraining } from './train-task.ts';
import { trainOnDevice } from './training.ts';

/** How long a device may take for one answer. Submissions are small, so a slow device answers much sooner. */
export const silenceMsMax = 60_000;
export const silenceWords = `the device did not answer for ${silenceMsMax / 1_000} s`;

/** Holds one device, from `open` to its failure or release. Its promises reject with `DeviceFailure`. */
export interface DeviceHolder {
  /** Gives the name of the device. `lost` may be called if it fails later. */
  open(lost: (failure: DeviceFailure) => void): Promise<string>;
  /** One training at a time. */
  train(training: DeviceTraining): Promise<LocalTrainingResult>;
  release(): void;
}

/** A device of this thread. */
export class HeldDevice implements DeviceHolder {
  readonly #gpu: () => GPU;
  #device: TrainingDevice | undefined;
  #failure: DeviceFailure | undefined;
  readonly #waiting = new Set<(failure: DeviceFailure) => void>();

  /** `gpu` may throw `DeviceFailure`. */
  constructor(gpu: () => GPU) {
    this.#gpu = gpu;
  }

  async open(lost: (failure: DeviceFailure) => void): Promise<string> {
    const adapter = await this.#wait(this.#gpu().requestAdapter({ powerPreference: 'high-performance' }));
    if (adapter === null) throw new DeviceFailure('no WebGPU device was found: check the graphics driver');
    const {
      info: { vendor, architecture },
      limits: { maxBufferSize, maxStorageBufferBindingSize },
    } = adapter;
    const device = await this.#wait(
      adapter.requestDevice({ requiredLimits: { maxBufferSize, maxStorageBufferBindingSize } }),
    );
    this.#device = new TrainingDevice(device, (answer) => this.#wait(answer));
    void device.lost.then(({ reason, message }) => {
      const failure = new DeviceFailure(`the device was lost (${message.split('\n')[0] || reason})`);
      if (this.#fail(failure)) lost(failure);
    });
    return `${vendor} ${architecture}`.trim() || 'an unnamed device';
  }

  train({ model, weights, data, options }: DeviceTraining): Promise<LocalTrainingResult> {
    // Later errors follow from the first failure.
    return trainOnDevice(this.#device!, model, weights, data, options).catch((error: unknown) =>
      Promise.reject(this.#failure ?? error),
    );
  }

  #wait<Answer>(answer: Promise<Answer>): Promise<Answer> {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>();
    const timer = setTimeout(() => this.#fail(new DeviceFailure(silenceWords)), silenceMsMax);
    this.#waiting.add(reject);
    if (this.#failure !== undefined) reject(this.#failure);
    answer.then(resolve, (error: Error) =>
      reject(new DeviceFailure(`the device failed (${error.message.split('\n')[0]})`)),
    );
    return promise.finally(() => {
      clearTimeout(timer);
      this.#waiting.delete(reject);
    });
  }

  /** Whether it is the first failure. */
  #fail(failure: DeviceFailure): boolean {
    if (this.#failure !== undefined) return false;
    this.#failure = failure;
    for (const reject of this.#waiting) reject(failure);
    return true;
  }

  release(): void {
    this.#fail(new DeviceFailure('the device was released'));
    this.#device?.gpu.destroy();
  }
}
