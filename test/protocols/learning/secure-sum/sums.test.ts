/** Whole sums with an honest server. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decode } from '../../../../src/kernel/codec.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { openUnmasking } from '../../../../src/protocols/learning/secure-sum/server.ts';
import { integersOfWords, viewAsWords } from '../../../../src/protocols/learning/secure-sum/words.ts';
import { largestModel, largestOfSecureSum } from '../../../../src/protocols/learning/training/blob-sizes.ts';
import { expectExact, scattered, seeds } from './dropouts.ts';
import { altering, Parties, protocols, stages, totalsOf, workers, type Stage } from './parties.ts';

/** sums.long.test.ts has more runs. */
const once = { numRuns: 1, endOnFailure: true };

describe.each(protocols)('%s', (protocol) => {
  it('sums exactly when 5 of 40 drop out at any steps', async () => {
    await fc.assert(
      fc.property(seeds, scattered(5), (seed, drops) => expectExact(new Parties({ protocol }, 40, { seed }), drops)),
      once,
    );
  });

  it('sums exactly with real cryptography and a long vector', () => {
    const words = { protocol, ...(protocol === 'secagg+' && { neighbours: 6 }) };
    const parties = new Parties(words, 9, { primitives: primitivesNode, length: 4_501 });
    expectExact(parties, { mask: ['worker-03'], unmask: ['worker-05'] });
  });

  it.each(stages)('reveals nothing when too few are left at %s', (stage) => {
    const parties = new Parties({ protocol, threshold: 6 }, 8);
    expect(parties.run({ drops: { [stage]: workers(3) } })).toEqual({ kind: 'belowThreshold' });
    expect(Object.keys(parties.answers.unmask ?? {})).toHaveLength(stage === 'unmask' ? 5 : 0);
  });

  it('shows the server no vector', () => {
    const parties = new Parties({ protocol }, 4, { length: 64 });
    parties.run();
    for (const vector of Object.values(parties.answers.mask!)) {
      expect(integersOfWords(viewAsWords(parties.bytesOf(vector)))).toBeUndefined();
    }
  });

  it('sums groups apart, and one that falls below its threshold leaves the others', () => {
    const parties = new Parties({ protocol, groups: 3 }, 13);
    const totals = totalsOf(parties.run({ drops: { shares: parties.group.members.slice(0, 3) } }));
    expect(totals.map(({ survivors }) => survivors.length)).toEqual([4, 4]);
    for (const { survivors, total } of totals) expect(total).toEqual(parties.totalOf(survivors));
  });

  it('leaves out clients whose keys, shares or signatures are malformed', () => {
    const spoilt = { keys: 'worker-00', shares: 'worker-01', confirm: 'worker-02', unmask: 'worker-03' } as Record<
      Stage,
      string
    >;
    const parties = new Parties({ protocol }, 11);
    const result = parties.run({
      alterAnswer: (stage, client, bytes) => (spoilt[stage] === client ? bytes.slice(1) : bytes),
    });
    expect(totalsOf(result)).toEqual([
      { survivors: workers(11).slice(2), total: parties.totalOf(workers(11).slice(2)) },
    ]);
  });

  it.each([
    ['a wrong share', (bytes: Uint8Array) => bytes.map((byte) => byte ^ 16)],
    ['too few whole answers', () => new Uint8Array(3)],
  ])('releases nothing after %s', (what, alter) => {
    const parties = new Parties({ protocol }, 5);
    const liars = parties.group.members.slice(0, what === 'a wrong share' ? 1 : 3);
    const result = parties.run(altering('unmask', liars, alter));
    expect(result).toEqual({ kind: 'unmasked', totals: [], misfits: 1 });
  });
});

it('reaches sums within 2^17 of ±2^53', () => {
  const parties = new Parties({ protocol: 'secagg+' }, 40);
  const [high, low] = totalsOf(parties.run())[0]!.total!;
  expect([high, low]).toEqual(parties.totalOf(workers(40)).slice(0, 2));
  expect(Math.min(high!, -low!)).toBeGreaterThan(2 ** 53 - 2 ** 17);
});

it('LightSecAgg with (N, U, T) = (40, 27, 13) survives 13 dropouts at any steps', async () => {
  await fc.assert(
    fc.property(seeds, scattered(13), fc.integer({ min: 1, max: 700 }), (seed, drops, length) => {
      expectExact(new Parties({ protocol: 'lightsecagg', threshold: 27, colluders: 13 }, 40, { seed, length }), drops);
    }),
    once,
  );
});

it('LightSecAgg without a spare share leaves a total that is no safe integer after a garbled one', () => {
  const parties = new Parties({ protocol: 'lightsecagg', threshold: 5 }, 5);
  const result = parties.run(altering('unmask', ['worker-01'], (bytes) => bytes.toReversed()));
  expect(totalsOf(result)).toEqual([{ survivors: workers(5), total: undefined }]);
});

it('a wrong share of the key of a client that dropped out releases nothing', () => {
  const parties = new Parties({}, 5);
  const lying = altering('unmask', [parties.at(1)], (bytes) => bytes.with(9, bytes[9]! ^ 1));
  expect(parties.run({ drops: { mask: [parties.at(0)] }, ...lying })).toEqual({
    kind: 'unmasked',
    totals: [],
    misfits: 1,
  });
});

it('the server asks nothing for parts of another length, or for a survivor that dealt no shares', () => {
  const parties = new Parties({}, 5);
  parties.run({ drops: { shares: ['worker-00'] }, until: 'mask' });
  const open = (survivors: readonly string[], bytes: number) =>
    parties.as(
      'aggregator-00',
      (vault) =>
        openUnmasking(
          parties.options,
          parties.transcript!,
          { survivors, parts: [vault.blobs.write(new Uint8Array(bytes))] },
          vault,
        ).kind,
    );
  expect([open(workers(5).slice(1), 40), open(workers(5).slice(1), 41), open(workers(5), 40)]).toEqual([
    'serving',
    'belowThreshold',
    'belowThreshold',
  ]);
});

it('a group larger than planned raises its threshold', () => {
  const parties = new Parties({ colluders: 1 }, 9, { planned: 4 });
  expect([parties.options.threshold, parties.group.threshold]).toEqual([3, 6]);
  expect(parties.run({ drops: { mask: workers(4) } })).toEqual({ kind: 'belowThreshold' });
});

it('the size limits admit the bodies and the transcript of LightSecAgg with many colluders', () => {
  const parties = new Parties({ protocol: 'lightsecagg', colluders: 4 }, 6, { length: 60_001 });
  parties.run({ until: 'mask' });
  const config = { training: { model: { name: 'bowl', dimensions: 60_000 }, secureAggregation: parties.options } };
  const sizes = [...Object.values(parties.asked), ...Object.values(parties.answers)]
    .flatMap(Object.values)
    .map(({ bytes }) => bytes);
  expect(Math.max(...sizes)).toBeGreaterThan(3 * 8 * 60_001);
  expect(Math.max(...sizes)).toBeLessThanOrEqual(largestOfSecureSum(config));
  expect(parties.transcript!.bytes).toBeLessThanOrEqual(largestModel(config));
  expect(decode(parties.bytesOf(parties.transcript!))).toMatchObject({ sum: parties.sum });
});
