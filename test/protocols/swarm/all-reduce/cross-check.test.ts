import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { coordinateMedian } from '../../../../src/ml/rules/coordinate-median.ts';
import { waryGroups } from '../../../../src/protocols/swarm/all-reduce/all-reduce.ts';
import type { AllReduceMessage } from '../../../../src/protocols/swarm/all-reduce/messages.ts';
import { distanceOf, normOf, sketchOf } from '../../../../src/protocols/swarm/all-reduce/sketches.ts';
import { checkProperty } from '../../../../src/testing/check-property.ts';
import {
  altering,
  floats,
  meanAt,
  peer,
  put,
  reducedOf,
  runGroup,
  settingsOf,
  vectorsOf,
  type Sent,
  type Trial,
} from './group.ts';

const robust = { aggregate: 'median', byzantine: 1 };
const vectors = vectorsOf(5, 200, 1, 0.5);
const honest = [0, 2, 3, 4];
const flipped = (values: number[]): number[] => values.map((value) => -10 * value);

/** The distance of a result from the honest mean, as a multiple of the largest distance of an honest vector from it. */
function errorOf(trial: Trial, result: readonly number[]): number {
  const mean = Float32Array.from(result, (_, index) => meanAt(trial, honest, index));
  return (
    distanceOf(mean, Float32Array.from(result)) /
    Math.max(...honest.map((place) => distanceOf(mean, Float32Array.from(trial.vectors[place]!))))
  );
}

const attacks = fc.record({
  topology: fc.constantFrom('ring', 'butterfly'),
  order: fc.nat(1e6),
  kinds: fc.subarray(['PartOffered', 'PartPassed', 'PartReduced'], { minLength: 1 }),
  factor: fc.constantFrom(-1e17, -10, -1, 0, 0.5, 1.5, 2, 3, 100),
  victims: fc.subarray(honest, { minLength: 1 }),
  sketches: fc.constantFrom('true', 'none', 'scaled', 'short', 'NaN'),
});

const staysNearTheHonest = (crossCheck: boolean) =>
  fc.property(attacks, ({ topology, order, kinds, factor, victims, sketches }) => {
    const corrupt = altering(1, kinds, (values, { to }) =>
      values.map((value) => (victims.includes(to) ? factor * value : value)),
    );
    const network = (sent: Sent): AllReduceMessage[] => {
      const { from, message } = sent;
      if (from !== 1 || message.kind !== 'SketchOffered' || sketches === 'true') return corrupt(sent);
      const forged = floats(message.sketches).map((value) => (sketches === 'NaN' ? NaN : factor * value));
      return sketches === 'none' ? [] : [{ ...message, sketches: put(forged.slice(sketches === 'short' ? 1 : 0)) }];
    };
    const trial = { settings: settingsOf({ ...robust, topology, crossCheck }, 200), vectors, order, network };
    const { outcomes } = runGroup(trial);
    for (const place of honest) {
      const { mean, lost } = reducedOf(outcomes[place]);
      expect(lost.filter((part) => part !== 1)).toEqual([]);
      expect(errorOf(trial, floats(mean))).toBeLessThan(2);
    }
  });

describe('the cross-check', () => {
  it('keeps every result near the honest contributions, however one member scales what it sends', async () => {
    await fc.assert(staysNearTheHonest(true), { numRuns: 30 });
  });

  it('is needed for that', async () => {
    expect((await checkProperty(staysNearTheHonest(false), { numRuns: 500, endOnFailure: true })).failed).toBe(true);
  });

  it('names a reducer that corrupts its part, and all put the same robust result in its place', () => {
    const { outcomes } = runGroup({
      settings: settingsOf(robust, 200),
      vectors,
      network: altering(1, ['PartReduced'], flipped),
    });
    for (const place of honest) {
      expect(outcomes[place]).toMatchObject({ corrupt: [1], invalid: [{ node: peer(1), reason: 'failedCrossCheck' }] });
      expect(floats(reducedOf(outcomes[place]).mean)).toEqual([
        ...coordinateMedian(vectors.map((vector) => Float32Array.from(vector))),
      ]);
    }
  });

  it('names a reducer that corrupts only the weights beside a far larger statistic', () => {
    const isStatistic = (index: number): boolean => index % 10 === 0;
    const untrained = Array.from({ length: 20 }, (_, index) => ({ offset: 10 * index, length: 1, isSent: true }));
    const flipWeights = (values: number[]): number[] =>
      values.map((value) => (Math.abs(value) < 2 ? -10 * value : value));
    const { outcomes } = runGroup({
      settings: { ...settingsOf(robust, 200), untrained },
      vectors: vectors.map((vector) => vector.map((value, index) => (isStatistic(index) ? 1e16 * value : value))),
      network: altering(1, ['PartReduced'], flipWeights),
    });
    for (const place of honest) {
      expect(outcomes[place]).toMatchObject({ corrupt: [1], invalid: [{ node: peer(1), reason: 'failedCrossCheck' }] });
    }
  });

  it('turns a corrupted ring into a butterfly, which names the culprit, and later tries the ring again', () => {
    const trial = { settings: settingsOf({ ...robust, topology: 'ring' }, 200), vectors };
    const network = altering(1, ['PartPassed', 'PartReduced'], flipped);
    const first = runGroup({ ...trial, network });
    expect(first.outcomes[2]).toMatchObject({ corrupt: [0, 1, 2, 3, 4], invalid: [] });
    let after = runGroup({ ...trial, network, after: first });
    for (const place of honest) {
      expect(after.outcomes[place]).toMatchObject({ corrupt: [1], invalid: [{ node: peer(1) }] });
    }
    const inRing = Array.from({ length: waryGroups + 1 }, () => {
      after = runGroup({ ...trial, after });
      return after.sent.some(({ message }) => message.kind === 'PartPassed' && message.part === 0);
    });
    expect(inRing.indexOf(true)).toBe(waryGroups);
  });

  const ring = { settings: settingsOf({ ...robust, topology: 'ring' }, 200), vectors };

  it('names no honest reducer for a mean that was corrupted in passing, though its result came directly', () => {
    const corrupt = altering(1, ['PartPassed'], flipped);
    const { outcomes } = runGroup({
      ...ring,
      network: (sent) => (sent.from === 1 && 'relay' in sent.message ? [] : corrupt(sent)),
    });
    for (const place of honest) {
      expect(outcomes[place]).toMatchObject({ corrupt: expect.arrayContaining([0, 3, 4]), invalid: [] });
    }
  });

  it('takes no relayed result once it has left the ring', () => {
    const after = runGroup({ ...ring, network: altering(1, ['PartPassed', 'PartReduced'], flipped) });
    const forged = {
      kind: 'PartReduced',
      group: 'g2',
      values: put(flipped(vectors[0]!.slice(0, 40))),
      weight: 1,
      relay: true,
    } as const;
    const network = ({ from, to, message }: Sent) =>
      from === 1 && message.kind === 'PartRequested'
        ? [message, ...honest.filter((part) => part !== to).map((part) => ({ ...forged, part, contributors: [part] }))]
        : [message];
    const { outcomes } = runGroup({ ...ring, network, after });
    for (const place of honest) expect(outcomes[place]).toMatchObject({ corrupt: [], lost: [] });
  });

  it('finds means of a ring that were set to zero, even if noise outweighs what the members have in common', () => {
    const network = altering(1, ['PartReduced'], (values) => values.map(() => 0));
    const { outcomes } = runGroup({ ...ring, vectors: vectorsOf(8, 200, 1, 5), network });
    expect(reducedOf(outcomes[3]).corrupt.length).toBeGreaterThan(4);
  });

  it('passes the means of a ring in which a member is silent, or gives only its sketch', () => {
    for (const isSent of [() => false, (kind: string) => kind.startsWith('Sketch')]) {
      const { outcomes } = runGroup({
        ...ring,
        network: ({ from, message }) => (from !== 1 || isSent(message.kind) ? [message] : []),
      });
      for (const place of honest) expect(outcomes[place]).toMatchObject({ corrupt: [], lost: [1] });
    }
  });

  /**
   * Member 1 adds `shift` to the results that it sends, and answers with the sketch of a vector that has `claim`
   * everywhere.
   */
  const shifting =
    (shift: number, claim: number) =>
    (sent: Sent): AllReduceMessage[] => {
      const { from, to, message } = sent;
      const shifted = altering(1, ['PartReduced'], (values) => values.map((value) => value + shift));
      if (from !== 1 || message.kind !== 'SketchOffered') return shifted(sent);
      const sketches = vectors.flatMap((_, part) => [...sketchOf(new Float32Array(40).fill(claim), to, part)]);
      return [{ ...message, sketches: put(sketches) }];
    };

  it.each([
    ['butterfly', 2],
    ['ring', 1.25],
  ])('bounds the error that a false sketch hides in a %s', (topology, spreads) => {
    const trial = { settings: settingsOf({ ...robust, topology }, 200), vectors };
    const spread = 0.5 / Math.sqrt(3);
    const passes = (shift: number) =>
      !reducedOf(runGroup({ ...trial, network: shifting(shift, 1e6) }).outcomes[2]).corrupt.includes(1);
    expect([passes(0.5 * spread), passes(spreads * spread)]).toEqual([true, false]);
  });

  it('can be made to fail honest parts in a small group, which the robust rule then replaces', () => {
    const three = vectorsOf(3, 60, 1).map((vector) => Float32Array.from(vector));
    const network = ({ from, to, message }: Sent) => {
      if (from !== 1 || message.kind !== 'SketchOffered') return [message];
      const copies = three.flatMap((_, part) => [...sketchOf(three[to]!.slice(20 * part, 20 * part + 20), to, part)]);
      return [{ ...message, sketches: put(copies) }];
    };
    const trial = { settings: settingsOf(robust, 60), vectors: vectorsOf(3, 60, 1), network };
    const { mean, corrupt } = reducedOf(runGroup(trial).outcomes[0]);
    expect([corrupt, floats(mean)]).toEqual([[0, 1, 2], [...coordinateMedian(three)]]);
  });

  it('accepts nothing that too few members vouch for', () => {
    const network = ({ from, message }: Sent) => (from > 1 && message.kind === 'SketchOffered' ? [] : [message]);
    const { outcomes, rejects } = runGroup({ settings: settingsOf(robust, 200), vectors, network });
    expect(outcomes[0]).toMatchObject({ lostLength: 200, weight: 0 });
    expect(rejects[0]).toMatchObject({ reason: 'tooFewSketches' });
  });

  it('passes results that static clipping has made far shorter than the contributions', () => {
    const words = { aggregate: 'median', byzantine: 1, preAggregate: 'static-clipping', clippingNorm: 0.1 };
    const { outcomes } = runGroup({ settings: settingsOf(words, 280), vectors: vectorsOf(7, 280, 2, 0.5) });
    expect(outcomes[0]).toMatchObject({ corrupt: [] });
    expect(Math.hypot(...floats(reducedOf(outcomes[0]).mean))).toBeCloseTo(0.1 * Math.sqrt(7), 1);
  });

  it.each([
    'median',
    'trimmed-mean',
    'krum',
    'multi-krum',
    'geometric-median',
    'centered-clipping',
    'bulyan',
    'mda',
    'meamed',
    'dnc',
    'caf',
    'smea',
  ])('passes the results of %s, which withstand a poisoned contribution', (aggregate) => {
    const trial = {
      settings: settingsOf({ aggregate, byzantine: 1, clippingRadius: 2 }, 280),
      vectors: vectorsOf(7, 280, 2, 0.5),
    };
    const { outcomes } = runGroup({ ...trial, network: altering(1, ['PartOffered'], flipped) });
    for (const place of honest) {
      expect(outcomes[place]).toMatchObject({ corrupt: [], digest: reducedOf(outcomes[0]).digest });
    }
    expect(errorOf(trial, floats(reducedOf(outcomes[0]).mean))).toBeLessThan(1.5);
  });

  it.each(['ring', 'butterfly'])(
    'passes honest results of a compressed %s, without waiting for a deadline',
    (topology) => {
      for (const method of [
        { name: 'int8', errorFeedback: false },
        { name: 'top-k', keep: 0.1, errorFeedback: true },
      ] as const) {
        const { outcomes, endedUs } = runGroup({ settings: settingsOf({ ...robust, topology }, 200, method), vectors });
        for (const outcome of outcomes) {
          expect(outcome).toMatchObject({ corrupt: [], digest: reducedOf(outcomes[0]).digest });
        }
        expect(Math.max(...endedUs)).toBeLessThan(2_000_000);
      }
    },
  );

  it('uses sketches that keep the squared norm on average, and in which two equal errors do not cancel', () => {
    const vector = Float32Array.from(vectors[0]!);
    const ratios = Array.from({ length: 400 }, (_, seed) => (normOf(sketchOf(vector, seed, 0)) / normOf(vector)) ** 2);
    expect(ratios.reduce((sum, ratio) => sum + ratio, 0) / 400).toBeCloseTo(1, 1);
    const norms = Array.from({ length: 3_000 }, (_, seed) => normOf(sketchOf(Float32Array.of(1, -1), seed, 0)));
    expect(Math.min(...norms)).toBeGreaterThan(0.01);
  });
});
