/** What the decoders of protocols share. Each gets all that one end has sent, so segments make no difference. */

/** A message of a protocol, at the bytes from `start` up to `end` of its stream. Its texts are masked. */
export interface WireMessage {
  readonly start: number;
  readonly end: number;
  /** Such as `POST /payments {"amount":5}`. */
  readonly summary: string;
  /** A longer form on several lines, if there is more to show. */
  readonly detail?: string;
  /** In MQTT, the number that a publication shares with its acknowledgements. */
  readonly packetId?: string | undefined;
  /** A `change` asks to store or deliver something. Handshakes and pings are `routine`. */
  readonly purpose?: 'change' | 'routine' | undefined;
}

/** Later messages of a stream are not decoded. */
export const messagesMax = 100_000;
/** This much of a body, a statement or a value is shown. */
export const contentBytesMax = 8_192;

const decoder = new TextDecoder();

/** Bytes as UTF-8, with an ellipsis if they are too many. */
export const textOf = (bytes: Uint8Array): string =>
  decoder.decode(bytes.subarray(0, contentBytesMax)) + (bytes.length > contentBytesMax ? '…' : '');

/** One character for each byte, so that positions agree. */
export function latin1Of(bytes: Uint8Array): string {
  let text = '';
  for (let start = 0; start < bytes.length; start += 4_096) {
    text += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(start, start + 4_096)) as string;
  }
  return text;
}

/** The inverse of `latin1Of`. */
export const bytesOfLatin1 = (text: string): Uint8Array => Uint8Array.from(text, (letter) => letter.charCodeAt(0));

/** Joins more pieces than a call could take as arguments. */
export function joinBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let position = 0;
  for (const piece of pieces) {
    joined.set(piece, position);
    position += piece.length;
  }
  return joined;
}

/** Reads bytes in order. It never fails: a read beyond the end gives what is left. */
export class Cursor {
  readonly bytes: Uint8Array;
  position = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  get isAtEnd(): boolean {
    return this.position >= this.bytes.length;
  }

  /** The next bytes as Latin-1, which stay unread. */
  peek(count: number): string {
    return latin1Of(this.bytes.subarray(this.position, this.position + count));
  }

  take(count = Infinity): Uint8Array {
    const taken = this.bytes.subarray(this.position, this.position + Math.max(0, count));
    this.position += taken.length;
    return taken;
  }

  /** An unsigned big-endian integer. */
  takeNumber(sizeBytes: number): number {
    return this.take(sizeBytes).reduce((number, byte) => 256 * number + byte, 0);
  }

  /** The text before the next byte `terminator`, which is skipped. */
  takeText(terminator = 0): string {
    const end = this.bytes.indexOf(terminator, this.position);
    const text = textOf(this.take(end < 0 ? Infinity : end - this.position));
    this.take(1);
    return text;
  }
}

/** Reads the hello of the stand-in for TLS (machine/hello.ts), if one comes next. */
export function takeTlsHello(cursor: Cursor): WireMessage[] {
  const start = cursor.position;
  if (cursor.peek(4) !== '\u0016\u0003\u0003\u0000') return [];

  cursor.take(3);
  cursor.take(cursor.takeNumber(4));
  return [{ start, end: cursor.position, summary: 'TLS hello', purpose: 'routine' }];
}
