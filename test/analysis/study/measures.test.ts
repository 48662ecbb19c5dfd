/** Each built-in measure on a run that is written out. */
import { describe, expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { figureName } from '../../../src/analysis/study/measures/define.ts';
import { findStudyMeasure, studyMeasures } from '../../../src/analysis/study/measures/registry.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { createRegistry, vocabularyOf } from '../../../src/scenario/registry.ts';

const registry = createRegistry(systems);
const ofTraining = { ...registry, measures: vocabularyOf(registry, ['aggregator']).measures };

/** One observation, with how much had been sent and delivered by then. */
interface Moment {
  readonly atSeconds: number;
  readonly kind: string;
  readonly data: ValueMap;
  readonly honest?: boolean;
  readonly bytes?: number;
  readonly messages?: number;
}

const closed = (atSeconds: number, round: number, bytes = 0, messages = 0): Moment => ({
  atSeconds,
  kind: 'round-closed',
  data: { round },
  bytes,
  messages,
});
const evaluated = (atSeconds: number, round: number, accuracy: number): Moment => ({
  atSeconds,
  kind: 'round-evaluated',
  data: { round, accuracy },
});

const story: readonly Moment[] = [
  { atSeconds: 1, kind: 'leader-elected', data: { term: 1 } },
  { atSeconds: 2, kind: 'round-opened', data: { round: 1 }, bytes: 1_000, messages: 10 },
  closed(4, 1, 3_000, 40),
  closed(4.5, 1, 9_000, 90),
  evaluated(4.6, 1, 0.5),
  { atSeconds: 5, kind: 'world-killed', data: { incarnation: 1 } },
  closed(5.5, 1, 9_500, 95),
  { atSeconds: 6, kind: 'leader-elected', data: { term: 1 } },
  { atSeconds: 7, kind: 'leader-elected', data: { term: 2 }, honest: false },
  { atSeconds: 7.25, kind: 'leader-elected', data: { term: 2 } },
  closed(8, 2, 11_000, 110),
  evaluated(8.5, 2, 0.91),
  { ...evaluated(8.6, 1, 0.99), honest: false },
  evaluated(9, 3, 0.95),
  closed(12, 3, 31_000, 190),
];

function measured(name: string, parameters: ValueMap = {}, moments: readonly Moment[] = story): number | null {
  const watch = findStudyMeasure(registry, name)!.start(parameters, ofTraining);
  for (const { atSeconds, kind, data, honest = true, bytes = 0, messages = 0 } of moments) {
    const who = { node: 'aggregator-00', role: 'aggregator', honest };
    const observation: Observation = { sequence: 0, at: atSeconds * 1_000_000, ...who, kind, data };
    const bytesByKind = new Map([
      ['A', bytes - 1],
      ['B', 1],
    ]);
    const counters = { inputs: 0, messages, bytesByKind, rejected: new Map(), faultHits: new Map() };
    watch.observe?.(observation, counters);
  }
  const outcome = {
    rounds: 3,
    quality: 0.95,
    measures: { accuracy: 0.95, 'metrics.f1': 0.7 },
    modelHash: null,
    modelFile: null,
  };
  return watch.end(
    { outcome, rejected: { late: 3, unknown: 1 }, virtualUs: 12_500_000, events: 700, messages: 200 },
    true,
  );
}

describe('measures', () => {
  it('average what honest nodes reported', () => {
    expect([measured('mean-of', { of: 'accuracy' }), measured('mean-of', { of: 'loss' })]).toEqual([
      (0.5 + 0.91 + 0.95) / 3,
      null,
    ]);
    expect(studyMeasures(registry).get('mean-of')!.refuse!({ of: 'acuracy' }, registry)).toMatchObject({
      nearest: 'accuracy',
    });
  });

  it('average only the rounds from fromRound on', () => {
    const from = (fromRound: number) => measured('mean-of', { of: 'accuracy', fromRound });
    expect([from(2), from(3), from(4)]).toEqual([(0.91 + 0.95) / 2, 0.95, null]);
    const { name } = [...registry.measures.values()].find(({ roundField }) => roundField === undefined);
    expect(studyMeasures(registry).get('mean-of')!.refuse!({ of: name, fromRound: 2 }, registry)).toEqual({
      message: `"${name}" is not reported per round: remove fromRound`,
    });
  });

  it('add up what the devices of all nodes or of one role have used', () => {
    const used = (joules: number, busySeconds: number): Moment => ({
      atSeconds: 9,
      kind: 'world-device-used',
      data: { joules, batteryJoules: 1, meteredBytes: 7, throttledSeconds: 2, busySeconds },
    });
    const moments = [{ atSeconds: 1, kind: 'world-battery-emptied', data: {} }, used(3, 1), used(5, 3)];
    const names = [
      'device-joules',
      'battery-joules',
      'metered-bytes',
      'throttled-seconds',
      'devices-emptied',
      'device-fairness',
    ];
    expect(names.map((name) => measured(name, {}, moments))).toEqual([8, 2, 14, 4, 1, 16 / 20]);
    expect(['aggregator', 'worker'].map((role) => measured('device-joules', { role }, moments))).toEqual([8, null]);
  });

  it('of roles are their last values', () => {
    expect(measured('accuracy')).toBe(0.95);
    expect(measured('loss')).toBeNull();
    expect(studyMeasures(registry).get('accuracy')).toMatchObject({ unit: 'share', isShare: false });
  });

  it('of traffic count to the first round at a level, less what is left out, and are missing if there is none', () => {
    const moments = [
      ...story.slice(0, 4),
      { ...evaluated(8.5, 2, 0.91), bytes: 12_000 },
      { ...evaluated(9, 3, 0.95), bytes: 20_000 },
    ];
    const level = { of: 'accuracy', atLeast: 0.9 };
    expect(measured('bytes-to', level, moments)).toBe(12_000);
    expect(measured('bytes-to', { ...level, without: ['B'] }, moments)).toBe(11_999);
    expect(measured('seconds-to', { ...level, after: 'round-closed' }, moments)).toBe(4);
    expect(measured('bytes-to', { ...level, atLeast: 0.96 }, moments)).toBeNull();
    expect([measured('bytes-of-rounds'), measured('seconds-of-rounds')]).toEqual([30_000, 10]);
  });

  it('of rounds begin with the first opening and count each closed round once, when it is first known', () => {
    expect(measured('rounds')).toBe(3);
    expect(measured('seconds-a-round')).toBeCloseTo(10 / 3, 12);
    expect(measured('bytes-a-round')).toBe(10_000);
    expect(measured('messages-a-round')).toBe(60);
    expect(measured('bytes-a-round', {}, story.slice(0, 2))).toBeNull();
  });

  it('of thresholds take the first honest round that reaches them', () => {
    expect(measured('rounds-to', { of: 'accuracy', atLeast: 0.9 })).toBe(2);
    expect(measured('rounds-to', { of: 'accuracy', atMost: 0.5 })).toBe(1);
    expect(measured('rounds-to', { of: 'accuracy', atLeast: 0.96 })).toBeNull();
    expect(measured('seconds-to', { of: 'accuracy', atLeast: 0.9 })).toBe(8.5);
    expect(measured('reached', { of: 'accuracy', atLeast: 0.9 })).toBe(1);
    expect(measured('reached', { of: 'accuracy', atLeast: 0.96 })).toBe(0);
  });

  it("take a trainer's metric wherever they take the accuracy", () => {
    const moments = [0.5, 0.75, 1].map((f1, at) => ({
      atSeconds: at,
      kind: 'round-evaluated',
      data: { round: at + 1, accuracy: 0, metrics: { f1 } },
    }));
    expect([measured('metrics.f1'), measured('metrics.other'), findStudyMeasure(registry, 'metric.f1')]).toEqual([
      0.7,
      null,
      undefined,
    ]);
    for (const [name, parameters, value] of [
      ['rounds-to', { of: 'metrics.f1', atLeast: 0.6 }, 2],
      ['mean-of', { of: 'metrics.f1', fromRound: 2 }, 0.875],
    ] as const) {
      expect(findStudyMeasure(registry, name)!.refuse!(parameters, registry)).toBeUndefined();
      expect(measured(name, parameters, [...story, ...moments])).toBe(value);
    }
  });

  it('of recovery go from the first death to what was not known before', () => {
    expect(measured('seconds-to-leader')).toBe(2.25);
    expect(measured('seconds-to-round')).toBe(3);
    expect(measured('seconds-to-round', {}, story.slice(0, 5))).toBeNull();
    expect(measured('seconds-to-round', {}, story.slice(0, 7))).toBeNull();
  });

  it('of counts leave adversaries out', () => {
    expect(measured('count', { of: 'leader-elected' })).toBe(3);
    expect(measured('rejected')).toBe(4);
    expect(measured('virtual-seconds')).toBe(12.5);
    expect([measured('events'), measured('messages'), measured('passed')]).toEqual([700, 200, 1]);
  });

  it('refuse what they cannot watch, with the nearest right word', () => {
    const refusal = (name: string, parameters: ValueMap) =>
      studyMeasures(registry).get(name)!.refuse!(parameters, registry);
    const misspelt = { message: 'no measure "acuracy" is reported per round', nearest: 'accuracy' };
    expect(refusal('rounds-to', { of: 'acuracy', atLeast: 1 })).toEqual(misspelt);
    expect(refusal('rounds-to', { of: 'accuracy' })).toEqual({ message: 'expected exactly one of atLeast and atMost' });
    expect(refusal('rounds-to', { of: 'accuracy', atLeast: 0.9 })).toBeUndefined();
    expect(refusal('count', { of: 'leader-elect' })).toEqual({
      message: 'no role records "leader-elect"',
      nearest: 'leader-elected',
    });
  });

  it('have one name for one question', () => {
    const of = (parameters: ValueMap) => figureName({ measure: 'rounds-to', parameters });
    expect(of({ of: 'accuracy', atLeast: 0.9 })).toBe(of({ atLeast: 0.9, of: 'accuracy' }));
    expect(of({ of: 'accuracy', atLeast: 0.9 })).not.toBe(of({ of: 'accuracy', atLeast: 0.8 }));
    expect(figureName({ measure: 'accuracy', parameters: {} })).toBe('accuracy');
  });
});
