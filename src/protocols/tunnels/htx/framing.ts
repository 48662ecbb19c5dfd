/**
 * Frames as an observer of the byte pipe sees them: a header in the clear, which is also the associated data, and a
 * sealed body.
 *
 *   1.1          u24 body without its tag · u8 type · QUIC varint stream, in STREAM and WINDOW_UPDATE only
 *   1.2          u24 all that follows · u8 type · u32 stream · u16 zero
 *   eight-types  u24 all that follows · LEB128 stream · u8 type
 */
import { tagBytes } from '../../../crypto/primitives.ts';
import { peek, skip, type ByteQueue } from './byte-queue.ts';
import { leb128, leb128At, quicVarint, quicVarintAt, unsigned, unsignedAt } from './fields.ts';
import { profiles, Violation, type ProfileName, type WireType } from './profiles.ts';

export type SealedFrame = {
  readonly type: WireType;
  readonly stream: number;
  readonly header: Uint8Array;
  readonly body: Uint8Array;
};

interface Layout {
  /** What follows the length. */
  readonly write: (code: number, stream: number) => number[];
  /** Gets at least four bytes. Undefined while the header is incomplete. */
  readonly read: (
    bytes: Uint8Array,
  ) => { readonly code: number; readonly stream: number; readonly end: number } | undefined;
  /** What the length counts besides the payload. */
  readonly counted: (headerBytes: number) => number;
}

const lengthBytes = 3;
const headerBytesMax = 12;

const hasStream = (code: number): boolean => ['data', 'window'].includes(profiles['1.1'].types[code] ?? '');
const allThatFollows = (headerBytes: number): number => headerBytes - lengthBytes + tagBytes;

const layouts: Readonly<Record<ProfileName, Layout>> = {
  '1.1': {
    write: (code, stream) => (hasStream(code) ? [code, ...quicVarint(stream)] : [code]),
    read(bytes) {
      const stream = hasStream(bytes[3]!) ? quicVarintAt(bytes, 4) : { value: 0, end: 4 };
      return stream && { code: bytes[3]!, stream: stream.value, end: stream.end };
    },
    counted: () => 0,
  },
  '1.2': {
    write: (code, stream) => [code, ...unsigned(stream, 4), 0, 0],
    read: (bytes) => (bytes.length < 10 ? undefined : { code: bytes[3]!, stream: unsignedAt(bytes, 4, 4), end: 10 }),
    counted: allThatFollows,
  },
  'eight-types': {
    write: (code, stream) => [...leb128(stream), code],
    read(bytes) {
      const stream = leb128At(bytes, 3);
      return stream && stream.end < bytes.length
        ? { code: bytes[stream.end]!, stream: stream.value, end: stream.end + 1 }
        : undefined;
    },
    counted: allThatFollows,
  },
};

export function headerOf(profile: ProfileName, type: WireType, stream: number, payloadBytes: number): Uint8Array {
  const { write, counted } = layouts[profile];
  const rest = write(profiles[profile].types.indexOf(type), stream);
  return new Uint8Array([...unsigned(payloadBytes + counted(lengthBytes + rest.length), lengthBytes), ...rest]);
}

/**
 * Takes a frame from the queue once it is complete. A bad header is a `Violation` at once, before any of the body has
 * to be kept.
 */
export function takeFrame(
  profile: ProfileName,
  queue: ByteQueue,
  payloadBytesMax: number,
): { readonly frame: SealedFrame; readonly rest: ByteQueue } | undefined {
  const start = peek(queue, headerBytesMax);
  const header = start.length > lengthBytes ? layouts[profile].read(start) : undefined;
  if (header === undefined) return undefined;
  const { code, stream, end } = header;
  const payloadBytes = unsignedAt(start, 0, lengthBytes) - layouts[profile].counted(end);
  const type = profiles[profile].types[code];
  if (payloadBytes > payloadBytesMax) throw new Violation('frameTooLarge');
  if (payloadBytes < 0 || stream > profiles[profile].streamIdMax) throw new Violation('malformedFrame');
  if (type === undefined) throw new Violation('unknownFrameType');
  const frameBytes = end + payloadBytes + tagBytes;
  if (queue.length < frameBytes) return undefined;
  const bytes = peek(queue, frameBytes);
  return {
    frame: { type, stream, header: bytes.subarray(0, end), body: bytes.subarray(end) },
    rest: skip(queue, frameBytes),
  };
}
