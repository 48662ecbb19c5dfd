/**
 * A WebGPU device in a process of its own, which is how Node uses one.
 *
 * A graphics driver can crash or block its process, and Dawn keeps a process from ending while a device hangs. Here
 * that costs a node only its device. A new process also finds a device or driver that has returned.
 */
import type { ChildProcess } from 'node:child_process';
import { DeviceFailure } from '../../../ml/backend.ts';
import type { LocalTrainingResult } from '../../../ml/training/training.ts';
import { guardProcess } from '../../../platform/guard.ts';
import { forkOwn, ownModule } from '../../../platform/own-processes.ts';
import { silenceMsMax, silenceWords, type DeviceHolder } from './held-device.ts';
import type { DeviceTraining } from './train-task.ts';

/** The process is asked whether it is alive, or to train. */
export type ToDevice = 'alive' | DeviceTraining;
/** What the device's process sends. Its first answer is the name of its device. A failure may come at any time. */
export type FromDevice = 'alive' | { readonly answer: string | LocalTrainingResult } | { readonly failure: string };

const probeMs = 5_000;

const notStarted = (reason: string): string => `the process of the device could not be started: ${reason}`;

function forkDevice(): ChildProcess {
  const entry = ownModule('./device-main', import.meta.url);
  try {
    // The warnings of drivers would break the lines of a node's log.
    return forkOwn(entry, [], { stdio: ['ignore', 'ignore', 'ignore', 'ipc'], execArgv: [] });
  } catch (error) {
    // Node reports some reasons as events and throws others, such as a lack of memory.
    throw new DeviceFailure(notStarted((error as Error).message));
  }
}

export class DeviceProcess implements DeviceHolder {
  #child: ChildProcess | undefined;
  #probing: ReturnType<typeof setInterval> | undefined;
  #failure: DeviceFailure | undefined;
  #awaited = Promise.withResolvers<string | LocalTrainingResult>();

  async open(lost: (failure: DeviceFailure) => void): Promise<string> {
    const child = forkDevice();
    let isOpen = false;
    let unanswered = 0;
    const fail = (words: string): void => {
      if (this.#fail(words) && isOpen) lost(this.#failure!);
    };
    this.#child = child;
    child.on('exit', guardProcess(child.pid));
    child.on('close', (code, signal) => fail(`the process of the device ended with ${signal ?? `code ${code}`}`));
    // Only a failed start is reported here. If a started process ends, its `close` event says more.
    child.on('error', ({ message }) => child.pid === undefined && fail(notStarted(message)));
    child.on('message', (message: FromDevice) => {
      if (message === 'alive') unanswered = 0;
      else if ('failure' in message) fail(message.failure);
      else this.#awaited.resolve(message.answer);
    });
    // Probes are counted, not timed, so that a pause of the node is not held against its device.
    this.#probing = setInterval(
      () => ((unanswered += 1) * probeMs > silenceMsMax ? fail(silenceWords) : this.#send('alive')),
      probeMs,
    );
    const name = (await this.#awaited.promise) as string;
    isOpen = true;
    return name;
  }

  async train(training: DeviceTraining): Promise<LocalTrainingResult> {
    if (this.#failure !== undefined) throw this.#failure;
    this.#awaited = Promise.withResolvers();
    this.#send(training);
    return (await this.#awaited.promise) as LocalTrainingResult;
  }

  #send(message: ToDevice): void {
    this.#child?.send(message);
  }

  /** Whether it is the first failure. */
  #fail(words: string): boolean {
    if (this.#failure !== undefined) return false;
    this.#failure = new DeviceFailure(words);
    this.#awaited.reject(this.#failure);
    clearInterval(this.#probing);
    // A process that is stuck in a driver may outlast even this signal.
    this.#child?.kill('SIGKILL');
    this.#child?.unref();
    this.#child?.channel?.unref();
    return true;
  }

  release(): void {
    this.#fail('the device was released');
  }
}
