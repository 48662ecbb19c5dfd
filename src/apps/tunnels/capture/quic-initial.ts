/**
 * Opens the Initial packets of QUIC versions 1 (RFC 9001 §5) and 2 (RFC 9369 §3), whose keys follow from public values.
 */
import { createCipheriv, createDecipheriv, createHmac } from 'node:crypto';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import { Cursor, Malformed } from './cursor.ts';
import type { Hello } from './hello.ts';
import { OrderedHandshake } from './reassembly.ts';

const versions = new Map([
  [1, { salt: fromHex('38762cf7f55934b34d179ae6a4c80cadccbb7f0a'), label: 'quic', initialType: 0, retryType: 3 }],
  [
    0x6b3343cf,
    { salt: fromHex('0dede3def700a6db819381be6e269dcbf9bd2ed9'), label: 'quicv2', initialType: 1, retryType: 0 },
  ],
]);

/** Whether the bytes begin with a long header of a known version. */
export const beginsQuic = (bytes: Buffer): boolean =>
  bytes.length >= 7 && bytes[0]! >= 0x80 && versions.has(bytes.readUInt32BE(1));

/** HKDF-Expand-Label (RFC 8446 §7.1) for at most one block, without a context. */
function expandLabel(secret: Uint8Array, label: string, length: number): Buffer {
  const name = Buffer.from(`tls13 ${label}`);
  return createHmac('sha256', secret)
    .update(Uint8Array.of(0, length, name.length, ...name, 0, 1))
    .digest()
    .subarray(0, length);
}

/** Derives the key, the IV and the key of header protection for one side's Initial packets. */
export function initialKeys(
  version: number,
  connectionId: Uint8Array,
  side: 'client' | 'server',
): Record<'key' | 'iv' | 'hp', Buffer> {
  const { salt, label } = versions.get(version)!;
  const secret = expandLabel(createHmac('sha256', salt).update(connectionId).digest(), `${side} in`, 32);
  const derive = (name: string, length: number): Buffer => expandLabel(secret, `${label} ${name}`, length);
  return { key: derive('key', 16), iv: derive('iv', 12), hp: derive('hp', 16) };
}

interface Initial {
  readonly version: number;
  readonly destinationId: Uint8Array;
  /** Up to the packet number. */
  readonly header: Uint8Array;
  readonly sealed: Uint8Array;
}

/** The Initial packets of a datagram (RFC 9000 §12.2, §17.2). */
function* initialsIn(datagram: Buffer): Generator<Initial> {
  for (let rest = datagram; beginsQuic(rest);) {
    const cursor = new Cursor(rest, 'the QUIC datagram');
    const type = (cursor.uint(1) >> 4) & 3;
    const version = cursor.uint(4);
    const { initialType, retryType } = versions.get(version)!;
    if (type === retryType) return;
    const destinationId = cursor.vector(1);
    cursor.vector(1);
    if (type === initialType) cursor.take(cursor.varint());
    const length = cursor.varint();
    const header = rest.subarray(0, cursor.offset);
    const sealed = cursor.take(length);
    if (type === initialType) yield { version, destinationId, header, sealed };
    // Firefox fills a datagram with zeros after its packets.
    while (rest[cursor.offset] === 0) cursor.offset += 1;
    rest = rest.subarray(cursor.offset);
  }
}

/**
 * The frames, or undefined if the keys are not the packet's. Initial packet numbers are small, so the truncated one is
 * whole.
 */
function open(
  { version, header, sealed }: Initial,
  connectionId: Uint8Array,
  side: 'client' | 'server',
): Buffer | undefined {
  if (sealed.length < 20) return undefined;
  const { key, iv, hp } = initialKeys(version, connectionId, side);
  const mask = createCipheriv('aes-128-ecb', hp, null).update(sealed.subarray(4, 20));
  const first = header[0]! ^ (mask[0]! & 15);
  const number = Uint8Array.from(sealed.subarray(0, (first & 3) + 1), (byte, index) => byte ^ mask[index + 1]!);
  const nonce = iv.map((byte, index) => byte ^ (number[index - iv.length + number.length] ?? 0));
  const decipher = createDecipheriv('aes-128-gcm', key, nonce).setAAD(
    Buffer.concat([Uint8Array.of(first), header.subarray(1), number]),
  );
  const frames = decipher.setAuthTag(sealed.subarray(-16)).update(sealed.subarray(number.length, -16));
  try {
    decipher.final();
    return frames;
  } catch {
    return undefined;
  }
}

const frameTypes = { padding: 0, ping: 1, ack: 2, ackWithEcn: 3, crypto: 6, close: 0x1c };

/** RFC 9000 §19; §17.2.2 lists the frames that an Initial packet may hold. */
function* cryptoFramesIn(frames: Buffer): Generator<readonly [offset: number, bytes: Uint8Array]> {
  const cursor = new Cursor(frames, 'the QUIC Initial packet');
  const skipVarints = (count: number): void => {
    for (let index = 0; index < count; index += 1) cursor.varint();
  };
  while (cursor.left > 0) {
    const type = frames[cursor.offset]!;
    cursor.offset += 1;
    if (type === frameTypes.close) return;
    if (type === frameTypes.crypto) {
      yield [cursor.varint(), cursor.take(cursor.varint())];
    } else if (type === frameTypes.ack || type === frameTypes.ackWithEcn) {
      skipVarints(2);
      skipVarints(cursor.varint() * 2 + 1 + (type === frameTypes.ackWithEcn ? 3 : 0));
    } else if (type !== frameTypes.padding && type !== frameTypes.ping) {
      throw new Malformed(`a QUIC Initial packet holds a frame of type ${type}`);
    }
  }
}

/** Both directions of the QUIC connections between two ports. */
export class QuicHandshake {
  /**
   * `id` is the destination of the client's first packet. A Retry or a new connection from the same port replaces it.
   */
  #connection:
    | { readonly id: Uint8Array; readonly client: OrderedHandshake; readonly server: OrderedHandshake }
    | undefined;
  #hasFailed = false;

  get isIncomplete(): boolean {
    return this.#connection?.client.isIncomplete ?? this.#hasFailed;
  }

  get heldBytes(): number {
    return this.#connection === undefined ? 0 : this.#connection.client.heldBytes + this.#connection.server.heldBytes;
  }

  /** Yields the hellos that this datagram completes. The keys tell which side sent it. Throws `Malformed`. */
  *add(datagram: Buffer): Generator<Hello> {
    for (const initial of initialsIn(datagram)) {
      const opened = this.#open(initial);
      if (opened === undefined) this.#hasFailed = true;
      else for (const [offset, bytes] of cryptoFramesIn(opened.frames)) yield* opened.ordered.add(offset, bytes);
    }
  }

  #open(initial: Initial): { frames: Buffer; ordered: OrderedHandshake } | undefined {
    const known = this.#connection;
    for (const side of ['client', 'server'] as const) {
      const frames = known && open(initial, known.id, side);
      if (known !== undefined && frames !== undefined) return { frames, ordered: known[side] };
    }
    const frames = open(initial, initial.destinationId, 'client');
    if (frames === undefined) return undefined;
    const client = new OrderedHandshake('messages');
    const server = new OrderedHandshake('messages');
    this.#connection = { id: new Uint8Array(initial.destinationId), client, server };
    return { frames, ordered: client };
  }
}
