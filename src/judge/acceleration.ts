/**
 * Records for the verdict of a run with WebGPU which numerics it used, and how often each node trained on a device or
 * fell back to WebAssembly.
 */
import type { TaskPlacement } from '../kernel/node/tasks.ts';
import { counted, printable } from '../kernel/text/plain-words.ts';

/** A node's trainings on a device and on WebAssembly, with its last device and its last failure. */
interface DeviceUse {
  readonly trainings: number;
  readonly fallbacks: number;
  readonly device?: string;
  readonly failure?: string;
}

export interface Acceleration {
  readonly numerics?: string;
  readonly devices?: Readonly<Record<string, DeviceUse>>;
}

export class PlacementTally {
  readonly acceleration: Acceleration;
  readonly #devices: Record<string, DeviceUse> = {};

  constructor(numerics: string) {
    this.acceleration = { numerics, devices: this.#devices };
  }

  /** `user` is a node, or the browser. */
  add(user: string, placement: TaskPlacement): void {
    const known = this.#devices[user] ?? { trainings: 0, fallbacks: 0 };
    const count = 'device' in placement ? { trainings: known.trainings + 1 } : { fallbacks: known.fallbacks + 1 };
    this.#devices[user] = { ...known, ...placement, ...count };
  }
}

export const numericsWords = (numerics: string): string =>
  `numerics ${numerics}: the model depends on the rounding of the devices, and is not compared bit for bit`;

/** Lines for the summary of a run; none for a bit-exact one. */
export function accelerationLines({ numerics, devices = {} }: Acceleration): string[] {
  if (numerics === undefined) return [];
  const lines = Object.keys(devices)
    .sort()
    .map((user) => {
      const { device, trainings, fallbacks, failure } = devices[user]!;
      const fellBack = fallbacks === 0 ? '' : `, and ${counted(fallbacks, 'time')} on WebAssembly because ${failure}`;
      return printable(`${user} trained ${counted(trainings, 'time')} on ${device ?? 'a device'}${fellBack}`);
    });
  return [numericsWords(numerics), ...(lines.length === 0 ? ['no node trained through WebGPU'] : lines)];
}
