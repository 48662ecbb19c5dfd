/** The charge of this machine's battery, as a tunnel's policy takes it. */
import { readBattery } from '../../platform/machine-device.ts';

/** From 0 to 1. It is 1 while no battery discharges, and where the system reports none. */
export async function batteryLevel(folder = '/sys/class/power_supply'): Promise<number> {
  const { batteryPercent, isPlugged } = await readBattery(folder);
  return isPlugged || batteryPercent === null ? 1 : batteryPercent / 100;
}
