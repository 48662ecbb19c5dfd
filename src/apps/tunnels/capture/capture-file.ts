/**
 * Reads the frames of pcap (draft-ietf-opsawg-pcap) and pcapng (draft-ietf-opsawg-pcapng) files, plain or gzipped, as a
 * stream.
 */
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { ByteQueue } from './byte-queue.ts';
import { Malformed } from './cursor.ts';

export interface CapturedFrame {
  /** From 1, as Wireshark counts. */
  readonly number: number;
  /** Since 1970. */
  readonly timeMs: number;
  readonly linkType: number;
  readonly bytes: Buffer;
}

/** Wireshark's limit for a block. */
const blockBytesMax = 16 * 1_048_576;
const interfacesMax = 4096;

const sectionType = 0x0a0d0d0a;
/**
 * By magic number: ticks in a millisecond, and the size of a packet's header, which Alexey Kuznetzov's variant extends.
 */
const pcapKinds: ReadonlyMap<number, readonly [ticksPerMs: number, headerBytes: number]> = new Map([
  [0xa1b2c3d4, [1e3, 16]],
  [0xa1b23c4d, [1e6, 16]],
  [0xa1b2cd34, [1e3, 24]],
]);

const isGzip = (head: Buffer): boolean => head[0] === 0x1f && head[1] === 0x8b;

/** Whether a file that begins so is for `readFrames`. */
export function beginsCapture(head: Buffer): boolean {
  if (head.length < 4) return false;
  return (
    isGzip(head) ||
    head.readUInt32BE() === sectionType ||
    pcapKinds.has(head.readUInt32BE()) ||
    pcapKinds.has(head.readUInt32LE())
  );
}

/** A parser yields the number of bytes that it needs next, and whether the file may end instead. */
type Parser = Generator<readonly [bytes: number, mayEnd?: true], void, Buffer>;
type Found = (frame: Omit<CapturedFrame, 'number'> | undefined) => void;

const uint16 = (bytes: Buffer, at: number, isLittle: boolean): number =>
  isLittle ? bytes.readUInt16LE(at) : bytes.readUInt16BE(at);
const uint32 = (bytes: Buffer, at: number, isLittle: boolean): number =>
  isLittle ? bytes.readUInt32LE(at) : bytes.readUInt32BE(at);

function* parseFile(found: Found): Parser {
  const magic = yield [4];
  if (magic.readUInt32BE() === sectionType) return yield* parseBlocks(magic, found);
  const isLittle = pcapKinds.has(magic.readUInt32LE());
  const kind = pcapKinds.get(uint32(magic, 0, isLittle));
  if (kind === undefined) throw new Malformed('it is neither pcap nor pcapng');
  const [ticksPerMs, headerBytes] = kind;
  const linkType = uint32(yield [20], 16, isLittle) & 0xffff;
  for (;;) {
    const header = yield [headerBytes, true];
    const length = uint32(header, 8, isLittle);
    if (length > blockBytesMax) throw new Malformed(`a packet claims ${length} bytes`);
    found({
      timeMs: uint32(header, 0, isLittle) * 1000 + uint32(header, 4, isLittle) / ticksPerMs,
      linkType,
      bytes: yield [length],
    });
  }
}

interface Interface {
  readonly linkType: number;
  readonly ticksPerMs: number;
  readonly offsetMs: number;
}

function interfaceOf(body: Buffer, isLittle: boolean): Interface {
  let ticksPerMs = 1e3;
  let offsetMs = 0;
  for (let at = 8; at + 4 <= body.length;) {
    const code = uint16(body, at, isLittle);
    const length = uint16(body, at + 2, isLittle);
    const value = body.subarray(at + 4, at + 4 + length);
    if (code === 9 && value.length === 1) ticksPerMs = Math.pow(value[0]! < 0x80 ? 10 : 2, value[0]! & 0x7f) / 1000;
    if (code === 14 && value.length === 8) {
      offsetMs = Number(isLittle ? value.readBigInt64LE() : value.readBigInt64BE()) * 1000;
    }
    at += 4 + Math.ceil(length / 4) * 4;
  }
  return { linkType: uint16(body, 0, isLittle), ticksPerMs, offsetMs };
}

const blockTypes = { interface: 1, obsoletePacket: 2, simplePacket: 3, packet: 6 };
/** The bytes of a body before its variable part. */
const fixedBytes: Readonly<Record<number, number>> = { 1: 8, 2: 20, 3: 4, 6: 20 };
/** Journal entries and custom blocks hold no packet, but Wireshark numbers them. */
const numberedBlocks: ReadonlySet<number> = new Set([9, 0xbad, 0x40000bad]);

function* parseBlocks(firstType: Buffer, found: Found): Parser {
  let interfaces: Interface[] = [];
  let isLittle = true;
  let timeMs = 0;
  for (let typeBytes = firstType; ; typeBytes = yield [4, true]) {
    const isSection = typeBytes.readUInt32BE() === sectionType;
    const head = yield [isSection ? 8 : 4];
    if (isSection) [isLittle, interfaces] = [head[4] === 0x4d, []];
    if (isSection && uint32(head, 4, isLittle) !== 0x1a2b3c4d) throw new Malformed('a section names no byte order');
    const type = uint32(typeBytes, 0, isLittle);
    const length = uint32(head, 0, isLittle);
    const bodyBytes = length - 8 - head.length;
    if (bodyBytes < (fixedBytes[type] ?? 0) || length > blockBytesMax) {
      throw new Malformed(`a block claims ${length} bytes`);
    }
    const body = yield [bodyBytes];
    if (uint32(yield [4], 0, isLittle) !== length) throw new Malformed('the two lengths of a block differ');
    if (type === blockTypes.interface && interfaces.push(interfaceOf(body, isLittle)) > interfacesMax) {
      throw new Malformed(`a section has more than ${interfacesMax} interfaces`);
    }
    if (numberedBlocks.has(type)) found(undefined);
    if (type !== blockTypes.packet && type !== blockTypes.obsoletePacket && type !== blockTypes.simplePacket) continue;
    // A simple packet is of the first interface, and has no time: it keeps that of the packet before.
    const isSimple = type === blockTypes.simplePacket;
    const from = interfaces[isSimple ? 0 : (type === blockTypes.packet ? uint32 : uint16)(body, 0, isLittle)];
    if (from === undefined) throw new Malformed('a packet names an interface that the file does not describe');
    if (!isSimple) {
      timeMs =
        from.offsetMs + (uint32(body, 4, isLittle) * 0x1_0000_0000 + uint32(body, 8, isLittle)) / from.ticksPerMs;
    }
    const bytes = body.subarray(fixedBytes[type]).subarray(0, uint32(body, isSimple ? 0 : 12, isLittle));
    found({ timeMs, linkType: from.linkType, bytes });
  }
}

/** The first bytes of a stream, and the whole stream again. */
export async function peek(
  chunks: AsyncIterable<Uint8Array>,
): Promise<{ head: Buffer; whole: AsyncIterable<Uint8Array> }> {
  const rest = chunks[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < 4) {
    const next = await rest.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* whole(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => rest };
  }
  return { head, whole: whole() };
}

export interface FramesRead {
  readonly packets: number;
  /** Why the reading ended before the end of the capture. */
  readonly damage: string | undefined;
}

/** Hands over every frame up to the end or the first damage. Throws `Malformed` if the bytes are no capture at all. */
export async function readFrames(
  chunks: AsyncIterable<Uint8Array>,
  onFrame: (frame: CapturedFrame) => void,
): Promise<FramesRead> {
  let packets = 0;
  let steps = 0;
  const parser = parseFile((frame) => {
    packets += 1;
    if (frame !== undefined) {
      onFrame({ number: packets, timeMs: frame.timeMs, linkType: frame.linkType, bytes: frame.bytes });
    }
  });
  const queue = new ByteQueue();
  let wanted = parser.next().value!;
  const sink = new Writable({
    write(chunk: Buffer, _encoding, done) {
      try {
        for (queue.push(chunk); queue.length >= wanted[0]; steps += 1) {
          wanted = parser.next(queue.take(wanted[0])).value!;
        }
      } catch (error) {
        return done(error as Error);
      }
      return done();
    },
  });
  const { head, whole } = await peek(chunks);
  try {
    await (isGzip(head) ? pipeline(whole, createGunzip(), sink) : pipeline(whole, sink));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (!(error instanceof Malformed) && code?.startsWith('Z_') !== true) throw error;
    const reason = error instanceof Malformed ? message : `gzip reports: ${message}`;
    if (steps === 0) throw new Malformed(reason);
    return { packets, damage: `the capture is damaged after packet ${packets} (${reason})` };
  }
  if (steps === 0) throw new Malformed('it is neither pcap nor pcapng');
  return {
    packets,
    damage: wanted[1] === true && queue.length === 0 ? undefined : `the capture is cut short after packet ${packets}`,
  };
}
