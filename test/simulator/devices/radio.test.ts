/** The radio: links follow range, limits, scans, faults and batteries, and datagrams follow links. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { phone } from '../../../src/actors/mesh/phone.ts';
import { send } from '../../../src/authoring/actors/define.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { makeNodeId } from '../../../src/kernel/ids.ts';
import { liveRefusals } from '../../../src/scenario/live-refusals.ts';
import { radioWords, resolveRadio } from '../../../src/scenario/machines/radio.ts';
import { toYaml } from '../../../src/scenario/write.ts';
import {
  firstLeg,
  SpatialGrid,
  nextLeg,
  positionOn,
  squaredDistance,
} from '../../../src/simulator/devices/movement.ts';
import { scenarioOf } from '../../../src/testing/run-scenario.ts';
import { posted, upTo } from '../../support/actors/puppet.ts';
import { fault, nodes, simulated, SimulatedRun, type Setting } from '../../support/simulations/sim-world.ts';

const radioOf = (words: typeof radioWords.Encoded) =>
  resolveRadio(Schema.decodeSync(radioWords)(words), (_, message) => expect.unreachable(message));
const [a, b] = ['puppet-00', 'puppet-01'];
const close = { width: 1, height: 1, restFor: '0s' };
const postsAt = (...seconds: number[]) =>
  seconds.map((second, index) => ({
    afterMs: 1_000 * (second - (seconds[index - 1] ?? 0)),
    commands: [send(b, posted(index))],
  }));
const pair = (words: typeof radioWords.Encoded, more: Setting = {}): SimulatedRun =>
  simulated({ parts: { [a]: {}, [b]: {} }, radio: radioOf(words), virtualTimeMaxUs: 20_000_000, ...more });
const crowd = (count: number) => Object.fromEntries(upTo(count).map((index) => [makeNodeId('puppet', index), {}]));
const linkEvents = (run: SimulatedRun, node: string): string[] =>
  run
    .inputsOf(node)
    .filter(({ type }) => type.startsWith('link'))
    .map(({ type, atUs, input }) => `${atUs / 1_000_000} ${(input.event['reason'] as string | undefined) ?? type}`);

it('a datagram crosses a link, is refused without one, and is lost with it', () => {
  const faults = [fault('cut', { kind: 'partition', sides: [nodes(a), nodes(b)], forUs: 300_000 }, 4_900_000)];
  const network = { latency: { kind: 'constant', valueUs: 900_000 } } as const;
  const run = pair(close, { parts: { [a]: { lives: [postsAt(0.5, 2.5, 4.5, 7.5)] }, [b]: {} }, faults, network });
  expect(linkEvents(run, b)).toEqual(['1 linkUp', '5 cut', '6 linkUp']);
  expect(run.inputsOf(a, 'sendRefused').map(({ input }) => input.event['reason'])).toEqual(['noLink']);
  expect([run.numbersAt(b, 'Posted'), run.fates('lost').length]).toEqual([[1, 3], 1]);
});

it('devices out of range never link', () => expect(linkEvents(pair({ width: 100_000, range: 1 }), a)).toEqual([]));

it('a node that restarts between two steps gets a new link, and no end of the old one', () => {
  const run = pair(close, {
    faults: [fault('crash', { kind: 'kill', who: nodes(b), restartAfterUs: 1_000 }, 3_500_000)],
  });
  expect([linkEvents(run, a), linkEvents(run, b)]).toEqual([
    ['1 linkUp', '4 stopped', '4 linkUp'],
    ['1 linkUp', '4 linkUp'],
  ]);
});

it('a device opens links only while it scans', () => {
  const run = pair(
    { ...close, scanFor: '1s', restFor: '9s', links: 64, opens: 64 },
    { parts: crowd(20), virtualTimeMaxUs: 30_000_000 },
  );
  const times = [...Map.groupBy(run.of('world-radio-linked'), ({ node }) => node).values()];
  expect(times.map((opened) => opened.map(({ at }) => at - opened[0]!.at))).toEqual(
    upTo(20).map(() => [0, 10_000_000, 20_000_000]),
  );
});

it.each([
  [{ idle: 1 }, [10, 10]],
  [{ idle: 1, scan: 1 }, [5, 5]],
  [{ send: 1 }, [3]],
  [{ receive: 1 }, [3]],
])('a battery of 10 J that spends %o stops its node after %o seconds', (costs, seconds) => {
  const battery = { least: 10, most: 10, idle: 0, scan: 0, send: 0, receive: 0, ...costs };
  const run = pair({ ...close, battery }, { parts: { [a]: { lives: [postsAt(2.5)] }, [b]: {} } });
  for (const kind of ['world-battery-emptied', 'world-killed']) {
    expect(run.of(kind).map(({ at }) => at / 1_000_000)).toEqual(seconds);
  }
  expect(run.of('world-killed')[0]!.node).toBe('receive' in costs ? b : a);
});

it('links of walkers come and go within the limits, and the world reports what nodes are told', async () => {
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const radio = radioOf({ links: 3, opens: 2, walk: { pause: '5s', slowest: 3, fastest: 5 } });
      const run = simulated({ seed, parts: crowd(20), radio });
      const degrees = new Map<string, number>();
      for (const { node, type } of run.given.filter((one) => one.type.startsWith('link'))) {
        degrees.set(node, (degrees.get(node) ?? 0) + (type === 'linkUp' ? 1 : -1));
        expect([0, 1, 2, 3]).toContain(degrees.get(node));
      }
      const told = ['linkUp', 'linkDown'].map((type) => run.given.filter((one) => one.type === type).length);
      expect(told).toEqual(['world-radio-linked', 'world-radio-unlinked'].map((kind) => 2 * run.of(kind).length));
      expect(told[1]).toBeGreaterThan(0);
    }),
    { numRuns: 2 },
  );
});

it('a walk leads from place to place at its speed', async () => {
  const places = [
    { x: 10, y: 10, radius: 5 },
    { x: 90, y: 90, radius: 5 },
  ];
  const radio = radioOf({ places, walk: { slowest: 2, fastest: 2 } });
  await fc.assert(
    fc.property(fc.nat(), (seed) => {
      const leg = nextLeg(radio, firstLeg(radio, seedKey(seed, 0)), seedKey(seed, 1));
      for (const point of [leg.from, leg.to]) {
        expect(places.some((place) => squaredDistance(place, point) <= 25)).toBe(true);
      }
      const walked = Math.sqrt(squaredDistance(leg.from, positionOn(leg, leg.leaveAt + 1_000_000)));
      expect(walked).toBeCloseTo(Math.min(2, Math.sqrt(squaredDistance(leg.from, leg.to))), 3);
    }),
  );
});

it('the grid finds the points that a search of all finds', async () => {
  const coordinate = fc.integer({ min: -50, max: 100 });
  const points = fc.array(fc.record({ x: coordinate, y: coordinate }), { minLength: 1, size: 'medium' });
  await fc.assert(
    fc.property(points, fc.integer({ min: 1, max: 60 }), (all, range) => {
      const near = upTo(all.length).filter(
        (index) => index > 0 && squaredDistance(all[0]!, all[index]!) <= range * range,
      );
      expect(new SpatialGrid(all, range).near(0).sort((one, other) => one - other)).toEqual(near);
    }),
  );
});

const fair = fileURLToPath(new URL('../../protocols/mesh/fair.yaml', import.meta.url));

it('a mesh that is restored from a checkpoint goes on alike', async () => {
  const { scenario } = await scenarioOf(fair, { set: { 'radio.battery': { least: 1, most: 30 } } });
  const ids = upTo(12).map((index) => makeNodeId('phone', index));
  const others = ids.map((id) => ({ id, role: phone, config: { ...scenario.sections, known: { phone: ids } } }));
  const setting = { others, radio: scenario.weather.radio! };
  const first = new SimulatedRun(setting);
  first.world.begin();
  first.world.advance(Infinity, 30_000_000);
  const second = new SimulatedRun(setting).resume(first.save());
  second.finish();
  expect(second.of('mesh-delivered').length).toBeGreaterThan(0);
  expect(second.hashes()).toEqual(simulated(setting).hashes());
});

it('a resolved scenario keeps its radio, and a live world refuses it', async () => {
  const { scenario, registry } = await scenarioOf(fair, { set: { 'radio.battery': { least: 1, most: 30 } } });
  expect((await scenarioOf(toYaml(scenario, registry), {})).scenario).toEqual(scenario);
  expect(liveRefusals({ ...scenario, world: 'tcp' }, registry.adversaries, registry.roles).join()).toContain(
    'radio: live nodes have no positions, so set mesh.neighbours',
  );
});

it.each([
  ['radio.step', '0s', 'at least 1ms'],
  ['radio.scanFor', '1ms', 'at least one step'],
  ['radio.restFor', '25h', '24h at most'],
  ['radio.walk.slowest', 9, 'greater than fastest'],
  ['radio.battery.most', 1, 'greater than most'],
  ['radio.width', 50, 'outside the area'],
  ['nodes.peer', 2, 'carries only datagrams'],
])('%s: %s is refused', async (path, value, words) => {
  await expect(scenarioOf(readFileSync(fair, 'utf8'), { set: { [path]: value } })).rejects.toThrow(words);
});
