import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { plainDevice } from '../../../src/kernel/node/device.ts';
import { DevicePolicyWords } from '../../../src/protocols/device-policy/options.ts';
import {
  costFactorOf,
  fitReport,
  mayFetch,
  reportAfter,
  type DeviceReport,
} from '../../../src/protocols/device-policy/rules.ts';

const policy = Schema.decodeSync(DevicePolicyWords)({ reserve: '100 B' });
const unplugged = (batteryPercent: number) => ({ ...plainDevice, batteryPercent, isPlugged: false });
const metered = (allowanceBytes: number | null) => ({ ...plainDevice, isMetered: true, allowanceBytes });

it.each([
  [unplugged(20), 'serving', 'none'],
  [unplugged(19), 'declining', 'battery'],
  [unplugged(4), 'leaving', 'battery'],
  [{ ...plainDevice, batteryPercent: 1 }, 'serving', 'none'],
  [{ ...plainDevice, headroomCelsius: 1 }, 'declining', 'heat'],
  [metered(101), 'serving', 'none'],
  [metered(100), 'leaving', 'allowance'],
  [metered(null), 'serving', 'none'],
])('%o is %s', (device, duty, reason) => {
  expect(reportAfter(fitReport, device, policy)).toMatchObject({ duty, reason });
  expect(reportAfter(fitReport, device, null)).toBe(fitReport);
});

it('a device at the edge of heat does not flap, and an unchanged report is the same object', () => {
  const reports = [fitReport];
  for (const headroomCelsius of [2, 1, 2, 1, 3, 4, 2]) {
    reports.push(reportAfter(reports.at(-1)!, { ...plainDevice, headroomCelsius }, policy));
  }
  expect([...new Set(reports)].map(({ duty }) => duty)).toEqual(['serving', 'declining', 'serving']);
});

it('no report is cheaper than silence, and every serving device is cheaper than one that declines', async () => {
  const reports = (...duties: DeviceReport['duty'][]) =>
    fc.record({
      duty: fc.constantFrom(...duties),
      reason: fc.constant('none'),
      isOnBattery: fc.boolean(),
      isMetered: fc.boolean(),
    });
  const cost = fc.constantFrom(1, 2, 30);
  await fc.assert(
    fc.property(
      reports('serving'),
      reports('declining', 'leaving'),
      cost,
      cost,
      (serving, other, batteryCost, meteredCost) => {
        const chosen = Schema.decodeSync(DevicePolicyWords)({ batteryCost, meteredCost });
        expect(costFactorOf(serving, chosen)).toBeGreaterThanOrEqual(costFactorOf(fitReport, chosen));
        expect(costFactorOf(serving, chosen)).toBeLessThan(costFactorOf(other, chosen));
        expect(costFactorOf(other, null)).toBe(1);
      },
    ),
  );
});

it.each([
  [plainDevice, false, true],
  [unplugged(4), true, false],
  [metered(null), false, false],
  [metered(null), true, true],
  [metered(600), true, true],
  [metered(599), true, false],
])('%o, needed: %s, may fetch 500 bytes: %s', (device, isNeeded, may) => {
  expect([mayFetch(device, policy, 500, isNeeded), mayFetch(device, null, 500, isNeeded)]).toEqual([may, true]);
});

it.each([
  [{ declineBelow: '50%' }, unplugged(49), 'declining'],
  [{ leaveBelow: '15%' }, unplugged(14), 'leaving'],
  [{ headroom: 10 }, { ...plainDevice, headroomCelsius: 9 }, 'declining'],
])('the policy %o spares a device that the default does not', (written, device, duty) => {
  expect(reportAfter(fitReport, device, Schema.decodeSync(DevicePolicyWords)(written)).duty).toBe(duty);
  expect(reportAfter(fitReport, device, policy).duty).not.toBe(duty);
});
