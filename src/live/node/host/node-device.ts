/** Tells a live node about its device: what the machine reports, within the limits that its owner has set. */
import type { DeviceModel } from '../../../faults/device-model.ts';
import { allowanceLeft, isSameReading, type DeviceReading } from '../../../kernel/node/device.ts';
import type { MachineReading } from '../../../platform/machine-device.ts';

export type DeviceLimits = Partial<Pick<DeviceModel, 'memoryBytes' | 'isMetered' | 'allowanceBytes'>>;

export interface LiveDevice extends DeviceLimits {
  readonly read: () => Promise<MachineReading>;
}

const readEveryMs = 5_000;

export class NodeDevice {
  readonly #device: LiveDevice;
  readonly #tell: (reading: DeviceReading) => void;
  #meteredBytes = 0;
  #told: DeviceReading | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(device: LiveDevice, tell: (reading: DeviceReading) => void) {
    this.#device = device;
    this.#tell = tell;
  }

  /** Counts bytes that the node has sent or received. */
  count(bytes: number): void {
    this.#meteredBytes += bytes;
  }

  /** Reads the device now and at intervals, and tells each change. */
  async watch(): Promise<void> {
    const { read, memoryBytes = null, isMetered = false, allowanceBytes = null } = this.#device;
    const machine = await read();
    if (this.#isClosed) return;
    const reading: DeviceReading = {
      ...machine,
      memoryBytes: memoryBytes === null ? machine.memoryBytes : Math.min(memoryBytes, machine.memoryBytes ?? Infinity),
      isMetered,
      allowanceBytes: isMetered && allowanceBytes !== null ? allowanceLeft(allowanceBytes, this.#meteredBytes) : null,
    };
    if (this.#told === undefined || !isSameReading(this.#told, reading)) this.#tell(reading);
    this.#told = reading;
    this.#timer = setTimeout(() => void this.watch(), readEveryMs).unref();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }
}
