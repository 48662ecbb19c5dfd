/**
 * How a node reacts to the state of its device, and how other nodes use its report. A policy of null is switched off.
 *
 * A report is only a claim. It can make its sender more costly than a device on mains power, but never cheaper, so a
 * false report gains no more work than silence does.
 */
import * as Schema from 'effect/Schema';
import type { DeviceReading } from '../../kernel/node/device.ts';
import type { DevicePolicy } from './options.ts';

/** What a node tells other nodes. The report leaves out charge and temperature, which could identify a device. */
export const DeviceReportSchema = Schema.Struct({
  /** A `declining` node finishes its work and takes no more. A `leaving` node asks that its work be moved now. */
  duty: Schema.Literals(['serving', 'declining', 'leaving']),
  reason: Schema.Literals(['none', 'battery', 'heat', 'allowance']),
  isOnBattery: Schema.Boolean,
  isMetered: Schema.Boolean,
});

export type DeviceReport = typeof DeviceReportSchema.Type;

/**
 * The report of a device on mains power and an unmetered link. It is also assumed for a device that has not reported.
 */
export const fitReport: DeviceReport = { duty: 'serving', reason: 'none', isOnBattery: false, isMetered: false };

/** A hot device serves again only when it has cooled by this much more, so that it does not flap. */
const coolingCelsius = 2;

function dutyOf(
  previous: DeviceReport,
  device: DeviceReading,
  policy: DevicePolicy,
): Pick<DeviceReport, 'duty' | 'reason'> {
  const charge = device.isPlugged || device.batteryPercent === null ? 1 : device.batteryPercent / 100;
  const headroomCelsius = policy.headroom + (previous.reason === 'heat' ? coolingCelsius : 0);
  if (charge < policy.leaveBelow) return { duty: 'leaving', reason: 'battery' };
  if (device.isMetered && (device.allowanceBytes ?? Infinity) <= policy.reserve) {
    return { duty: 'leaving', reason: 'allowance' };
  }
  if (charge < policy.declineBelow) return { duty: 'declining', reason: 'battery' };
  if ((device.headroomCelsius ?? Infinity) < headroomCelsius) return { duty: 'declining', reason: 'heat' };
  return { duty: 'serving', reason: 'none' };
}

/** The report after a reading. If nothing changes, this is `previous` itself, so `!==` shows whether there is news. */
export function reportAfter(previous: DeviceReport, device: DeviceReading, policy: DevicePolicy | null): DeviceReport {
  if (policy === null) return previous;
  const report = { ...dutyOf(previous, device, policy), isOnBattery: !device.isPlugged, isMetered: device.isMetered };
  return (Object.keys(report) as (keyof DeviceReport)[]).every((key) => report[key] === previous[key])
    ? previous
    : report;
}

/**
 * The factors for `declining` and `leaving` exceed the highest cost of a serving device. They are finite, so that work
 * goes on if there is no other device.
 */
const dutyCosts = { serving: 1, declining: 1_000, leaving: 1_000_000 } as const;

/** How many times more work costs on this device than on a device with `fitReport`; at least 1. */
export function costFactorOf({ duty, isOnBattery, isMetered }: DeviceReport, policy: DevicePolicy | null): number {
  if (policy === null) return 1;
  return dutyCosts[duty] * (isOnBattery ? policy.batteryCost : 1) * (isMetered ? policy.meteredCost : 1);
}

/** Whether a node may download weights. `isNeeded` says that no other node offers those layers. */
export function mayFetch(
  device: DeviceReading,
  policy: DevicePolicy | null,
  bytes: number,
  isNeeded: boolean,
): boolean {
  if (policy === null) return true;
  if (reportAfter(fitReport, device, policy).duty === 'leaving') return false;
  return !device.isMetered || (isNeeded && bytes + policy.reserve <= (device.allowanceBytes ?? Infinity));
}
