/** The charge of this machine's battery, as Linux reports it (Documentation/ABI/testing/sysfs-class-power). */
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** From 0 to 1. It is 1 while no battery discharges, and where the system reports none. */
export async function batteryLevel(folder = '/sys/class/power_supply'): Promise<number> {
  const supplies = await Promise.all((await readdir(folder).catch(() => [])).map(async (name) => {
    const read = (fact: string): Promise<string> => readFile(join(folder, name, fact), 'utf8').then((text) => text.trim(), () => '');
    const [type, scope, status, capacity] = await Promise.all([read('type'), read('scope'), read('status'), read('capacity')]);
    // The scope `Device` marks the battery of a mouse or a headset.
    return type === 'Battery' && scope !== 'Device' && /^\d+$/u.test(capacity) ? [{ status, level: Number(capacity) / 100 }] : [];
  }));
  const batteries = supplies.flat();
  if (!batteries.some(({ status }) => status === 'Discharging')) return 1;
  return Math.min(1, batteries.reduce((sum, { level }) => sum + level, 0) / batteries.length);
}
