/** What the frames of each profile mean: their payloads before sealing. */
import { noBytes } from '../../../crypto/noise-cipher.ts';
import { assert } from '../../../kernel/assert.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { unsigned, unsignedAt } from './fields.ts';
import { profiles, Violation, windowBytesMax, type ProfileName, type WireType } from './profiles.ts';

export type HtxFrame =
  /** Only 1.2 has an offset, and data beside `fin`. Elsewhere a frame without data ends the stream. */
  | {
      readonly type: 'data';
      readonly stream: number;
      readonly bytes: Uint8Array;
      readonly fin: boolean;
      readonly offset: number | null;
    }
  /** Stream 0 is the connection. */
  | { readonly type: 'window'; readonly stream: number; readonly credit: number }
  | { readonly type: 'priority'; readonly stream: number; readonly weight: number }
  | { readonly type: 'ping' | 'ticket' | 'control'; readonly bytes: Uint8Array }
  | { readonly type: 'padding'; readonly length: number }
  | { readonly type: 'keyUpdate' }
  | { readonly type: 'close'; readonly code: number; readonly reason: Uint8Array };

export type Payload = { readonly type: WireType; readonly stream: number; readonly bytes: Uint8Array };

export const pingBytes = 8;
/** Flags, offset and length in a STREAM frame of 1.2. */
export const dataPrefixBytes = 11;
/** The size limit for a frame that is neither data nor padding. */
export const signalBytesMax = 512;
/** The first byte of a CONTROL frame, in the profile that has no CLOSE. */
const controls = { close: 0, application: 1 } as const;

/** 1.1 pads with data on stream 0. */
export const hasFrame = (profile: ProfileName, type: HtxFrame['type']): boolean =>
  type === 'close' || profiles[profile].types.includes(type) || (type === 'padding' && profile === '1.1');

const withPrefix = (prefix: readonly number[], bytes: Uint8Array): Uint8Array =>
  concatBytes(new Uint8Array(prefix), bytes);

export function payloadOf(profile: ProfileName, frame: HtxFrame): Payload {
  assert(hasFrame(profile, frame.type), () => `the HTX profile ${profile} has no ${frame.type} frame`);
  const stream = 'stream' in frame ? frame.stream : 0;
  const as = (bytes: Uint8Array, type: WireType = frame.type): Payload => ({ type, stream, bytes });
  switch (frame.type) {
    case 'data':
      if (frame.offset === null) return as(frame.bytes);
      return as(
        withPrefix([Number(frame.fin), ...unsigned(frame.offset, 8), ...unsigned(frame.bytes.length, 2)], frame.bytes),
      );
    case 'window':
      return as(new Uint8Array([...(profile === '1.2' ? [Math.sign(stream)] : []), ...unsigned(frame.credit, 4)]));
    case 'priority':
      return as(Uint8Array.of(frame.weight));
    case 'padding':
      return as(new Uint8Array(frame.length), profile === '1.1' ? 'data' : 'padding');
    case 'keyUpdate':
      return as(noBytes);
    case 'control':
      return as(withPrefix([controls.application], frame.bytes));
    case 'close': {
      const bytes = withPrefix([...unsigned(frame.code, 2), ...unsigned(frame.reason.length, 2)], frame.reason);
      return profile === 'eight-types' ? as(withPrefix([controls.close], bytes), 'control') : as(bytes);
    }
    default:
      return as(frame.bytes);
  }
}

function check(isWellFormed: boolean): void {
  if (!isWellFormed) throw new Violation('malformedFrame');
}

/** The rest of the payload, after its length in 16 bits. */
function restAt(bytes: Uint8Array, at: number): Uint8Array {
  check(bytes.length >= at + 2 && unsignedAt(bytes, at, 2) === bytes.length - at - 2);
  return bytes.subarray(at + 2);
}

const closeOf = (bytes: Uint8Array): HtxFrame => ({
  type: 'close',
  reason: restAt(bytes, 2),
  code: unsignedAt(bytes, 0, 2),
});

function dataOf(profile: ProfileName, { stream, bytes }: Payload): HtxFrame {
  if (profile === '1.1' && stream === 0) return { type: 'padding', length: bytes.length };
  check(stream > 0);
  if (profile !== '1.2') return { type: 'data', stream, bytes, fin: bytes.length === 0, offset: null };
  check(bytes[0] === 0 || bytes[0] === 1);
  return {
    type: 'data',
    stream,
    bytes: restAt(bytes, dataPrefixBytes - 2),
    fin: bytes[0] === 1,
    offset: unsignedAt(bytes, 1, 8),
  };
}

function windowOf(profile: ProfileName, { stream, bytes }: Payload): HtxFrame {
  check(profile === '1.2' ? bytes.length === 5 && bytes[0] === Math.sign(stream) : bytes.length === 4);
  const credit = unsignedAt(bytes, bytes.length - 4, 4);
  check(credit >= 1 && credit <= windowBytesMax);
  return { type: 'window', stream, credit };
}

/** Throws `Violation`. */
export function frameOf(profile: ProfileName, payload: Payload): HtxFrame {
  const { type, stream, bytes } = payload;
  if (type === 'data') return dataOf(profile, payload);
  if (type === 'window') return windowOf(profile, payload);
  if (type === 'padding') return { type, length: bytes.length };
  const isOnStream = stream > 0;
  const needsStream = type === 'priority';
  check(bytes.length <= signalBytesMax && isOnStream === needsStream);
  switch (type) {
    case 'priority':
      check(bytes.length === 1);
      return { type, stream, weight: bytes[0]! };
    case 'ping':
      check(profile === 'eight-types' ? bytes.length <= pingBytes : bytes.length === pingBytes);
      return { type, bytes };
    case 'keyUpdate':
      check(bytes.length === 0);
      return { type };
    case 'close':
      return closeOf(bytes);
    case 'control':
      check(bytes[0] === controls.close || bytes[0] === controls.application);
      return bytes[0] === controls.close ? closeOf(bytes.subarray(1)) : { type, bytes: bytes.subarray(1) };
    default:
      return { type, bytes };
  }
}
