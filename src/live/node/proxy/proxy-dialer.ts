/**
 * Opens TCP connections through a SOCKS5 proxy, and counts and explains its failures. It never contacts or resolves a
 * target itself.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { SocksClient } from 'socks';
import { endpointText, isEndpoint, type Endpoint, type Proxy } from './proxy.ts';

export type ProxyFailure = 'proxyUnreachable' | 'proxyRefused' | 'proxyTimeout' | 'proxyMalformed';

/**
 * A connection through the proxy has failed. The error has no `cause`, because the errors of the library `socks` carry
 * the password.
 */
export class ProxyFailed extends Error {
  override readonly name = 'ProxyFailed';
  readonly reason: ProxyFailure;

  constructor(reason: ProxyFailure, message: string) {
    super(message);
    this.reason = reason;
  }
}

export type ProxyStatus = {
  /** Without credentials; null if there is no proxy. */
  readonly url: string | null;
  /** How many connections the proxy has granted. */
  readonly connections: number;
  readonly failures: Readonly<Record<string, number>>;
  readonly lastFailure: string | null;
};

export const noProxy: ProxyStatus = { url: null, connections: 0, failures: {}, lastFailure: null };

export interface ProxyDialerOptions {
  readonly timeoutMs: number;
  readonly count: (reason: ProxyFailure) => void;
  readonly log: (line: string) => void;
}

/** The replies of RFC 1928 §6, by the library's names for them. */
const replies: Readonly<Record<string, string>> = {
  Failure: 'it reports a general failure',
  NotAllowed: 'its rules do not allow it',
  NetworkUnreachable: 'the network is unreachable',
  HostUnreachable: 'the host is unknown or unreachable',
  ConnectionRefused: 'the host refuses the connection',
  TTLExpired: 'the host does not answer',
  CommandNotSupported: 'it does not support CONNECT',
  AddressNotSupported: 'it does not support this kind of address',
};

/** How many different log lines are remembered, so that retries do not repeat them. */
const loggedMax = 256;

function explain({ message }: Error, target: Endpoint): [ProxyFailure, string] {
  const reply = replies[/rejected connection - (\w+)/u.exec(message)?.[1] ?? ''];
  if (reply !== undefined) return ['proxyRefused', `does not connect to ${endpointText(target)}: ${reply}`];
  if (/Authentication failed|no accepted authentication/u.test(message)) {
    return ['proxyRefused', 'refuses the login: check the user name and password'];
  }
  if (/Socket closed|ECONNRESET|EPIPE/u.test(message)) {
    return ['proxyRefused', 'closed the connection without an answer'];
  }
  return ['proxyMalformed', 'does not answer in SOCKS5: check that this is its SOCKS port'];
}

export class ProxyDialer {
  readonly #proxy: Proxy;
  readonly #options: ProxyDialerOptions;
  readonly #logged = new Set<string>();
  #status: ProxyStatus;

  constructor(proxy: Proxy, options: ProxyDialerOptions) {
    this.#proxy = proxy;
    this.#options = options;
    this.#status = { ...noProxy, url: proxy.url };
  }

  get status(): ProxyStatus {
    return this.#status;
  }

  /** Rejects with `ProxyFailed`, or with the reason of `cancelled`. */
  async connect(target: Endpoint, cancelled: AbortSignal): Promise<Socket> {
    cancelled.throwIfAborted();
    if (!isEndpoint(target)) throw new RangeError('SOCKS5 cannot express this address');
    const { host, port, credentials } = this.#proxy;
    const { timeoutMs } = this.#options;
    // Errors are reported by the awaited promises, and later by the socket's user.
    const socket = connect({ host, port, noDelay: true }).on('error', () => {});
    const interrupted = new Error('interrupted');
    const interrupt = (): void => void socket.destroy(interrupted);
    const deadline = setTimeout(interrupt, timeoutMs);
    cancelled.addEventListener('abort', interrupt);
    let isReached = false;
    try {
      await once(socket, 'connect');
      isReached = true;
      await SocksClient.createConnection({
        command: 'connect',
        destination: target,
        existing_socket: socket,
        timeout: 2 * timeoutMs,
        proxy: { host, port, type: 5, ...credentials?.() },
      });
      this.#status = { ...this.#status, connections: this.#status.connections + 1 };
      this.#logged.clear();
      return socket;
    } catch (error) {
      socket.destroy();
      cancelled.throwIfAborted();
      if (socket.errored === interrupted) {
        throw this.#failed('proxyTimeout', `did not answer within ${timeoutMs / 1_000} s`);
      }
      if (isReached) throw this.#failed(...explain(error as Error, target));
      throw this.#failed(
        'proxyUnreachable',
        `cannot be reached (${(error as NodeJS.ErrnoException).code}): check that it is running`,
      );
    } finally {
      clearTimeout(deadline);
      cancelled.removeEventListener('abort', interrupt);
    }
  }

  /** Records that a granted connection did not lead to the peer. A false reply cannot be told from a wrong address. */
  misled(target: Endpoint): ProxyFailed {
    const words = `reported a connection to ${endpointText(target)}, but the peer does not answer on it: check the address and the proxy`;
    return this.#failed('proxyMalformed', words);
  }

  #failed(reason: ProxyFailure, words: string): ProxyFailed {
    const lastFailure = `the proxy ${this.#proxy.url} ${words}`;
    const { failures } = this.#status;
    this.#status = { ...this.#status, lastFailure, failures: { ...failures, [reason]: (failures[reason] ?? 0) + 1 } };
    this.#options.count(reason);
    if (!this.#logged.has(words)) this.#options.log(`${lastFailure}; no direct connection is tried`);
    if (this.#logged.size >= loggedMax) this.#logged.clear();
    this.#logged.add(words);
    return new ProxyFailed(reason, lastFailure);
  }
}
