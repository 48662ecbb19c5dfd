/**
 * The HTTP client that makes a scenario's calls. It runs on the program's machine, so no link fault separates it from
 * the program.
 */
import { programLimits } from '../limits.ts';
import { loopbackAddress } from '../machine/addresses.ts';
import type { Connection } from '../machine/connection.ts';
import type { Machine } from '../machine/machine.ts';
import type { ConnectionOwner } from '../machine/tcp.ts';
import { AnswerReader, type Answer, type Reading } from './answer-reader.ts';
import type { Request } from './operations.ts';

export type Failure = { readonly failure: string; readonly wasSent: boolean };

interface Exchange {
  readonly request: Request;
  /** The addresses that have not been tried yet. */
  readonly addresses: readonly string[];
  readonly done: (ending: Answer | Failure) => void;
}

function bytesOf({ method, host, port, path, headers, body }: Request): Uint8Array {
  const content = Buffer.from(body ?? '');
  const hasLength = body !== undefined || (method !== 'GET' && method !== 'HEAD');
  const all = { host: `${host}:${port}`, ...headers, ...(hasLength && { 'content-length': content.length }) };
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value}\r\n`);
  return new Uint8Array(
    Buffer.concat([Buffer.from(`${method} ${path} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1'), content]),
  );
}

/** One connection, which serves one exchange at a time. */
interface Line extends ConnectionOwner {
  connection?: Connection;
  exchange?: Exchange | undefined;
  reader?: AnswerReader;
}

export class HttpClient {
  readonly #machine: Machine;
  /** Lines with an exchange, the oldest first. */
  readonly #busy = new Set<Line>();
  /**
   * Idle connections to this machine, with their ports. The client always notices when the local program closes one, so
   * a request is never sent on a closed connection.
   */
  readonly #idle = new Map<Line, number>();

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  send(request: Request, done: Exchange['done']): void {
    const { hosts } = this.#machine;
    const { host, port } = request;
    // A program may listen on the address of its node alone.
    const named = host === 'localhost' ? [loopbackAddress, hosts.addressOf(hosts.self)] : hosts.lookUp(host);
    const exchange = { request, addresses: /^[\d.]+$/u.test(host) ? [host] : named, done };
    // The scenario's time-out does not reach the machine, so calls that are never answered would pile up.
    const [oldest] = this.#busy;
    if (this.#busy.size >= programLimits.openCallsMax) this.#finish(oldest!, 'too many calls are open');
    for (const [line, itsPort] of this.#idle) {
      if (host !== 'localhost' || itsPort !== port) continue;
      this.#idle.delete(line);
      if (this.#write(line, exchange)) return;
    }
    this.#dial(exchange, 'ENOTFOUND');
  }

  #dial({ addresses: [address, ...addresses], ...rest }: Exchange, lastError: string): void {
    if (address === undefined) return rest.done({ failure: lastError, wasSent: false });
    const exchange = { ...rest, addresses };
    const line: Line = {
      connected: (error) => {
        if (error !== undefined || !this.#write(line, exchange)) this.#dial(exchange, error ?? 'ECONNRESET');
      },
      received: (item) => this.#received(line, item),
    };
    const connection = this.#machine.tcp.connect({ address, port: rest.request.port }, line);
    if (typeof connection === 'string') this.#dial(exchange, connection);
    else line.connection = connection;
  }

  #write(line: Line, exchange: Exchange): boolean {
    if (line.connection!.write(bytesOf(exchange.request)) !== undefined) return false;
    line.exchange = exchange;
    line.reader = new AnswerReader(exchange.request.method);
    this.#busy.add(line);
    return true;
  }

  #received(line: Line, item: Uint8Array | string): void {
    if (line.exchange === undefined) {
      if (this.#idle.delete(line)) line.connection!.close();
      return;
    }
    const reader = line.reader!;
    const reading: Reading = typeof item === 'string' ? (item === 'EOF' ? reader.end() : item) : reader.take(item);
    if (reading !== undefined) this.#finish(line, reading);
  }

  #finish(line: Line, ending: Answer | string): void {
    const { request, done } = line.exchange!;
    line.exchange = undefined;
    this.#busy.delete(line);
    if (typeof ending !== 'string' && ending.keepsAlive && request.host === 'localhost') {
      this.#idle.set(line, request.port);
    } else line.connection!.close();
    done(typeof ending === 'string' ? { failure: ending, wasSent: true } : ending);
  }
}
