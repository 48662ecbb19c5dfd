import { expect, it, onTestFinished, vi } from 'vitest';
import type { DeviceReading } from '../../../../src/kernel/node/device.ts';
import { NodeDevice } from '../../../../src/live/node/host/node-device.ts';

it("tells each change of the machine within its owner's limits, until it is closed", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const machine = { memoryBytes: 900, batteryPercent: 50, isPlugged: false, headroomCelsius: null };
  const told: DeviceReading[] = [];
  const read = () => Promise.resolve({ ...machine });
  const device = new NodeDevice({ read, memoryBytes: 500, isMetered: true, allowanceBytes: 1_000 }, (reading) =>
    told.push(reading),
  );
  await device.watch();
  await vi.advanceTimersByTimeAsync(20_000);
  device.count(95);
  machine.batteryPercent = 49;
  await vi.advanceTimersByTimeAsync(5_000);
  device.close();
  machine.batteryPercent = 48;
  await vi.advanceTimersByTimeAsync(20_000);
  expect(told.map((one) => [one.memoryBytes, one.batteryPercent, one.allowanceBytes])).toEqual([
    [500, 50, 1_000],
    [500, 49, 900],
  ]);
});
