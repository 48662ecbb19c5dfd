/**
 * The packets of a connection between peers.
 *
 * Its first `compatible` session looks as in the go-p2p network: `handshake` and `handshake_ack` as JSON text, then one
 * SMSG container for each message. What that network cannot express travels in Orrery's own packets, which its nodes
 * skip.
 */
import { randomUUID } from 'node:crypto';
import type { Frame } from '../../host/frames.ts';
import { encode } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { concatBytes, equalBytes } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import { sealedKind } from '../../kernel/vault.ts';
import type { Packet, PacketRefusal, Parcel, WireFormat } from '../../live/node/websocket/packets.ts';
import { idOf } from '../../protocols/peers/handshake/identity.ts';
import { sessionsProtocol } from '../../protocols/peers/sessions/protocol.ts';
import { base64, bytesOf, objectOf, parseObject, reasonOf, textOf, zeroTime, type JsonObject } from './wire-json.ts';

/**
 * A container is the magic with its version, the header's length in 32 bits (big-endian), the header, and the sealed
 * bytes.
 */
const magic = Buffer.from('SMSG\u0002');
const header = Buffer.from('{"algorithm":"chacha20poly1305","version":"1.0"}');
const headerAt = magic.length + 4;
const containerHead = concatBytes(magic, Uint8Array.of(0, 0, 0, header.length), header);

const handshakeLengthMax = 4_096;

/** How the reasons of that network begin. */
const refusals = new Map([
  ['otherVersion', 'incompatible protocol version'],
  ['notAllowed', 'peer not authorized'],
]);

/**
 * The envelope is in the clear here, and these fields would tell a listener about sealed messages and the node's
 * activity.
 */
const blank = { incarnation: 0, key: '', occurrence: 0, cause: 0 } as const;

function parcelOf(message: Message): Parcel | PacketRefusal {
  const bytes = encode(message);
  return bytes.length > limits.frameBytesMax
    ? 'tooLarge'
    : { frame: { ...blank, protocol: sessionsProtocol.name, bytes }, blobs: [] };
}

export class PeerFormat implements WireFormat {
  readonly #own: WireFormat;
  /** That network has one session on a connection, so its messages name none. */
  #session: string | undefined;
  /** The id of the peer that sent `handshake`. */
  #caller = '';

  constructor(own: WireFormat) {
    this.#own = own;
  }

  write(frame: Frame, blobs: readonly Uint8Array[]): Iterable<Packet> {
    return (
      (blobs.length === 0 ? this.#translate(frame.message) : undefined) ??
      this.#own.write({ ...frame, ...blank }, blobs)
    );
  }

  #translate(message: Message): Packet[] | undefined {
    const { kind, session, version, deferred } = message;
    const { key, challenge, response, body } = message as unknown as Record<
      'key' | 'challenge' | 'response' | 'body',
      Uint8Array
    >;
    if (kind === 'CompatibleHello') this.#session ??= session as string;
    if (this.#session === undefined) return undefined;
    if (kind === 'LinkClosed') return [];
    if (session !== this.#session) return undefined;
    const reason = textOf(message['reason']);
    switch (kind) {
      case sealedKind:
        return [concatBytes(containerHead, body)];
      case 'CompatibleHello':
        return [this.#text('handshake', { challenge: base64(challenge), version, session }, key)];
      case 'CompatibleReply':
        return [this.#text('handshake_ack', { challengeResponse: base64(response), accepted: true, deferred }, key)];
      case 'HandshakeRefused':
        return this.#caller === ''
          ? []
          : [this.#text('handshake_ack', { accepted: false, reason: refusals.get(reason) ?? reason })];
      default:
        return undefined;
    }
  }

  #text(type: string, fields: JsonObject, key?: Uint8Array): string {
    const from = key === undefined ? '' : idOf(key);
    const identity = key && { id: from, name: from, publicKey: base64(key), createdAt: zeroTime, role: 'dual' };
    return JSON.stringify({
      id: randomUUID(),
      type,
      from,
      to: this.#caller,
      ts: zeroTime,
      payload: { identity, ...fields },
    });
  }

  read(packet: Packet): Parcel | PacketRefusal | undefined {
    if (typeof packet === 'string') {
      return packet.length > handshakeLengthMax ? 'tooLarge' : this.#readHandshake(parseObject(packet));
    }
    if (equalBytes(packet.subarray(0, magic.length), magic)) return this.#readContainer(packet);
    const parcel = this.#own.read(packet);
    return typeof parcel === 'object' ? { ...parcel, frame: { ...parcel.frame, ...blank } } : parcel;
  }

  /** The host checks the lengths of the fields, and the role the version. The id that a peer claims is ignored. */
  #readHandshake({ type, payload }: JsonObject): Parcel | PacketRefusal {
    const {
      identity,
      challenge,
      version,
      challengeResponse,
      accepted,
      reason,
      deferred,
      session: proposed,
    } = objectOf(payload);
    const key = bytesOf(objectOf(identity)['publicKey']);
    if (type === 'handshake' && this.#session === undefined) {
      this.#session = textOf(proposed) || 'compatible';
      this.#caller = idOf(key);
      return parcelOf({
        kind: 'CompatibleHello',
        session: this.#session,
        version: textOf(version),
        key,
        challenge: bytesOf(challenge),
      });
    }
    const session = this.#session;
    if (type !== 'handshake_ack' || session === undefined) return 'malformed';
    const response = bytesOf(challengeResponse);
    if (accepted === true) {
      return parcelOf({ kind: 'CompatibleReply', session, key, response, ...(deferred === true ? { deferred } : {}) });
    }
    const known = [...refusals].find(([, words]) => textOf(reason).startsWith(words))?.[0];
    return parcelOf({ kind: 'HandshakeRefused', session, reason: known ?? reasonOf(reason, 'refused') });
  }

  #readContainer(packet: Uint8Array): Parcel | PacketRefusal {
    if (this.#session === undefined || packet.length < headerAt) return 'malformed';
    const bodyAt = headerAt + new DataView(packet.buffer, packet.byteOffset).getUint32(magic.length);
    return bodyAt >= packet.length
      ? 'malformed'
      : parcelOf({ kind: sealedKind, session: this.#session, body: packet.subarray(bodyAt) });
  }
}
