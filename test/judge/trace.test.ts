import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { sha256Pure } from '../../src/crypto/digest.ts';
import { encodeHeader, recordKinds, recordsPerSegment, worldNodeIndex } from '../../src/judge/trace-format.ts';
import { TraceWriter } from '../../src/judge/trace.ts';
import { decode, encode, type Value } from '../../src/kernel/codec.ts';
import { concatBytes, toHex } from '../../src/kernel/encoding/bytes.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import {
  manyInputs,
  readerOf,
  smallHeader,
  writeTrace,
  type PlainRecord,
} from '../support/simulations/memory-trace.ts';

const newWriter = () => new TraceWriter({ header: smallHeader, sha256: sha256Node });

const tiny: readonly PlainRecord[] = [
  { kind: recordKinds.input, at: 0, node: 0, value: { type: 'start' } },
  { kind: recordKinds.commands, at: 0, node: 0, value: [{ type: 'send', to: 'ring-01' }] },
  { kind: recordKinds.observation, at: 0, node: 0, value: { kind: 'passed', data: { lap: 1 } } },
  { kind: recordKinds.frameFate, at: 2 ** 40 + 1, node: worldNodeIndex, value: 'delivered' },
  { kind: recordKinds.faultHit, at: 2 ** 40 + 1, node: 1, value: { fault: 'massacre' } },
];

/** Magic, header length, header in two halves, and then one record a line. */
const goldenTrace = [
  '6f72727472616365',
  '58000000',
  'a66464617461a166646967697473646e6f6e6564736565640765636861696e657472616365656e6f64657382',
  '6772696e672d30306772696e672d303166666f726d617403687363656e6172696fa1646e616d656474696e79',
  '21000000010000000000000000000000000000000000000000a16474797065657374617274',
  '2c00000002000000000000000001000000000000000000000081a262746f6772696e672d303164747970656473656e64',
  '1f0000000301000000000100000200000000000000ffffffff6964656c697665726564',
  '25000000040100000000010000030000000000000001000000a1656661756c74686d61737361637265',
];

const goldenObservations = [
  '6f72727472616365',
  '5f000000',
  'a66464617461a166646967697473646e6f6e6564736565640765636861696e6c6f62736572766174696f6e73656e6f',
  '646573826772696e672d30306772696e672d303166666f726d617403687363656e6172696fa1646e616d656474696e79',
  '2d000000050000000000000000010000000000000000000000a26464617461a1636c617001646b696e6466706173736564',
];

describe('the format, frozen', () => {
  // These bytes are format 3. Other bytes need a new format number.
  it('gives the golden bytes and hashes', () => {
    const { files, hashes } = writeTrace(tiny);
    expect(toHex(files.trace)).toBe(goldenTrace.join(''));
    expect(toHex(files.observations)).toBe(goldenObservations.join(''));
    expect(hashes).toEqual({
      trace: '1657c32d49e9086493dda538110d9f4a55ebf42f49ee7af5530d7188bbcec7d4',
      observations: '62670aa1bcda6e25e8724d65b173dfcb541bdedb874a24f5493c624abd545bc3',
      records: 4,
    });
  });

  it('reads the same records in format 2, with the hash that they had there', () => {
    const stored = readerOf(Buffer.from(goldenTrace.join('').replace('666f726d617403', '666f726d617402'), 'hex'));
    expect([...stored.records()]).toEqual([...readerOf(writeTrace(tiny).files.trace).records()]);
    expect(stored.index().hash).toBe('57ddf953cd43bb2ac482422221d48e6ed415ead6e605dac5dc0392f185b7906e');
  });

  it('hashes alike with noble and with node:crypto', () => {
    const finish = (sha256: typeof sha256Node) => {
      const writer = new TraceWriter({ header: smallHeader, sha256 });
      for (const { kind, at, node, value } of manyInputs(recordsPerSegment + 3)) {
        writer.append(kind, at, node, encode(value));
      }
      return writer.finish();
    };
    expect(finish(sha256Pure)).toEqual(finish(sha256Node));
  });
});

describe('the hash chain', () => {
  it.each([0, 1, recordsPerSegment - 1, recordsPerSegment, recordsPerSegment + 1])(
    'of %i records is h(i+1) = SHA-256(h(i) ‖ SHA-256(segment i))',
    (count) => {
      const { files, hashes } = writeTrace(manyInputs(count));
      const header = encodeHeader(smallHeader, 'trace');
      let body = files.trace.subarray(12 + header.length);
      const length = (of: number) => readerOf(files.trace).index().segments[of]!.bytes;
      let chain = sha256Node(header);
      for (let segment = 0; body.length > 0; segment += 1) {
        chain = sha256Node(concatBytes(chain, sha256Node(body.subarray(0, length(segment)))));
        body = body.subarray(length(segment));
      }
      expect(hashes.trace).toBe(toHex(chain));
      expect(hashes.records).toBe(count);
    },
  );

  it('leaves observations out of the trace hash and gives them their own', () => {
    const silent = writeTrace(tiny.filter(({ kind }) => kind !== recordKinds.observation)).hashes;
    const talking = writeTrace(tiny).hashes;
    expect(talking.trace).toBe(silent.trace);
    expect(talking.observations).not.toBe(silent.observations);
  });

  it('begins with the header, so that another seed is another trace', () => {
    expect(writeTrace(tiny, { ...smallHeader, seed: 8 }).hashes.trace).not.toBe(writeTrace(tiny).hashes.trace);
  });

  it('is the same when a record is written part by part', () => {
    const bytes = encode({ a: 1, b: 'text' });
    const [whole, parts] = [newWriter(), newWriter()];
    whole.append(recordKinds.input, 5, 1, bytes);
    parts.open(recordKinds.input, 5, 1).written(bytes.subarray(0, 3)).written(bytes.subarray(3));
    parts.close();
    expect(parts.finish()).toEqual(whole.finish());
  });

  it('has nothing of a record in whose middle something was thrown', () => {
    const [whole, broken] = [newWriter(), newWriter()];
    expect(() => broken.open(recordKinds.input, 5, 1).value({ loss: undefined } as never)).toThrow(
      'no canonical encoding',
    );
    for (const writer of [whole, broken]) writer.append(recordKinds.input, 6, 1, encode('next'));
    expect(() => broken.open(recordKinds.observation, 7, 1).value({ loss: undefined } as never)).toThrow(
      'no canonical encoding',
    );
    expect(broken.save()).toEqual(whole.save());
    expect(broken.finish()).toEqual(whole.finish());
  });

  it('grows its buffer for a record larger than it', () => {
    const value: Value = new Uint8Array(300_000).fill(9);
    const { files } = writeTrace([{ kind: recordKinds.input, at: 1, node: 0, value }]);
    expect([...readerOf(files.trace).records()].map((record) => record.value)).toEqual([value]);
  });

  it('takes no record after the end', () => {
    const writer = newWriter();
    expect(writer.finish()).toEqual(writer.finish());
    expect(() => writer.append(recordKinds.input, 0, 0, encode(null))).toThrow('takes no more records');
    expect(() => writer.save()).toThrow('nothing to continue');
  });
});

describe('a checkpoint of the writer', () => {
  const record = fc.record({
    kind: fc.constantFrom(...Object.values(recordKinds)),
    at: fc.nat(),
    node: fc.constantFrom(0, 1, worldNodeIndex),
    value: fc.oneof(fc.string(), fc.integer(), fc.uint8Array()),
  });

  it('continues to the same hash from any moment, through bytes', async () => {
    const cut = fc.record({
      records: fc.array(record, { maxLength: 60 }),
      at: fc.nat({ max: 60 }),
      before: fc.nat({ max: 1 }),
    });
    await fc.assert(
      fc.property(cut, ({ records, at, before }) => {
        const all = [...manyInputs(before * (recordsPerSegment - 20)), ...records];
        const moment = Math.min(before * (recordsPerSegment - 20) + at, all.length);
        const first = newWriter();
        for (const { kind, at: time, node, value } of all.slice(0, moment)) {
          first.append(kind, time, node, encode(value));
        }
        const second = newWriter();
        second.append(recordKinds.input, 99, 0, encode('what was there before is forgotten'));
        second.load(decode(encode(first.save()))!);
        expect(second.sequence).toBe(first.sequence);
        for (const { kind, at: time, node, value } of all.slice(moment)) second.append(kind, time, node, encode(value));
        expect(second.finish()).toEqual(writeTrace(all).hashes);
      }),
      { numRuns: 60 },
    );
  });

  it('is not changed by what the writer does afterwards', () => {
    const first = newWriter();
    first.append(recordKinds.input, 1, 0, encode('one'));
    const saved = first.save();
    first.append(recordKinds.input, 2, 0, encode('two'));
    const second = newWriter();
    second.load(saved);
    second.append(recordKinds.input, 2, 0, encode('two'));
    expect(second.finish()).toEqual(first.finish());
  });

  it('holds a segment larger than a fresh buffer', () => {
    const first = newWriter();
    first.append(recordKinds.input, 1, 0, encode(new Uint8Array(200_000)));
    const second = newWriter();
    second.load(first.save());
    expect(second.finish()).toEqual(first.finish());
  });

  it('goes on under another header as if it had begun under that one', () => {
    const under = (seed: number) => new TraceWriter({ header: { ...smallHeader, seed }, sha256: sha256Node });
    const [first, whole, loaded] = [under(7), under(8), under(8)];
    for (const { kind, at, node, value } of manyInputs(recordsPerSegment + 3)) {
      for (const writer of [first, whole]) writer.append(kind, at, node, encode(value));
    }
    loaded.load(first.save());
    expect(loaded.finish()).toEqual(whole.finish());
    expect(loaded.hashWithoutHeader).toBe(whole.hashWithoutHeader);
  });
});
