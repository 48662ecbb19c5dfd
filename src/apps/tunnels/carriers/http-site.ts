/**
 * The server of the carriers over HTTP, for any version of it. The response to the request with the ticket stays open
 * and carries the server's bytes. The client's bytes come in POST requests, one at a time, each answered when the pipe
 * has room for the next.
 */
import { parseTicketHeader } from '../../../protocols/tunnels/htx/ticket-text.ts';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { CarrierFailure } from './carrier.ts';
import type { Decoy } from './decoy.ts';
import type { Connection, Entry, Gate } from './gate.ts';
import { makeGreeting, sessionCookie, ticketCookie, ticketField, ticketHeaderName } from './opening.ts';
import { messageBytesMax, type Pipe } from './pipe.ts';

/** What is kept of a body that may hold a ticket. */
const formBytesMax = 1_024;
const pageSliceBytes = 16_384;

/** One request and its response. */
export interface Exchange {
  readonly connection: Connection;
  readonly method: string;
  readonly target: string;
  /** Empty if the request has none of this lower-case name. */
  header(name: string): string;
  readonly body: AsyncIterable<Uint8Array>;
  /** Resolves when the response can no longer be written. */
  readonly closed: Promise<unknown>;
  respond(status: number, headers: Readonly<Record<string, string>>): void;
  write(bytes: Uint8Array): Promise<void>;
  end(): void;
  abort(): void;
}

interface Session {
  readonly pipe: Pipe;
  isReceiving: boolean;
}

export type RequestHead = Pick<Exchange, 'target' | 'header'>;

const pathOf = ({ target }: RequestHead): string => target.split('?', 1)[0]!;

const cookieOf = (request: RequestHead, name: string): string | undefined =>
  new RegExp(`(?:^|; ?)${name}=([^;]*)`, 'u').exec(request.header('cookie'))?.[1];

/** The ticket of a request for the carrier's path. */
export function ticketOf(request: RequestHead, { path }: CarrierAddress, form = ''): Uint8Array | undefined {
  if (pathOf(request) !== path) return undefined;
  const text =
    cookieOf(request, ticketCookie) ??
    new URLSearchParams(`${request.target.slice(path.length + 1)}&${form}`).get(ticketField);
  return text === null ? parseTicketHeader(request.header(ticketHeaderName)) : Buffer.from(text, 'base64url');
}

export class HttpSite {
  readonly #address: CarrierAddress;
  readonly #gate: Gate;
  readonly #decoy: Decoy;
  readonly #sessions = new Map<string | undefined, Session>();

  constructor(address: CarrierAddress, gate: Gate, decoy: Decoy) {
    this.#address = address;
    this.#gate = gate;
    this.#decoy = decoy;
  }

  serve(exchange: Exchange): void {
    exchange.connection.asked();
    const isUpload = exchange.method === 'POST' && pathOf(exchange) === this.#address.path;
    const session = isUpload ? this.#sessions.get(cookieOf(exchange, sessionCookie)) : undefined;
    (session === undefined ? this.#visit(exchange) : this.#upload(exchange, session)).catch(() => exchange.abort());
  }

  async showDecoy(exchange: Exchange): Promise<void> {
    const { status, headers, body } = this.#decoy(exchange.method, pathOf(exchange));
    exchange.respond(status, headers);
    for (let at = 0; at < body.length; at += pageSliceBytes) {
      await exchange.write(body.subarray(at, at + pageSliceBytes));
    }
    exchange.end();
  }

  /**
   * Every body is read to its end first, on any path: a server that waited for it only on one would show that path to a
   * prober.
   */
  async #visit(exchange: Exchange): Promise<void> {
    const form = await this.#readBody(exchange, formBytesMax);
    const mayOpen = this.#address.carrier !== 'websocket' && ['GET', 'POST'].includes(exchange.method);
    const ticket = mayOpen ? ticketOf(exchange, this.#address, form.toString('latin1')) : undefined;
    const entry =
      ticket === undefined && cookieOf(exchange, sessionCookie) !== undefined
        ? this.#gate.refuse('unknown-session')
        : await this.#gate.judge(ticket, exchange.connection.remoteAddress);
    if (ticket === undefined || entry === undefined) await this.showDecoy(exchange);
    else this.#open(exchange, ticket, entry);
  }

  #open(exchange: Exchange, ticket: Uint8Array, entry: Entry): void {
    const isEvents = this.#address.carrier === 'sse';
    const send = (bytes: Buffer): Promise<void> =>
      exchange.write(isEvents ? Buffer.from(`data: ${bytes.toString('base64')}\n\n`) : bytes);
    const { greeting, session } = makeGreeting(ticket);
    const id = session.toString('base64url');
    const release = exchange.connection.hold();
    const type = isEvents ? 'text/event-stream' : 'application/octet-stream';
    exchange.respond(200, { 'content-type': type, 'cache-control': 'no-store', 'x-accel-buffering': 'no' });
    send(greeting).catch(() => exchange.abort());
    const close = (isClean: boolean): void => {
      this.#sessions.delete(id);
      release();
      if (isClean) exchange.end();
      else exchange.abort();
    };
    const pipe = entry({ mergesWrites: false, send, close });
    if (!pipe.destroyed) this.#sessions.set(id, { pipe, isReceiving: false });
    void exchange.closed.then(() => pipe.lose());
  }

  async #upload(exchange: Exchange, session: Session): Promise<void> {
    const { pipe } = session;
    const release = exchange.connection.hold();
    try {
      if (session.isReceiving) {
        throw new CarrierFailure('malformed', 'The client sent two requests of one pipe at once.');
      }
      session.isReceiving = true;
      await pipe.receive(await this.#readBody(exchange, messageBytesMax));
      session.isReceiving = false;
    } catch (error) {
      if (error instanceof CarrierFailure) pipe.destroy(error);
      else pipe.lose();
      throw error;
    } finally {
      release();
    }
    exchange.respond(204, {});
    exchange.end();
  }

  /** Reads a whole body and returns its first `keptBytes`. */
  async #readBody({ body }: Exchange, keptBytes: number): Promise<Buffer> {
    const kept: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of body) {
      // A copy, because a few bytes can pin the large buffer that they were read into.
      if (bytes < keptBytes) kept.push(Buffer.from(chunk.subarray(0, keptBytes - bytes)));
      bytes += chunk.length;
      if (bytes <= messageBytesMax) continue;
      this.#gate.refuse('too-large');
      throw new RangeError('The body is too large.');
    }
    return Buffer.concat(kept);
  }
}
