/** Simulated devices against their closed forms: energy, battery, heat, throttling and metered bytes. */
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compute, send } from '../../../src/authoring/actors/define.ts';
import type { DeviceModel } from '../../../src/faults/device-model.ts';
import { plainDevice, type DeviceReading } from '../../../src/kernel/node/device.ts';
import { radioWords, resolveRadio } from '../../../src/scenario/machines/radio.ts';
import type { DeviceUse } from '../../../src/simulator/devices/device.ts';
import { configOf, doubling, puppet, said, upTo, type Part } from '../../support/actors/puppet.ts';
import { fault, nodes, simulated, SimulatedRun, type Setting } from '../../support/simulations/sim-world.ts';

const [a, b] = ['puppet-00', 'puppet-01'];
const bare: DeviceModel = {
  memoryBytes: null,
  flopsPerSecond: null,
  idleWatts: 0,
  computeWatts: 0,
  sendJoulesPerByte: 0,
  receiveJoulesPerByte: 0,
  batteryJoules: null,
  charge: { least: 1, most: 1 },
  isPlugged: false,
  chargerWatts: 0,
  ambientCelsius: 20,
  celsiusPerWatt: 0,
  coolingUs: 5_000_000,
  throttleCelsius: null,
  isMetered: false,
  allowanceBytes: null,
};
const sensing = (part: Part) => [{ id: a, role: { ...puppet, sensesDevice: () => true }, config: configOf(part) }];
const settingOf = (model: Partial<DeviceModel>, part: Part = {}, more: Setting = {}): Setting => ({
  others: sensing(part),
  parts: { [b]: {} },
  devices: [{ nodes: [a], model: { ...bare, ...model } }],
  virtualTimeMaxUs: 30e6,
  ...more,
});
const task = (seconds: number, key = 'k') => compute(doubling.name, key, { work: seconds * 1e6, value: 1 });
const computing = (seconds: number): Part => ({ lives: [[{ afterMs: 0, commands: [task(seconds)] }]] });
const useOf = (run: SimulatedRun, index = 0) => run.of('world-device-used')[index]!.data as DeviceUse;
const readingsOf = (run: SimulatedRun) =>
  run.inputsOf(a, 'deviceRead').map(({ atUs, input }) => ({ atUs, ...(input.event['device'] as DeviceReading) }));

it('only a role that asks reads its device, once in each life where nothing changes', () => {
  const faults = [fault('again', { kind: 'restart', who: nodes(a, b) }, 1_000)];
  for (const setting of [{ others: sensing({}), parts: { [b]: {} }, faults }, settingOf({}, {}, { faults })]) {
    const run = simulated(setting);
    expect(
      run
        .inputsOf(a)
        .map(({ type }) => type)
        .join(),
    ).toBe('start,restored,deviceRead,start,restored,deviceRead');
    expect([readingsOf(run)[0], run.inputsOf(b, 'deviceRead')]).toEqual([{ atUs: 0, ...plainDevice }, []]);
  }
});

it('a device pays for idling and computing at its own speed, and an empty battery stops its node', () => {
  const run = simulated(
    settingOf({ idleWatts: 1, computeWatts: 4, flopsPerSecond: 2e6, batteryJoules: 19.95 }, computing(4)),
  );
  expect([run.timesAt(a, 'computed'), run.of('world-killed').map(({ at }) => at)]).toEqual([[2e6], [12e6]]);
  expect(run.of('world-battery-emptied').map(({ node }) => node)).toEqual([a]);
  expect(useOf(run)).toMatchObject({
    joules: expect.closeTo(20),
    batteryJoules: expect.closeTo(19.95),
    busySeconds: expect.closeTo(2),
  });
  expect(readingsOf(run).find(({ atUs }) => atUs === 2e6)!.batteryPercent).toBe(49);
});

it('mains power spares and charges the battery for as long as a fault plugs it in', () => {
  const faults = [fault('plug', { kind: 'surroundings', who: nodes(a), device: { plugged: true }, forUs: 10e6 }, 2e6)];
  const run = simulated(settingOf({ idleWatts: 1, chargerWatts: 5, batteryJoules: 9.95 }, {}, { faults }));
  expect(readingsOf(run).findLast(({ isPlugged }) => isPlugged)!.batteryPercent).toBe(100);
  expect([run.of('world-battery-emptied')[0]!.at, run.hits('plug')]).toEqual([22e6, 1]);
  expect(useOf(run)).toMatchObject({ joules: expect.closeTo(22), batteryJoules: expect.closeTo(11.95) });
});

it('the temperature follows ambient + P·R·(1 − exp(−t / RC))', () => {
  const readings = readingsOf(simulated(settingOf({ idleWatts: 2, celsiusPerWatt: 10, throttleCelsius: 50 })));
  expect(readings).toHaveLength(21);
  for (const { atUs, headroomCelsius } of readings) {
    expect(headroomCelsius).toBe(Math.floor(30 - 20 * (1 - Math.exp(-atUs / 5e6))));
  }
});

it('a hot device takes four times as long for the same energy', () => {
  const run = simulated(settingOf({ computeWatts: 3, ambientCelsius: 60, throttleCelsius: 40 }, computing(2)));
  expect(run.timesAt(a, 'computed')).toEqual([8e6]);
  expect(useOf(run)).toMatchObject({ joules: expect.closeTo(6), throttledSeconds: expect.closeTo(8) });
});

it('a task that heats its own device is lengthened while it runs', () => {
  const run = simulated(
    settingOf({ computeWatts: 4, celsiusPerWatt: 10, throttleCelsius: 40, coolingUs: 1e6 }, computing(10)),
  );
  // It settles where 20 + 40·speed = 40 + (1 − speed) / 0.15, at a speed of 4/7.
  expect(run.timesAt(a, 'computed')[0]! / 1e6).toSatisfy((seconds: number) => seconds > 16.5 && seconds < 17.5);
  expect(useOf(run).joules).toBeCloseTo(40);
});

it('both ends of a metered link count a frame, and the allowance shrinks', () => {
  const model = { ...bare, isMetered: true, allowanceBytes: 100, sendJoulesPerByte: 2, receiveJoulesPerByte: 1 };
  const part = { lives: [[{ afterMs: 1, commands: [send(b, said(1))] }]] };
  const run = simulated(settingOf({}, part, { devices: [{ nodes: [a, b], model }] }));
  const bytes = [...run.world.counters.bytesByKind.values()][0]!;
  expect([useOf(run), useOf(run, 1)]).toMatchObject([
    { meteredBytes: bytes, joules: 2 * bytes },
    { meteredBytes: bytes, joules: bytes },
  ]);
  expect(readingsOf(run).map(({ allowanceBytes }) => allowanceBytes)).toEqual([100, Math.max(0, 100 - bytes)]);
});

it('a node on the radio has one battery: that of its device, which pays for the scans', () => {
  const words = { width: 1, height: 1, restFor: '0s', battery: { least: 2, most: 2, idle: 1, scan: 1 } };
  const radio = resolveRadio(Schema.decodeSync(radioWords)(words), () => expect.unreachable());
  const run = simulated(settingOf({ batteryJoules: 9.5 }, {}, { radio }));
  expect(run.of('world-battery-emptied').map(({ node, at }) => [node, Math.floor(at / 1e6)])).toEqual([
    [b, 1],
    [a, 10],
  ]);
});

it('a run that is restored from a checkpoint goes on alike', async () => {
  const steps = upTo(6).map((index) => ({ afterMs: 700, commands: [task(1.5, `k${index}`), send(b, said(index))] }));
  const faults = [
    fault('sun', { kind: 'surroundings', who: nodes(a), device: { ambient: 45, metered: true }, forUs: 3e6 }, 1e6),
    fault('crash', { kind: 'kill', who: nodes(a), restartAfterUs: 1e5 }, 4e6),
  ];
  const model = {
    computeWatts: 4,
    celsiusPerWatt: 10,
    throttleCelsius: 30,
    batteryJoules: 50,
    charge: { least: 0.2, most: 1 },
  };
  await fc.assert(
    fc.property(fc.nat(), fc.nat(9e6), (seed, atUs) => {
      const setting = settingOf(model, { lives: [steps, steps] }, { seed, faults, virtualTimeMaxUs: 10e6 });
      const first = new SimulatedRun(setting);
      first.world.begin();
      first.world.advance(Infinity, atUs);
      const second = new SimulatedRun(setting).resume(first.save());
      second.finish();
      expect(useOf(second).throttledSeconds).toBeGreaterThan(0);
      expect(second.hashes()).toEqual(simulated(setting).hashes());
    }),
    { numRuns: 10 },
  );
});
