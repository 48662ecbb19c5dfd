/**
 * A node that speaks the wire format of go-p2p. It is written from the format's description, and shares no code with
 * Orrery's.
 */
import { createHash, createHmac, randomUUID } from 'node:crypto';
import { on } from 'node:events';
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { x25519 } from '@noble/curves/ed25519.js';
import { assert } from 'vitest';
import type { WebSocket } from 'ws';
import { randomBytes } from '../../support/random.ts';

export interface ForeignMessage {
  readonly id: string;
  readonly type: string;
  readonly from: string;
  readonly payload: Readonly<Record<string, unknown>>;
}

const sha256 = (data: string | Uint8Array): Buffer => createHash('sha256').update(data).digest();
const idOf = (key: Uint8Array): string => sha256(key).toString('hex', 0, 16);
const head = Buffer.from('SMSG\u0002\0\0\0\u0030{"algorithm":"chacha20poly1305","version":"1.0"}');

function masked(nonce: Uint8Array, bytes: Uint8Array): Uint8Array {
  const stream = Buffer.concat(
    Array.from({ length: Math.ceil(bytes.length / 32) }, (_, block) =>
      sha256(Buffer.concat([nonce, Buffer.from(block.toString(16).padStart(16, '0'), 'hex')])),
    ),
  );
  return bytes.map((byte, index) => byte ^ stream[index]!);
}

export class ForeignNode {
  readonly #secret = randomBytes(32);
  readonly key = Buffer.from(x25519.getPublicKey(this.#secret));
  readonly identity = { id: idOf(this.key), name: 'rig', publicKey: this.key.toString('base64'), role: 'dual' };
  #socket!: WebSocket;
  #packets!: AsyncIterator<unknown[]>;
  #shared!: Buffer;

  attach(socket: WebSocket): this {
    this.#socket = socket;
    this.#packets = on(socket, 'message', { close: ['close'] });
    return this;
  }

  /** Returns the payload of the answer. */
  async greet(changes = {}): Promise<ForeignMessage['payload']> {
    const challenge = randomBytes(32).toString('base64');
    this.#socket.send(this.#json('handshake', { identity: this.identity, challenge, version: '1.0', ...changes }));
    const { payload } = await this.#text('handshake_ack');
    if (payload['accepted'] === true) assert.deepEqual(payload['challengeResponse'], this.#respond(payload, challenge));
    return payload;
  }

  async answer(changes = {}): Promise<void> {
    const { payload } = await this.#text('handshake');
    assert.deepEqual(payload['version'], '1.0');
    const challengeResponse = this.#respond(payload, payload['challenge'] as string);
    this.#socket.send(
      this.#json('handshake_ack', { identity: this.identity, challengeResponse, accepted: true, ...changes }),
    );
  }

  #respond({ identity }: ForeignMessage['payload'], challenge: string): string {
    const { id, publicKey } = identity as ForeignNode['identity'];
    assert.deepEqual(id, idOf(Buffer.from(publicKey, 'base64')));
    this.#shared = sha256(x25519.getSharedSecret(this.#secret, Buffer.from(publicKey, 'base64')));
    return createHmac('sha256', this.#shared).update(challenge, 'base64').digest('base64');
  }

  #json(type: string, payload: unknown, more = {}): string {
    return JSON.stringify({ id: randomUUID(), type, from: this.identity.id, to: '', ts: new Date(), payload, ...more });
  }

  async #text(type: string): Promise<ForeignMessage> {
    const [data, isBinary] = (await this.#packets.next()).value as [Buffer, boolean];
    const message = JSON.parse(data.toString()) as ForeignMessage;
    assert.deepEqual([message.type, isBinary], [type, false]);
    return message;
  }

  #cipher(nonce: Uint8Array): ReturnType<typeof xchacha20poly1305> {
    return xchacha20poly1305(sha256(this.#shared.toString('base64')), nonce);
  }

  send(type: string, payload: unknown, more: { readonly id?: string; readonly replyTo?: string } = {}): void {
    const nonce = randomBytes(24);
    const plaintext = Buffer.from(JSON.stringify({ body: this.#json(type, payload, more), timestamp: 1 }));
    this.#socket.send(Buffer.concat([head, nonce, this.#cipher(nonce).encrypt(masked(nonce, plaintext))]));
  }

  /** The next message of one of these types; others are skipped. */
  async receive(...types: string[]): Promise<ForeignMessage> {
    const [data] = (await this.#packets.next()).value as [Buffer];
    assert.deepEqual(data.subarray(0, head.length), head);
    const nonce = data.subarray(head.length, head.length + 24);
    const plaintext = Buffer.from(masked(nonce, this.#cipher(nonce).decrypt(data.subarray(head.length + 24))));
    const message = JSON.parse((JSON.parse(plaintext.toString()) as { body: string }).body) as ForeignMessage;
    assert.match(message.id, /^\w{8}-\w{4}-4\w{3}-[89ab]\w{3}-\w{12}$/u);
    return types.includes(message.type) ? message : this.receive(...types);
  }
}
