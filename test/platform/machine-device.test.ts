import { mkdirSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readMachine } from '../../src/platform/machine-device.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function folderOf(files: Record<string, string>): string {
  const folder = temporaryFolder();
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), `${text}\n`);
  }
  return folder;
}

const zone = (number: number, temp: string, ...trips: [type: string, temp: string][]) =>
  Object.fromEntries(
    [
      ['temp', temp],
      ...trips.flatMap(([type, at], trip) => [
        [`trip_point_${trip}_type`, type],
        [`trip_point_${trip}_temp`, at],
      ]),
    ].map(([name, text]) => [`thermal/thermal_zone${number}/${name}`, text!]),
  );

it('reads the battery, and the zone that is nearest to throttling', async () => {
  const folder = folderOf({
    'power_supply/BAT0/type': 'Battery',
    'power_supply/BAT0/status': 'Discharging',
    'power_supply/BAT0/capacity': '17',
    ...zone(0, '71500', ['active', '60000'], ['passive', '-274000'], ['passive', '80000']),
    ...zone(1, '40000', ['critical', '105000']),
    ...zone(2, 'N/A', ['passive', '1000']),
  });
  expect(await readMachine(folder)).toMatchObject({ batteryPercent: 17, isPlugged: false, headroomCelsius: 8 });
});

it.each([
  [0, totalmem()],
  [2 ** 64, totalmem()],
  [4_096, 4_096],
])('a control group of %d bytes', async (limit, bytes) => {
  const spy = vi.spyOn(process, 'constrainedMemory').mockReturnValue(limit);
  onTestFinished(() => spy.mockRestore());
  expect(await readMachine(folderOf({}))).toEqual({
    memoryBytes: bytes,
    batteryPercent: null,
    isPlugged: true,
    headroomCelsius: null,
  });
});
