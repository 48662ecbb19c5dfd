/** Two ends of a connection, and the pipes between them. */
import type { KeyPair } from '../../../../src/crypto/noise.ts';
import { primitivesPure } from '../../../../src/crypto/primitives-pure.ts';
import type { Primitives } from '../../../../src/crypto/primitives.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { concatBytes } from '../../../../src/kernel/encoding/bytes.ts';
import {
  acceptConnection,
  advanceConnection,
  dialConnection,
  type Connection,
  type HtxStep,
  type Surroundings,
} from '../../../../src/protocols/tunnels/htx/connection.ts';
import type { HtxFrame } from '../../../../src/protocols/tunnels/htx/frames.ts';
import type {
  ConnectionEvent,
  ConnectionInput,
  OpenConnection,
} from '../../../../src/protocols/tunnels/htx/open-connection.ts';
import type { HtxSettings, ProfileName } from '../../../../src/protocols/tunnels/htx/profiles.ts';
import { seal, type Sender } from '../../../../src/protocols/tunnels/htx/sealing.ts';

export const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

export function keyPair(primitives: Primitives, name: string): KeyPair {
  const secret = primitivesPure.hash('SHA256', utf8(name));
  return { secret, publicKey: primitives.publicKey(secret) };
}

export function entropy(seed: string): (bytes: number) => Uint8Array {
  let calls = 0;
  return (bytes) =>
    standInPrimitives.keystream(standInPrimitives.hash('SHA256', utf8(`${seed} ${(calls += 1)}`)), bytes);
}

export class Side {
  connection: Connection | null = null;
  /** Sent and not yet delivered. */
  pipe: Uint8Array = new Uint8Array(0);
  readonly events: ConnectionEvent[] = [];
  readonly #surroundings: () => Surroundings;

  constructor(surroundings: () => Surroundings, first: HtxStep) {
    this.#surroundings = surroundings;
    this.#keep(first);
  }

  #keep(step: HtxStep): HtxStep {
    this.connection = step.connection;
    this.pipe = concatBytes(this.pipe, step.bytes);
    this.events.push(...step.events);
    return step;
  }

  take(input: ConnectionInput): HtxStep {
    return this.#keep(advanceConnection(this.#surroundings(), this.connection!, input));
  }

  hear(...parts: Uint8Array[]): void {
    for (const bytes of parts) if (this.connection !== null) this.take({ type: 'receive', bytes });
  }

  drain(count = Infinity): Uint8Array {
    const bytes = this.pipe.slice(0, count);
    this.pipe = this.pipe.subarray(bytes.length);
    return bytes;
  }

  get open(): OpenConnection {
    if (this.connection?.phase !== 'open') throw new Error(`the connection is not open: ${this.closedFor}`);
    return this.connection;
  }

  get closedFor(): string | undefined {
    return this.events.find((event) => event.type === 'closed')?.reason;
  }

  received(stream: number): Uint8Array {
    return concatBytes(
      ...this.events.flatMap((event) => (event.type === 'data' && event.stream === stream ? [event.bytes] : [])),
    );
  }

  /** Seals frames that an honest end would not send, each on its own. */
  forge(frames: readonly HtxFrame[], first: Sender = this.open.sender): { frames: Uint8Array[]; sender: Sender } {
    let sender = first;
    const sealed = frames.map((frame) => {
      const output: Uint8Array[] = [];
      sender = seal({ ...this.open, ...this.#surroundings() }, sender, frame, output);
      return concatBytes(...output);
    });
    return { frames: sealed, sender };
  }

  /** Sends frames for which a connection has no input. */
  inject(frames: readonly HtxFrame[]): void {
    const forged = this.forge(frames);
    this.connection = { ...this.open, sender: forged.sender };
    this.pipe = concatBytes(this.pipe, ...forged.frames);
  }
}

export interface PairOptions {
  readonly primitives?: Primitives;
  readonly client?: Partial<HtxSettings>;
  readonly server?: Partial<HtxSettings>;
  readonly serverProfile?: ProfileName;
  readonly serverName?: string;
  readonly allowed?: readonly string[];
  readonly seed?: string;
}

export class Pair {
  nowUs = 0;
  readonly client: Side;
  readonly server: Side;

  constructor(profile: ProfileName, options: PairOptions = {}) {
    const { primitives = standInPrimitives, serverProfile = profile, serverName = 'server', seed = 'seed' } = options;
    const random = entropy(seed);
    const now = (): Surroundings => ({ primitives, random, nowUs: this.nowUs });
    const allowed = options.allowed?.map((name) => keyPair(primitives, name).publicKey) ?? null;
    const client = { profile, own: keyPair(primitives, 'client'), settings: options.client };
    const server = { profile: serverProfile, own: keyPair(primitives, serverName), settings: options.server };
    this.client = new Side(now, dialConnection(now(), client, keyPair(primitives, 'server').publicKey));
    this.server = new Side(now, acceptConnection(now(), server, allowed));
  }

  /** Delivers until both pipes are empty. */
  settle(): this {
    while (this.client.pipe.length + this.server.pipe.length > 0) {
      this.server.hear(this.client.drain());
      this.client.hear(this.server.drain());
    }
    return this;
  }
}

export const dataFrame = (profile: ProfileName, stream: number, bytes: Uint8Array, offset = 0): HtxFrame => ({
  type: 'data',
  stream,
  bytes,
  fin: bytes.length === 0,
  offset: profile === '1.2' ? offset : null,
});
