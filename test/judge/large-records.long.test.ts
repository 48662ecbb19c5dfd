/** Traces of large values: short segments, shared parts, and checkpoints between them. */
import { expect, it } from 'vitest';
import { recordKinds } from '../../src/judge/trace-format.ts';
import { TraceWriter } from '../../src/judge/trace.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { readerOf, smallHeader } from '../support/simulations/memory-trace.ts';

/** Each value comes twice. */
const valueAt = (index: number): Buffer => Buffer.alloc(20 * 1_048_576, index >> 1);

function write(writer: TraceWriter, from: number, to: number): TraceWriter {
  for (let index = from; index < to; index += 1) {
    writer.open(recordKinds.commands, index, 0).value(valueAt(index));
    writer.close();
  }
  return writer;
}

it('a segment ends once it is large, and readers and checkpoints agree with the writer', () => {
  const [segments, options] = [Array<Uint8Array>(), { header: smallHeader, sha256: sha256Node }];
  const writer = new TraceWriter({ ...options, onSegment: ({ bytes }) => segments.push(bytes.slice()) });
  const resumed = new TraceWriter(options);
  resumed.load(write(writer, 0, 15).save());
  const hashes = write(writer, 15, 16).finish();
  expect(write(resumed, 15, 16).finish()).toEqual(hashes);
  const reader = readerOf(Buffer.concat([writer.fileHead('trace'), ...segments]));
  expect(reader.index()).toMatchObject({ hash: hashes.trace, segments: [{ records: 13 }, { records: 3 }] });
  const intact = [...reader.records()].map(({ value, at }) => value instanceof Uint8Array && valueAt(at).equals(value));
  expect(intact).toEqual(Array(16).fill(true));
});
