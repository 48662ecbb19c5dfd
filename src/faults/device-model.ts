/** The device of a node, as data. The scenario key `devices` sets it, and simulator/devices/devices runs it. */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../kernel/ids.ts';

export const Celsius = Schema.Finite.check(Schema.isBetween({ minimum: -50, maximum: 150 }));

/** Null is a limit or part that the device lacks. */
export interface DeviceModel {
  readonly memoryBytes: number | null;
  /** Replaces the median speed of the environment. */
  readonly flopsPerSecond: number | null;
  readonly idleWatts: number;
  /** Further power for each task at full speed. Divided by the speed, it is the energy of one operation. */
  readonly computeWatts: number;
  readonly sendJoulesPerByte: number;
  readonly receiveJoulesPerByte: number;
  readonly batteryJoules: number | null;
  /** The share of the battery that is charged at the start is uniform between these. */
  readonly charge: { readonly least: number; readonly most: number };
  readonly isPlugged: boolean;
  readonly chargerWatts: number;
  readonly ambientCelsius: number;
  /** The thermal resistance R, and the time constant R·C. */
  readonly celsiusPerWatt: number;
  readonly coolingUs: number;
  readonly throttleCelsius: number | null;
  readonly isMetered: boolean;
  readonly allowanceBytes: number | null;
}

export interface DeviceGroup {
  readonly nodes: readonly NodeId[];
  readonly model: DeviceModel;
}

/** What a fault changes while it lasts. */
export type DeviceFault = { readonly plugged?: boolean; readonly metered?: boolean; readonly ambient?: number };
