/** A WebGPU device that may be lost or stop answering at any time. No wait for it is endless. */
import { DeviceFailure, TrainingDevice } from '../ml/webgpu/device.ts';

/** How long a device may take for one answer. Submissions are small, so a slow device answers much sooner. */
export const silenceMsMax = 60_000;

export class HeldDevice {
  #gpu: GPUDevice | undefined;
  #failure: DeviceFailure | undefined;
  readonly #waiting = new Set<(failure: DeviceFailure) => void>();

  /** Asks for a device with the adapter's own limits on buffers. `lost` is called if it is lost while it is held. */
  async open(gpu: GPU, lost: (failure: DeviceFailure) => void): Promise<{ readonly training: TrainingDevice; readonly name: string }> {
    const adapter = await this.#wait(gpu.requestAdapter({ powerPreference: 'high-performance' }));
    if (adapter === null) throw new DeviceFailure('no WebGPU device was found: check the graphics driver');
    const { info: { vendor, architecture }, limits: { maxBufferSize, maxStorageBufferBindingSize } } = adapter;
    const device = await this.#wait(adapter.requestDevice({ requiredLimits: { maxBufferSize, maxStorageBufferBindingSize } }));
    this.#gpu = device;
    void device.lost.then(({ reason, message }) => {
      const failure = new DeviceFailure(`the device was lost (${message.split('\n')[0] || reason})`);
      if (this.#fail(failure)) lost(failure);
    });
    const name = `${vendor} ${architecture}`.trim() || 'an unnamed device';
    return { training: new TrainingDevice(device, (answer) => this.#wait(answer)), name };
  }

  /** The first failure of the device. Later errors follow from it. */
  get failure(): DeviceFailure | undefined {
    return this.#failure;
  }

  #wait<Answer>(answer: Promise<Answer>): Promise<Answer> {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>();
    const timer = setTimeout(() => this.#fail(new DeviceFailure(`the device did not answer for ${silenceMsMax / 1_000} s`)), silenceMsMax);
    this.#waiting.add(reject);
    if (this.#failure !== undefined) reject(this.#failure);
    answer.then(resolve, (error: Error) => reject(new DeviceFailure(`the device failed (${error.message.split('\n')[0]})`)));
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

  /** Ends all waits. In Node, destroying a device blocks until its queue is empty, so one that hangs is left until it answers. */
  release(): void {
    const device = this.#gpu;
    this.#gpu = undefined;
    this.#fail(new DeviceFailure('the device was released'));
    const destroy = (): void => device?.destroy();
    device?.queue.onSubmittedWorkDone().then(destroy, destroy);
  }
}
