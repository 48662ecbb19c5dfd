/** Trace format 3 says what format 2 says, and a fingerprint tells apart what a trace does. */
import { fc } from '@fast-check/vitest';
import { describe, expect, test } from 'vitest';
import { fileHead, recordKinds, recordsPerSegment } from '../../src/judge/trace-format.ts';
import { TraceWriter, type TraceWriterOptions } from '../../src/judge/trace.ts';
import { encode } from '../../src/kernel/codec.ts';
import { concatBytes, toHex } from '../../src/kernel/encoding/bytes.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { posted, speech, upTo } from '../support/actors/puppet.ts';
import { manyInputs, readerOf, smallHeader, type PlainRecord } from '../support/simulations/memory-trace.ts';
import { simulated } from '../support/simulations/sim-world.ts';

function written(options: Partial<TraceWriterOptions>, write: (writer: TraceWriter) => unknown) {
  const parts: Uint8Array[] = [];
  const onSegment: TraceWriterOptions['onSegment'] = ({ chain, bytes }) =>
    chain === 'trace' && parts.push(bytes.slice());
  const writer = new TraceWriter({ header: smallHeader, sha256: sha256Node, onSegment, ...options });
  write(writer);
  const { trace: hash } = writer.finish();
  const bytes = concatBytes(...parts);
  return { hash, bytes, records: () => [...readerOf(concatBytes(writer.fileHead('trace'), bytes)).records()] };
}

const all = (records: readonly (PlainRecord & { frame?: number })[]) => (writer: TraceWriter) => {
  for (const { kind, at, node, value, frame } of records) {
    writer.open(kind, at, node, frame).value(value);
    writer.close();
  }
};

const [a, b] = ['puppet-00', 'puppet-01'];
const run = (options: Partial<TraceWriterOptions>, seed: number, loss = 0.2, last = 30) =>
  written({ header: { ...smallHeader, nodes: [a, b] }, ...options }, (trace) =>
    simulated({
      seed,
      trace,
      network: { loss, duplicate: 0.2 },
      parts: {
        [a]: { lives: [speech(b, [...upTo(30), last], 10, posted)] },
        [b]: { lives: [[a, 'absent-00'].flatMap((to) => speech(to, [1], 5))] },
      },
    }),
  );

/** A stored trace of format 2, which has the same layout of records, but names no frames and abbreviates no values. */
function inFormat2(records: readonly PlainRecord[]) {
  const { bytes } = written({}, all(records));
  const head = fileHead(encode({ ...smallHeader, nodes: [a, b], format: 2, chain: 'trace' }));
  return { bytes, records: () => [...readerOf(concatBytes(head, bytes)).records()] };
}

describe('format 3', () => {
  test('is read as the same records as format 2, in fewer bytes, and leads from each arrival to its sending', async () => {
    await fc.assert(
      fc.property(fc.nat(), (seed) => {
        const three = run({}, seed);
        const records = three.records();
        const two = inFormat2(
          records.map(({ kind, at, node, value }) => ({
            kind: recordKinds[kind],
            at,
            node: [a, b].indexOf(node),
            value,
          })),
        );
        expect(records.map((record) => ({ ...record, frame: undefined }))).toEqual(two.records());
        expect(three.bytes.length).toBeLessThan(two.bytes.length);
        const arrivals = records.filter(({ kind, value }) => kind === 'input' && (value as unknown[]).length > 4);
        expect(arrivals.length).toBeGreaterThan(5);
        for (const { node, frame, value } of arrivals) {
          expect(records[frame!]).toMatchObject({
            node: (value as string[])[3],
            value: ['send', node, (value as unknown[]).at(-1)],
          });
        }
      }),
      { numRuns: 5 },
    );
  });

  test('has these bytes for good', () => {
    const arrival = { kind: recordKinds.input, at: 9, node: 1, value: [9, 9, 2, 0, {}], frame: 0 };
    const { bytes } = written(
      {},
      all([{ kind: recordKinds.commands, at: 5, node: 0, value: ['send', 1, {}] }, arrival]),
    );
    const lines = [
      '1d000000 02 0500000000000000 0000000000000000 00000000 836473656e6401a0',
      '1b000000 01 0900000000000000 0000000000000000 01000000 8509090200a0',
    ];
    expect(toHex(bytes)).toBe(lines.join('').replaceAll(' ', ''));
  });

  test.each(['vaultAct', 'sealedMessage'] as const)('has room for a %s, and format 2 has none', (name) => {
    const records = [{ kind: recordKinds[name], at: 1, node: 0, value: { handle: 'session' } }];
    expect(written({}, all(records)).records()).toMatchObject([{ kind: name, value: { handle: 'session' } }]);
    expect(inFormat2(records).records).toThrow('has a kind that does not belong there');
  });

  test.each([
    [{ value: ['send', 2, {}] }, 'names a peer or a timer'],
    [{ value: ['cancel'] }, 'names a peer or a timer'],
    [{ value: null, frame: 1 }, 'out of order'],
  ])('refuses the record %j', (record, words) => {
    expect(written({}, all([{ kind: recordKinds.commands, at: 1, node: 0, ...record }])).records).toThrow(words);
  });
});

describe('fingerprints differ exactly where traces do', () => {
  const digests = ['sha256', 'fingerprint'] as const;

  test('of runs with another seed, loss or message', async () => {
    const edits = fc.tuple(fc.nat(1), fc.constantFrom(0.2, 0.2001, 0.25), fc.constantFrom(30, 31));
    await fc.assert(
      fc.property(fc.nat(), edits, (seed, [further, loss, last]) => {
        const [traces, prints] = digests.map(
          (digest) => run({ digest }, seed).hash === run({ digest }, seed + further, loss, last).hash,
        );
        expect(prints).toBe(traces);
      }),
      { numRuns: 20 },
    );
  });

  test('of records of which one is changed, left out, doubled or moved', async () => {
    const records = manyInputs(recordsPerSegment + 9);
    const before = digests.map((digest) => written({ digest }, all(records)).hash);
    expect(before[1]).toMatch(/^[0-9a-f]{32}$/u);
    await fc.assert(
      fc.property(fc.nat(records.length - 2), fc.nat(6), (place, edit) => {
        const [one, next] = [records[place]!, records[place + 1]!];
        const changed = [{ at: one.at + 1 }, { node: 1 - one.node }, { value: { index: place + 1 } }].map((by) => [
          { ...one, ...by },
          next,
        ]);
        const edited = records.toSpliced(
          place,
          2,
          ...[[one, next], [next], [one, one, next], [next, one], ...changed][edit]!,
        );
        expect(digests.map((digest, index) => written({ digest }, all(edited)).hash === before[index])).toEqual([
          edit === 0,
          edit === 0,
        ]);
      }),
      { numRuns: 40 },
    );
  });
});
