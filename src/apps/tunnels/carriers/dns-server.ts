/**
 * The server of the carrier `dns`: the authority for one zone, which seems empty to every query without a valid ticket.
 */
import { createSocket, type RemoteInfo } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { AUTHORITATIVE_ANSWER, encode, RECURSION_DESIRED, TRUNCATED_RESPONSE } from 'dns-packet';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import {
  ednsRecord,
  encodeWithReply,
  packetBytesMax,
  questionOf,
  readPacket,
  replyDataBytes,
  responseCodes,
  slicesOf,
  windowChunks,
  type Question,
  type Reply,
} from './dns-messages.ts';
import type { Bound, Entry, Gate } from './gate.ts';
import { makeGreeting } from './opening.ts';
import type { Pipe } from './pipe.ts';

const plainPacketBytesMax = 512;
const partsOfTicketMax = 4;
const openingsMax = 4_096;
const nothing = Buffer.alloc(0);

/** Answers a query; without a reply, as the empty zone does. */
type Respond = (reply?: Reply) => void;

class Session {
  readonly #pipe: Pipe;
  readonly #chunkBytes: number;
  /** The server's chunks that the client may still ask for; the last has the number `#made` − 1. */
  readonly #chunks: Buffer[] = [];
  #made = 0;
  #heldPoll: Respond | undefined;
  #resumeSending: (() => void) | undefined;
  readonly #pushes = new Map<number, { readonly data: Buffer; respond: Respond }>();
  #taken = 0;
  #isTaking = false;

  constructor(entry: Entry, chunkBytes: number, closed: (isClean: boolean) => void) {
    this.#chunkBytes = chunkBytes;
    const close = (isClean: boolean): void => {
      closed(isClean);
      if (isClean) return;
      this.#heldPoll?.();
      for (const { respond } of this.#pushes.values()) respond();
      this.#pushes.clear();
    };
    this.#pipe = entry({ mergesWrites: true, send: (message) => this.#send(message), close });
  }

  take({ kind, number, data }: Question, respond: Respond): void {
    if (kind === 'poll') return this.#poll(number, respond);
    if (kind === 'push') return this.#push(number, data, respond);
    this.#pipe.lose();
    return respond();
  }

  #reply(isFinal: boolean, data: Buffer = nothing): Reply {
    return { isFinal, made: this.#made, data };
  }

  async #send(message: Buffer): Promise<void> {
    for (const chunk of slicesOf(message, this.#chunkBytes)) {
      while (this.#chunks.length >= 2 * windowChunks) {
        await new Promise<void>((resolve) => {
          this.#resumeSending = resolve;
        });
      }
      this.#chunks.push(chunk);
      this.#made += 1;
      this.#heldPoll?.(this.#reply(true, chunk));
      this.#heldPoll = undefined;
    }
  }

  #poll(number: number, respond: Respond): void {
    const index = number - (this.#made - this.#chunks.length);
    if (index < 0 || number > this.#made) return respond(this.#reply(false));
    if (number < this.#made) {
      respond(this.#reply(true, this.#chunks[index]));
    } else {
      this.#heldPoll?.(this.#reply(false));
      this.#heldPoll = respond;
    }
    this.#chunks.splice(0, index + 1 - windowChunks);
    return this.#resumeSending?.();
  }

  #push(number: number, data: Buffer, respond: Respond): void {
    if (number < this.#taken || number >= this.#taken + windowChunks) return respond(this.#reply(number < this.#taken));
    const earlier = this.#pushes.get(number);
    earlier?.respond(this.#reply(false));
    this.#pushes.set(number, { data: earlier?.data ?? data, respond });
    return this.#isTaking ? undefined : void this.#takePushes();
  }

  /** A chunk is acknowledged when the pipe has room for the next. */
  async #takePushes(): Promise<void> {
    this.#isTaking = true;
    while (this.#pushes.has(this.#taken)) {
      await this.#pipe.receive(this.#pushes.get(this.#taken)!.data);
      this.#pushes.get(this.#taken)?.respond(this.#reply(true));
      this.#pushes.delete(this.#taken++);
    }
    this.#isTaking = false;
  }
}

/** A ticket that arrives in parts. It is judged once, however often its queries are repeated. */
interface Opening {
  readonly parts: (Buffer | undefined)[];
  readonly expiresAt: number;
  verdict?: Promise<Reply | undefined>;
}

class Zone {
  readonly #name: string;
  readonly #gate: Gate;
  readonly #openings = new Map<string, Opening>();
  readonly #sessions = new Map<string, Session>();
  /**
   * Sessions that have closed cleanly stay a while, since their last chunks may have to be repeated. The oldest is
   * first.
   */
  readonly #finished: string[] = [];

  constructor(name: string, gate: Gate) {
    this.#name = name;
    this.#gate = gate;
  }

  answer(bytes: Buffer, remoteAddress: string, send: (packet: Buffer) => void): void {
    const packet = readPacket(bytes);
    const asked = packet?.questions?.length === 1 ? packet.questions[0] : undefined;
    const isPlainQuery = packet?.type === 'query' && ((packet.flags ?? 0) & 0x78_00) === 0;
    if (!isPlainQuery || asked === undefined || !/^[!-~]*$/u.test(asked.name)) return this.#gate.refuse('malformed');
    const edns = packet.additionals?.find((record) => record.type === 'OPT');
    const packetBytes = Math.min(Math.max(edns?.udpPayloadSize ?? 0, plainPacketBytesMax), packetBytesMax);
    const name = asked.name.toLowerCase();
    const isInZone = `.${name}`.endsWith(`.${this.#name}`);
    const flags = (isInZone ? AUTHORITATIVE_ANSWER : responseCodes.refused) | ((packet.flags ?? 0) & RECURSION_DESIRED);
    const response = {
      type: 'response' as const,
      id: packet.id,
      flags,
      questions: [asked],
      additionals: edns ? [ednsRecord] : [],
    };
    // Never "no such name": a resolver that asks label by label would then give up on all names below (RFC 8020).
    const respond: Respond = (reply) => {
      const whole = reply === undefined ? encode(response) : encodeWithReply(response, reply);
      send(whole.length <= packetBytes ? whole : encode({ ...response, flags: flags | TRUNCATED_RESPONSE }));
    };
    const question = isInZone && asked.type === 'TXT' ? questionOf(name, this.#name) : undefined;
    if (question === undefined) return respond(this.#gate.refuse('no-ticket'));
    if (question.kind === 'open') return void this.#open(question, remoteAddress, packetBytes).then(respond);
    const session = this.#sessions.get(question.session.toString('hex'));
    if (session !== undefined) return session.take(question, respond);
    return respond(question.kind === 'close' ? undefined : this.#gate.refuse('unknown-session'));
  }

  async #open(
    { session, number, data }: Question,
    remoteAddress: string,
    packetBytes: number,
  ): Promise<Reply | undefined> {
    const index = number >>> 8;
    const count = number & 0xff;
    const now = performance.now();
    if (count > partsOfTicketMax || index >= count) return this.#gate.refuse('malformed');
    const id = `${session.toString('hex')} ${count}`;
    for (const [oldId, { expiresAt }] of this.#openings) {
      if (expiresAt > now && this.#openings.size < openingsMax) break;
      this.#openings.delete(oldId);
    }
    const opening = this.#openings.get(id) ?? {
      parts: Array.from({ length: count }),
      expiresAt: now + this.#gate.options.limits.openMs,
    };
    this.#openings.set(id, opening);
    opening.parts[index] ??= Buffer.from(data);
    const parts = opening.parts.filter((part) => part !== undefined);
    if (parts.length === count) opening.verdict ??= this.#admit(Buffer.concat(parts), remoteAddress, packetBytes);
    return opening.verdict;
  }

  async #admit(ticket: Buffer, remoteAddress: string, packetBytes: number): Promise<Reply | undefined> {
    const entry = await this.#gate.judge(ticket, remoteAddress);
    if (entry === undefined) return undefined;
    const { greeting, session } = makeGreeting(ticket);
    const id = session.toString('hex');
    // The owner may destroy the pipe before the session is stored.
    const closed = (isClean: boolean): void =>
      queueMicrotask(() => {
        if (!isClean) this.#sessions.delete(id);
        else if (this.#finished.push(id) > this.#gate.options.limits.sessionsMax) {
          this.#sessions.delete(this.#finished.shift()!);
        }
      });
    this.#sessions.set(id, new Session(entry, replyDataBytes(this.#name, packetBytes), closed));
    return { isFinal: true, made: 0, data: greeting };
  }
}

export async function listenOverDns(address: CarrierAddress, gate: Gate): Promise<Bound> {
  const local = await lookup(address.host);
  const socket = createSocket(local.family === 6 ? 'udp6' : 'udp4');
  const zone = new Zone(address.path.slice(1), gate);
  let isOpen = true;
  socket.on('message', (bytes, from: RemoteInfo) =>
    zone.answer(bytes, from.address, (packet) => {
      // A datagram that cannot be sent is one more that is lost.
      if (isOpen && from.port !== 0) socket.send(packet, from.port, from.address, () => undefined);
    }),
  );
  await once(socket.bind(address.port, local.address), 'listening').catch((error: Error) => {
    socket.close();
    throw error;
  });
  socket.on('error', () => undefined);
  const close = async (): Promise<void> => {
    // The answers that end the sessions leave first.
    await new Promise(setImmediate);
    isOpen = false;
    await once(socket.close(), 'close');
  };
  return { port: socket.address().port, close };
}
