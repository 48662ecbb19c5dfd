/** The client of the carrier `dns`: selective repeat over queries that may be lost, doubled or reordered. */
import { randomBytes, randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { encode, RECURSION_DESIRED } from 'dns-packet';
import { backOff } from '../../../kernel/time.ts';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { CarrierFailure, portalAdvice, type Dialing } from './carrier.ts';
import {
  ednsRecord,
  nameOf,
  questionDataBytes,
  readPacket,
  replyOf,
  responseCodes,
  slicesOf,
  windowChunks,
  type Question,
  type Reply,
} from './dns-messages.ts';
import { readGreeting, sessionBytes } from './opening.ts';
import { Pipe } from './pipe.ts';

const repeatMs = { min: 30, max: 1_000 } as const;
/** An answer to one of the latest queries for a question still counts. */
const queriesOfQuestionMax = 8;
const nothing = Buffer.alloc(0);

const portal = (): CarrierFailure =>
  new CarrierFailure('captive-portal', `The resolver made up an answer. ${portalAdvice}`);

/** Asks questions until they are answered. */
class Asker {
  readonly zone: string;
  readonly #socket: Socket;
  /** By id and name. */
  readonly #queries = new Map<string, (result: Reply | Error | undefined) => void>();
  #roundTripMs = 100;
  #failure: Error | undefined;

  constructor(socket: Socket, zone: string) {
    this.zone = zone;
    this.#socket = socket;
    socket.on('message', (bytes) => this.#take(bytes)).on('error', (error) => this.close(error));
  }

  /**
   * Resolves with `undefined` if the zone has no such record. The server holds a query until it can answer, so the
   * repetition of a poll is also what keeps one long poll open.
   */
  ask(question: Question): Promise<Reply | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<Reply | undefined>();
    // Several questions are under way, and their owner awaits only the oldest.
    promise.catch(() => undefined);
    const keys: string[] = [];
    let timer: NodeJS.Timeout | undefined;
    const firstWaitMs = Math.max(3 * this.#roundTripMs, repeatMs.min);
    const send = (retries: number): void => {
      const sentAt = performance.now();
      const key = this.#send(question);
      this.#queries.set(key, (result) => {
        clearTimeout(timer);
        for (const each of keys) this.#queries.delete(each);
        // The server may have held the query, so a long time says little: the estimate falls at once and rises slowly.
        if (question.kind !== 'poll') {
          this.#roundTripMs = Math.min(performance.now() - sentAt, this.#roundTripMs * 1.125 + 1);
        }
        if (result instanceof Error) reject(result);
        else resolve(result);
      });
      if (keys.push(key) > queriesOfQuestionMax) this.#queries.delete(keys.shift()!);
      timer = setTimeout(() => send(retries + 1), Math.min(backOff(firstWaitMs, retries), repeatMs.max));
    };
    if (this.#failure === undefined) send(0);
    else reject(this.#failure);
    return promise;
  }

  /** A last question is sent a few times and not waited for. If all are lost, the server notices the silence. */
  close(failure: Error, last?: Question): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure;
    for (const settle of this.#queries.values()) settle(failure);
    if (last === undefined) return void this.#socket.close();
    this.#send(last);
    this.#send(last);
    this.#send(last, () => this.#socket.close());
  }

  #send(question: Question, sent?: () => void): string {
    const id = randomInt(0x1_00_00);
    const name = nameOf(question, this.zone);
    const query = encode({
      type: 'query',
      id,
      flags: RECURSION_DESIRED,
      questions: [{ type: 'TXT', name }],
      additionals: [ednsRecord],
    });
    this.#socket.send(query, sent);
    return `${id} ${name}`;
  }

  #take(bytes: Buffer): void {
    const packet = readPacket(bytes);
    const settle = this.#queries.get(`${packet?.id} ${packet?.questions?.[0]?.name.toLowerCase()}`);
    if (packet?.type !== 'response' || settle === undefined) return;
    const code = (packet.flags ?? 0) & 0xf;
    // A resolver that has lost patience says so; the question is repeated.
    if (packet.flag_tc || code === responseCodes.serverFailure) return;
    if (code !== responseCodes.noError) {
      return settle(new Error(`the resolver answered with code ${code} for the zone ${this.zone}`));
    }
    const [record] = packet.answers ?? [];
    if (record === undefined) return settle(undefined);
    const reply = record.type === 'TXT' ? replyOf(record.data) : undefined;
    if (reply?.isFinal !== false) settle(reply ?? portal());
  }
}

/** Sends the parts of the ticket. The server answers the one that completes a valid ticket with its greeting. */
async function openSession(asker: Asker, ticket: Uint8Array): Promise<Buffer> {
  const parts = slicesOf(Buffer.from(ticket), questionDataBytes(asker.zone));
  const id = randomBytes(sessionBytes);
  const asking = parts.map((data, index) =>
    asker.ask({ kind: 'open', session: id, number: index * 256 + parts.length, data }),
  );
  const reply = (await Promise.all(asking)).find((each) => each !== undefined);
  if (reply === undefined) {
    throw new CarrierFailure('refused', `${asker.zone} opened no carrier. The ticket is wrong, or the server is full.`);
  }
  const session = readGreeting(reply.data, ticket);
  if (session === undefined) throw portal();
  return session;
}

async function* download(asker: Asker, session: Buffer): AsyncGenerator<Uint8Array> {
  const polls: Promise<Reply | undefined>[] = [];
  let made = 0;
  for (let next = 0; ; next++) {
    // Chunks that are known to exist are asked for together, and one beyond them.
    while (polls.length < windowChunks && next + polls.length <= Math.max(made, next)) {
      polls.push(asker.ask({ kind: 'poll', session, number: next + polls.length, data: nothing }));
    }
    const reply = await polls.shift();
    if (reply === undefined) return;
    made = Math.max(made, reply.made);
    yield reply.data;
  }
}

export async function dialDns(address: CarrierAddress, { ticket, signal, limits, shaper }: Dialing): Promise<Pipe> {
  const resolver = await lookup(address.host);
  signal.throwIfAborted();
  const socket = createSocket(resolver.family === 6 ? 'udp6' : 'udp4');
  const asker = new Asker(socket, address.path.slice(1));
  signal.addEventListener('abort', () => asker.close(new Error('the dial has failed')));
  socket.connect(address.port, resolver.address);
  await once(socket, 'connect', { signal });
  const session = await openSession(asker, ticket);
  let pushed = 0;
  const send = async (message: Buffer): Promise<void> => {
    const pushes: Promise<Reply | undefined>[] = [];
    const awaitOldest = async (): Promise<void> => {
      if ((await pushes.shift()) === undefined) throw new Error('the server has ended the session');
    };
    for (const data of slicesOf(message, questionDataBytes(asker.zone))) {
      if (pushes.length === windowChunks) await awaitOldest();
      pushes.push(asker.ask({ kind: 'push', session, number: pushed++, data }));
    }
    while (pushes.length > 0) await awaitOldest();
  };
  const close = (): void =>
    asker.close(new Error('the pipe has closed'), { kind: 'close', session, number: 0, data: nothing });
  const pipe = new Pipe({ mergesWrites: true, send, close }, limits.idleMs, shaper);
  void pipe.receiveAll(download(asker, session));
  return pipe;
}
