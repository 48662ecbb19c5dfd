/** What a node knows of the device that it runs on. A role that `sensesDevice` gets it with the event `deviceRead`. */
export type DeviceReading = {
  /** The memory that the node may use; null where no limit is known. */
  readonly memoryBytes: number | null;
  /** The charge in whole percent, rounded down; null without a battery. */
  readonly batteryPercent: number | null;
  /** Whether it runs on mains power. True without a battery. */
  readonly isPlugged: boolean;
  /** Whole degrees Celsius until the device slows down, negative once it does; null without a sensor. */
  readonly headroomCelsius: number | null;
  readonly isMetered: boolean;
  /** What is left of a metered link's allowance, in steps of 1 % of it; null without an allowance. */
  readonly allowanceBytes: number | null;
};

/** The reading of a device about which nothing is known. */
export const plainDevice: DeviceReading = {
  memoryBytes: null,
  batteryPercent: null,
  isPlugged: true,
  headroomCelsius: null,
  isMetered: false,
  allowanceBytes: null,
};

export const isSameReading = (a: DeviceReading, b: DeviceReading): boolean =>
  (Object.keys(plainDevice) as (keyof DeviceReading)[]).every((key) => a[key] === b[key]);

/** Rounds down to steps of 1 % of the allowance, so that a reading does not change with every frame. */
export function allowanceLeft(allowanceBytes: number, usedBytes: number): number {
  const stepBytes = Math.max(1, Math.floor(allowanceBytes / 100));
  return Math.max(0, allowanceBytes - Math.ceil(usedBytes / stepBytes) * stepBytes);
}
