/**
 * This machine's memory, and its battery and temperature as Linux reports them (sysfs-class-power and
 * sysfs-class-thermal).
 */
import { readFile, readdir } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import type { DeviceReading } from '../kernel/node/device.ts';

export type MachineReading = Pick<DeviceReading, 'memoryBytes' | 'batteryPercent' | 'isPlugged' | 'headroomCelsius'>;

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
/** Empty where the file is missing or its driver fails. */
const textOf = (...path: string[]): Promise<string> =>
  readFile(join(...path), 'utf8').then(
    (text) => text.trim(),
    () => '',
  );
const numberIn = (text: string): number[] => (/^-?\d{1,9}$/u.test(text) ? [Number(text)] : []);

/** The mean charge of the batteries. The machine counts as plugged in while none discharges. */
export async function readBattery(folder: string): Promise<Pick<MachineReading, 'batteryPercent' | 'isPlugged'>> {
  const supplies = await Promise.all(
    (await namesIn(folder)).map(async (name) => {
      const read = (fact: string): Promise<string> => textOf(folder, name, fact);
      const [type, scope, status, capacity] = await Promise.all([
        read('type'),
        read('scope'),
        read('status'),
        read('capacity'),
      ]);
      // The scope `Device` marks the battery of a mouse or a headset.
      return type === 'Battery' && scope !== 'Device' && /^\d+$/u.test(capacity)
        ? [{ status, percent: Number(capacity) }]
        : [];
    }),
  );
  const batteries = supplies.flat();
  const meanPercent = batteries.reduce((sum, { percent }) => sum + percent, 0) / batteries.length;
  return {
    batteryPercent: batteries.length === 0 ? null : Math.min(100, Math.floor(meanPercent)),
    isPlugged: !batteries.some(({ status }) => status === 'Discharging'),
  };
}

/**
 * Thousandths of a degree to each trip point at which the kernel throttles the zone or shuts down. An `active` one only
 * starts a fan.
 */
async function headroomsOf(zone: string): Promise<number[]> {
  const [now] = numberIn(await textOf(zone, 'temp'));
  if (now === undefined) return [];
  const types = (await namesIn(zone)).filter((name) => /^trip_point_\d+_type$/u.test(name));
  const trips = await Promise.all(
    types.map(async (name) =>
      ['passive', 'hot', 'critical'].includes(await textOf(zone, name))
        ? numberIn(await textOf(zone, name.replace('type', 'temp')))
        : [],
    ),
  );
  // Drivers give a trip point that is not in use a temperature of 0 or below.
  return trips
    .flat()
    .filter((trip) => trip > 0)
    .map((trip) => trip - now);
}

export async function readMachine(classFolder = '/sys/class'): Promise<MachineReading> {
  const thermal = join(classFolder, 'thermal');
  const zones = (await namesIn(thermal)).filter((name) => name.startsWith('thermal_zone'));
  const headrooms = (await Promise.all(zones.map((zone) => headroomsOf(join(thermal, zone))))).flat();
  return {
    // The limit of the process's control group is 0 where there is none.
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
    ...(await readBattery(join(classFolder, 'power_supply'))),
    headroomCelsius: headrooms.length === 0 ? null : Math.floor(Math.min(...headrooms) / 1_000),
  };
}
