/**
 * Exports the numbers of a run as an event file of TensorBoard: `Event` messages (event.proto, summary.proto) in
 * TFRecord frames.
 *
 * The step of a value is its round; a measure without rounds counts its values.
 */
import { max, mean } from 'd3-array';
import type { Micros } from '../../kernel/time.ts';
import { literal, Output } from '../../platform/output.ts';
import { binsOf, roundIn } from '../run-tables/node-metrics.ts';
import { numberIn, seconds } from '../run-tables/reading.ts';
import type { MeasuredValue } from './measured-values.ts';
import { ProtobufWriter } from './protobuf.ts';
import type { RunNumbers } from './run-about.ts';

const eventFields = { wallTime: 1, step: 2, fileVersion: 3, summary: 5 } as const;
const summaryFields = { value: 1 } as const;
const valueFields = { tag: 1, simpleValue: 2, histogram: 5 } as const;
const histogramFields = { min: 1, max: 2, count: 3, sum: 4, sumOfSquares: 5, bucketLimit: 6, bucket: 7 } as const;

const recordsPerPiece = 2_048;

export function* tensorboardEvents(numbers: RunNumbers): Generator<Uint8Array, void, undefined> {
  const { about, metrics, observations } = numbers;
  const file = new EventFile(about.beginUnixUs);
  for (const { name, at, step, value } of listPoints(numbers)) {
    file.scalar(at, step, name, value);
    if (file.isFull) yield file.take();
  }

  const sources = metrics.map((source) => ({
    ...source.definition,
    source,
    fields: source.fields,
    ends: new Map<number, Micros>(),
  }));
  for (const { at, node, kind, data } of observations) {
    for (const { noun, roundField, fields, ends } of sources.filter((one) => one.kind === kind)) {
      const round = roundIn(data, roundField);
      if (round === undefined) continue;
      ends.set(round, at);
      for (const field of fields) file.scalar(at, round, `${noun}-${field}/${node}`, numberIn(data, field));
    }
    if (file.isFull) yield file.take();
  }
  for (const { source, noun, fields, ends } of sources) {
    for (const field of fields) {
      for (const { round, values } of source.distributions(field)) {
        file.histogram(ends.get(round)!, round, `${noun}s/${field}`, values);
      }
      yield file.take();
    }
  }
  yield file.take();
}

type Point = Pick<MeasuredValue, 'name' | 'at' | 'value'> & { readonly step: number };

/**
 * A curve has one point for each step. Where several nodes have measured a round, as in gossip, the point is the mean of
 * their values, as in the curves of a study.
 */
function* listPoints({ about, largestCounts }: RunNumbers): Generator<Point> {
  const counts = new Map<string, number>();
  const curves = new Map<string, Map<number, MeasuredValue[]>>();
  for (const measured of about.listMeasured()) {
    const { name, round } = measured;
    if (round === undefined) {
      const step = counts.get(name) ?? 0;
      counts.set(name, step + 1);
      yield { ...measured, step };
    } else {
      curves.getOrInsert(name, new Map()).getOrInsert(round, []).push(measured);
    }
  }

  for (const [name, rounds] of curves) {
    for (const [step, ofRound] of [...rounds].sort(([a], [b]) => a - b)) {
      const values = ofRound.map((measured) => measured.value);
      const value = largestCounts.has(name) ? max(values)! : mean(values)!;
      yield { name, step, value, at: ofRound.at(-1)!.at };
    }
  }
}

class EventFile {
  readonly #output = new Output();
  readonly #writer = new ProtobufWriter(this.#output);
  readonly #records: Uint8Array[] = [];
  readonly #beginUnixUs: Micros;

  constructor(beginUnixUs: Micros) {
    this.#beginUnixUs = beginUnixUs;
    this.#writer.double(eventFields.wallTime, seconds(beginUnixUs));
    this.#writer.literal(eventFields.fileVersion, literal('brain.Event:2'));
    this.#records.push(frameRecord(this.#output.take()));
  }

  get isFull(): boolean {
    return this.#records.length >= recordsPerPiece;
  }

  take(): Uint8Array {
    return Buffer.concat(this.#records.splice(0));
  }

  scalar(at: Micros, step: number, tag: string, value: number | undefined): void {
    if (value !== undefined) this.#event(at, step, tag, (writer) => writer.float(valueFields.simpleValue, value));
  }

  histogram(at: Micros, step: number, tag: string, sorted: Float64Array): void {
    this.#event(at, step, tag, (writer) => {
      const start = writer.open(valueFields.histogram);
      writer.double(histogramFields.min, sorted[0]!);
      writer.double(histogramFields.max, sorted.at(-1)!);
      writer.double(histogramFields.count, sorted.length);
      writer.double(
        histogramFields.sum,
        sorted.reduce((sum, value) => sum + value, 0),
      );
      writer.double(
        histogramFields.sumOfSquares,
        sorted.reduce((sum, value) => sum + value * value, 0),
      );
      for (const { to, nodes } of binsOf(sorted)) {
        writer.double(histogramFields.bucketLimit, to);
        writer.double(histogramFields.bucket, nodes);
      }
      writer.close(start);
    });
  }

  #event(at: Micros, step: number, tag: string, writeValue: (writer: ProtobufWriter) => void): void {
    const writer = this.#writer;
    writer.double(eventFields.wallTime, seconds(this.#beginUnixUs + at));
    writer.natural(eventFields.step, step);
    const summary = writer.open(eventFields.summary);
    const value = writer.open(summaryFields.value);
    const name = writer.open(valueFields.tag);
    this.#output.text(tag);
    writer.close(name);
    writeValue(writer);
    writer.close(value);
    writer.close(summary);
    this.#records.push(frameRecord(this.#output.take()));
  }
}

/** A TFRecord: the length in eight bytes and the content, each followed by its checksum. */
function frameRecord(content: Uint8Array): Uint8Array {
  const record = Buffer.allocUnsafe(content.length + 16);
  record.writeBigUInt64LE(BigInt(content.length));
  record.writeUInt32LE(maskedChecksum(record.subarray(0, 8)), 8);
  record.set(content, 12);
  record.writeUInt32LE(maskedChecksum(content), 12 + content.length);
  return record;
}

/** Of CRC-32C (Castagnoli); node:zlib has the other polynomial only. */
const remainders = Uint32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit += 1) rest = (rest >>> 1) ^ (rest & 1 ? 0x82f6_3b78 : 0);
  return rest;
});

function maskedChecksum(bytes: Uint8Array): number {
  let rest = -1;
  for (const byte of bytes) rest = remainders[(rest ^ byte) & 255]! ^ (rest >>> 8);
  return (((~rest >>> 15) | (~rest << 17)) + 0xa282_ead8) >>> 0;
}
