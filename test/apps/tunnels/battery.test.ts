import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { batteryLevel } from '../../../src/apps/tunnels/battery.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const battery = (status: string, capacity: string) => ({ type: 'Battery', status, capacity });

it.each([
  ['a battery that discharges', { BAT0: battery('Discharging', '23'), AC: { type: 'Mains' } }, 0.23],
  ['two batteries', { BAT0: battery('Discharging', '20'), BAT1: battery('Not charging', '80') }, 0.5],
  ['a battery that charges', { BAT0: battery('Charging', '5') }, 1],
  ['only a mouse', { hid: { ...battery('Discharging', '5'), scope: 'Device' } }, 1],
  ['a battery without a number', { BAT0: battery('Discharging', '') }, 1],
  ['no such folder', {}, 1],
])('reads the level of %s', async (_, supplies: Record<string, Record<string, string>>, level) => {
  const folder = join(temporaryFolder(), 'power_supply');
  for (const [name, facts] of Object.entries(supplies)) {
    mkdirSync(join(folder, name), { recursive: true });
    for (const [fact, text] of Object.entries(facts)) writeFileSync(join(folder, name, fact), `${text}\n`);
  }
  expect(await batteryLevel(folder)).toBe(level);
});
