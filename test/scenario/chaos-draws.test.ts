/** What holds for the faults that chaos draws, under any seed. */
import { expect, test } from 'vitest';
import type { BasicEffect } from '../../src/faults/define.ts';
import { selectionsOf } from '../../src/faults/effects.ts';
import type { Fault, Selection } from '../../src/faults/faults.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { testSeed } from '../support/seed.ts';
import { resolved } from './reading.ts';
import { registry } from './roles.ts';

const textOf = (chaos: object, others: object = {}): string =>
  JSON.stringify({
    name: 'stormy',
    nodes: { bootstrap: 1, aggregator: 5, worker: 4, client: 2 },
    training: { rounds: 200 },
    chaos: { until: '100s', strikes: 40, atOnce: { aggregator: 2 }, at: ['round-opened', 'update-counted'], ...chaos },
    expect: [{ sometimes: 'a round closed without full attendance' }],
    ...others,
  });
const seedsFrom = (first: number): number[] => Array.from({ length: 30 }, (_, index) => first + index);
const drawn = (chaos: object, others: object = {}): Fault[] =>
  seedsFrom(testSeed).flatMap((seed) => resolved(textOf(chaos, others), [], { seed }).faults);
const rolesOf = (who: Selection): string =>
  who.kind === 'state' ? who.role : [...new Set(who.nodes.map((node) => node.split('-')[0]))].join('+');
const aimed = { aim: { aggregator: 'leader' } };

test.each(['partition', 'gate', 'link'])('a %s lies between the struck role and each role in turn', (kind) => {
  const ends = drawn({ ...aimed, strikes: 100, kinds: [kind] }).map(({ effect }) => selectionsOf(effect).map(rolesOf));
  expect(ends.filter((pair) => !pair.includes('aggregator'))).toEqual([]);
  const roles = ['aggregator', 'bootstrap', 'client', 'worker'];
  const farSides = kind === 'link' ? roles : [...roles, roles.join('+')];
  const inward = farSides.map((side) => [side, 'aggregator']);
  const outward = kind === 'partition' ? [] : farSides.map((side) => ['aggregator', side]);
  expect(new Set(ends.map(String))).toEqual(new Set([...inward, ...outward].map(String)));
});

test('no link leads from a single node to itself', () => {
  const links = drawn({ kinds: ['link'], atOnce: { bootstrap: 1 } });
  expect(links).toHaveLength(30 * 40);
  expect(links.map(({ effect }) => selectionsOf(effect).map(rolesOf))).not.toContainEqual(['bootstrap', 'bootstrap']);
});

test('spared roles get no fault of their own', () => {
  const victims = drawn(aimed).flatMap(({ effect }) => ('who' in effect ? rolesOf(effect.who) : []));
  expect(new Set(victims)).toEqual(new Set(['aggregator']));
});

test('faults last as `lasting` says, between the warm start and `until`', () => {
  const faults = drawn({ ...aimed, lasting: '5s..9s' }, { warm: { until: '20s', cold: '0%' } });
  const strikes = faults.filter(({ id }) => id !== 'chaos-tornWrites');
  expect(new Set(strikes.map(({ trigger }) => trigger.kind))).toEqual(new Set(['time', 'record']));
  const outside = strikes.filter(({ trigger, effect }) => {
    const { restartAfterUs = 0, forUs = restartAfterUs }: BasicEffect = effect;
    const earliestUs = trigger.kind === 'time' ? trigger.atUs : (trigger.sinceUs ?? 0);
    const latestUs = trigger.kind === 'time' ? trigger.atUs : (trigger.beforeUs ?? Infinity) + trigger.offsetUs;
    return forUs < 5e6 || forUs > 9e6 || earliestUs < 20e6 || latestUs + forUs > 100e6;
  });
  expect(outside).toEqual([]);
});

test('faults await early and late occurrences, and no field that an observation may lack', () => {
  const faults = drawn({ kinds: ['pause'], strikes: 300, atOnce: { worker: 'all' } });
  const triggers = faults.map(({ trigger }) => trigger).filter((trigger) => trigger.kind === 'record');
  expect(triggers.flatMap(({ where }) => Object.keys(where))).toEqual([]);
  expect(new Set(triggers.map(({ sinceUs = 0 }) => Math.floor(sinceUs / 10e6))).size).toBe(10);
  expect(triggers.map(({ occurrence = 1 }) => occurrence)).toEqual(expect.arrayContaining([1, 2, 3, 7, 16]));
});

test('no fault is stronger than `strength`', () => {
  const strength = {
    loss: '1%',
    delay: '2ms',
    break: '0%',
    slow: 2.5,
    fail: '0.5%',
    slowDisk: 3.5,
    drift: '7ppm',
    jump: '1s',
  };
  const text = JSON.stringify(drawn({ strength, swarm: '0%', kinds: ['link', 'slow', 'compute', 'disk', 'clock'] }));
  const bounds = { loss: 0.01, delayUs: 2_000, factor: 2.5, fail: 0.005, slowFactor: 3.5, driftPpm: 7, jumpUs: 1e6 };
  for (const [field, bound] of Object.entries(bounds)) {
    const sizes = [...text.matchAll(new RegExp(`"${field}":-?([\\d.]+)`, 'gu'))].map((match) => Number(match[1]));
    expect(Math.max(...sizes), field).toBeLessThanOrEqual(bound);
    expect(Math.max(...sizes), field).toBeGreaterThan(bound / 2);
  }
  expect(text).not.toContain('"break"');
});

test('a further strike changes no other, and the resolved file holds them all', () => {
  for (const seed of seedsFrom(testSeed).slice(0, 6)) {
    const scenario = resolved(textOf(aimed), [], { seed });
    const more = resolved(textOf({ ...aimed, strikes: 41 }), [], { seed });
    expect(more.faults.slice(0, scenario.faults.length)).toEqual(scenario.faults);
    expect(resolved(toYaml(scenario, registry))).toEqual(scenario);
  }
});
