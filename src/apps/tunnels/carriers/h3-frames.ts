/** The frames and streams of HTTP/3 (RFC 9114), over any source of bytes. */
import { quicVarint, quicVarintAt } from '../../../protocols/tunnels/htx/fields.ts';
import { decodeFields, encodeFields, Http3Error, type Field } from './qpack.ts';

const frameTypes = { data: 0, headers: 1, cancelPush: 3, settings: 4, goAway: 7, maxPushId: 13 } as const;
/** These, PUSH_PROMISE and the types reserved from HTTP/2. Frames of all other types are skipped. */
const knownTypes: ReadonlySet<number> = new Set([...Object.values(frameTypes), 2, 5, 6, 8, 9]);
const controlTypes: ReadonlySet<number> = new Set([frameTypes.cancelPush, frameTypes.goAway, frameTypes.maxPushId]);
const controlStreamType = 0;
const fieldSectionSetting = 6;
const sectionBytesMax = 16_384;

export const errorCodes = {
  none: 0x1_00,
  streamCreation: 0x1_03,
  closedCriticalStream: 0x1_04,
  frameUnexpected: 0x1_05,
  frame: 0x1_06,
  excessiveLoad: 0x1_07,
  settings: 0x1_09,
  missingSettings: 0x1_0a,
  requestCancelled: 0x1_0c,
  message: 0x1_0e,
} as const;

const frame = (type: number, payload: Uint8Array): Buffer =>
  Buffer.concat([Buffer.of(...quicVarint(type), ...quicVarint(payload.length)), payload]);

export const dataFrame = (bytes: Uint8Array): Buffer => frame(frameTypes.data, bytes);
export const headersFrame = (fields: readonly Field[]): Buffer => frame(frameTypes.headers, encodeFields(fields));

/** The first bytes of a control stream. The defaults of the other settings allow no dynamic table. */
export const controlPreface = Buffer.concat([
  Buffer.of(controlStreamType),
  frame(frameTypes.settings, Buffer.of(fieldSectionSetting, ...quicVarint(sectionBytesMax))),
]);

const cutOff = (): Http3Error => new Http3Error(errorCodes.frame, 'The stream ends inside a frame.');
const unexpectedFrameError = (type: number): Http3Error =>
  new Http3Error(errorCodes.frameUnexpected, `A frame of type ${type} is out of place.`);

/** Reads one stream. Its methods throw an `Http3Error` if the other end breaks the protocol. */
export class FrameReader {
  readonly #source: AsyncIterator<Uint8Array>;
  #unread: Uint8Array = new Uint8Array();

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]();
  }

  /** The fields of a request or response. */
  async head(): Promise<Field[]> {
    const first = await this.#nextKnown();
    if (first === undefined) throw new Error('the stream ended without a message');
    if (first.type !== frameTypes.headers) throw unexpectedFrameError(first.type);
    return decodeFields(await this.#whole(first.length));
  }

  /** What follows the head; trailers are dropped. */
  async *body(): AsyncGenerator<Uint8Array> {
    let hasTrailers = false;
    for (let next = await this.#nextKnown(); next !== undefined; next = await this.#nextKnown()) {
      if (hasTrailers || next.type > frameTypes.headers) throw unexpectedFrameError(next.type);
      hasTrailers = next.type === frameTypes.headers;
      if (hasTrailers) await this.#skip(next.length);
      else yield* this.#pieces(next.length);
    }
  }

  /**
   * Reads a unidirectional stream to its end. `claimControl` says whether this is the connection's first control
   * stream.
   */
  async followUnidirectional(claimControl: () => boolean): Promise<void> {
    if ((await this.#varint()) !== controlStreamType) {
      while (await this.#fill()) this.#unread = new Uint8Array();
      return;
    }
    if (!claimControl()) throw new Http3Error(errorCodes.streamCreation, 'There is a second control stream.');
    const first = await this.#next();
    if (first?.type !== frameTypes.settings) {
      throw new Http3Error(errorCodes.missingSettings, 'SETTINGS must come first.');
    }
    checkSettings(await this.#whole(first.length));
    for (let next = await this.#nextKnown(); next !== undefined; next = await this.#nextKnown()) {
      if (!controlTypes.has(next.type)) throw unexpectedFrameError(next.type);
      await this.#skip(next.length);
    }
    throw new Http3Error(errorCodes.closedCriticalStream, 'The control stream has ended.');
  }

  /** Whether there is an unread byte; false at the end of the stream. */
  async #fill(): Promise<boolean> {
    while (this.#unread.length === 0) {
      const next = await this.#source.next();
      if (next.done === true) return false;
      this.#unread = next.value;
    }
    return true;
  }

  async *#pieces(length: number): AsyncGenerator<Uint8Array> {
    for (let left = length; left > 0;) {
      if (!(await this.#fill())) throw cutOff();
      const piece = this.#unread.subarray(0, left);
      this.#unread = this.#unread.subarray(piece.length);
      left -= piece.length;
      yield piece;
    }
  }

  async #skip(length: number): Promise<void> {
    const pieces = this.#pieces(length);
    while ((await pieces.next()).done !== true);
  }

  async #whole(length: number): Promise<Buffer> {
    if (length > sectionBytesMax) {
      throw new Http3Error(errorCodes.excessiveLoad, `A frame of ${length} bytes is too large.`);
    }
    const pieces: Uint8Array[] = [];
    for await (const piece of this.#pieces(length)) pieces.push(piece);
    return Buffer.concat(pieces);
  }

  async #varint(): Promise<number | undefined> {
    return (await this.#fill()) ? quicVarintAt(await this.#whole(1 << (this.#unread[0]! >> 6)), 0)!.value : undefined;
  }

  async #next(): Promise<{ type: number; length: number } | undefined> {
    const type = await this.#varint();
    if (type === undefined) return undefined;
    const length = await this.#varint();
    if (length === undefined) throw cutOff();
    return { type, length };
  }

  async #nextKnown(): Promise<{ type: number; length: number } | undefined> {
    for (;;) {
      const next = await this.#next();
      if (next === undefined || knownTypes.has(next.type)) return next;
      await this.#skip(next.length);
    }
  }
}

/** No setting changes what this end sends, but those of HTTP/2 are errors (RFC 9114, section 7.2.4.1). */
function checkSettings(payload: Uint8Array): void {
  for (let at = 0; at < payload.length;) {
    const id = quicVarintAt(payload, at);
    const value = id && quicVarintAt(payload, id.end);
    if (id === undefined || value === undefined) throw cutOff();
    if (id.value <= 5 && id.value !== 1) {
      throw new Http3Error(errorCodes.settings, `The setting ${id.value} belongs to HTTP/2.`);
    }
    at = value.end;
  }
}
