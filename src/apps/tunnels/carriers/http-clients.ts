/** Node's clients of HTTP/1.1 and HTTP/2 behind one interface. They follow no redirect, and no proxy of the environment. */
import { connect } from 'node:http2';
import { Agent, request as requestOverHttp1, type AgentOptions } from 'node:https';
import { isIP } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { authorityOf, type Dialing, type DialOptions } from './carrier.ts';
import type { HttpRequest } from './opening.ts';

export interface HttpResponse {
  readonly status: number;
  readonly body: AsyncIterable<Uint8Array>;
}

/** The connections of one pipe. */
export interface HttpClient {
  request(request: HttpRequest): Promise<HttpResponse>;
  close(): void;
}

type TlsOptions = Pick<ConnectionOptions, 'rejectUnauthorized' | 'ca' | 'servername'>;

/** Verification is asked for by name, so that NODE_TLS_REJECT_UNAUTHORIZED cannot switch it off. */
function tlsOptionsOf({ host }: CarrierAddress, { trust }: DialOptions): TlsOptions {
  return {
    rejectUnauthorized: true,
    ...(trust === undefined ? {} : { ca: trust }),
    ...(isIP(host) === 0 ? { servername: host } : {}),
  };
}

/** An agent whose connections lead to the server, through the proxy if there is one. */
export function agentOf(address: CarrierAddress, dialing: Dialing, own: AgentOptions = {}): Agent {
  const { proxy, signal } = dialing;
  const agent = new Agent({ ...tlsOptionsOf(address, dialing), ...own });
  if (proxy === undefined) return agent;

  agent.createConnection = (options, connected) => {
    proxy
      .connect(address, signal)
      .then((socket) => connectTls({ ...(options as ConnectionOptions), socket }))
      .then(
        (socket) => connected!(null, socket),
        (error: Error) => connected!(error, undefined as never),
      );
    return undefined;
  };
  return agent;
}

export function http1Client(address: CarrierAddress, dialing: Dialing): HttpClient {
  // The agent knows no connection that the proxy is still opening.
  const closed = new AbortController();
  const options = { keepAlive: true, noDelay: true, ALPNProtocols: ['http/1.1'] };
  const agent = agentOf(address, { ...dialing, signal: closed.signal }, options);
  return {
    request: ({ method, target, headers, body }) =>
      new Promise((resolve, reject) => {
        requestOverHttp1({ agent, host: address.host, port: address.port, method, path: target, headers })
          .on('response', (response) =>
            resolve({ status: response.statusCode ?? 0, body: response.on('error', reject) }),
          )
          .on('error', reject)
          .on('close', () => reject(new Error('the connection closed without a response')))
          .end(body);
      }),
    close: () => {
      closed.abort();
      agent.destroy();
    },
  };
}

export async function http2Client(address: CarrierAddress, dialing: Dialing): Promise<HttpClient> {
  const { host, port } = address;
  const proxied = dialing.proxy && { socket: await dialing.proxy.connect(address, dialing.signal) };
  const socket = connectTls({
    ...tlsOptionsOf(address, dialing),
    ...proxied,
    host,
    port,
    ALPNProtocols: ['h2', 'http/1.1'],
  });
  const session = connect(`https://${authorityOf(address)}`, {
    createConnection: () => socket,
    settings: { enablePush: false },
  });
  // The session's error names the cause; its streams are only cancelled.
  let failure: Error | undefined;
  socket.on('error', (error: Error) => {
    failure ??= error;
  });
  session.on('error', (error: Error) => {
    failure ??= error;
  });
  socket.once('secureConnect', () => {
    if (socket.alpnProtocol !== 'h2') failure = new Error('the server does not speak HTTP/2');
  });
  return {
    request: ({ method, target, headers, body }) =>
      new Promise((resolve, reject) => {
        const stream = session
          .request({ ':method': method, ':path': target, ...headers }, { endStream: body === undefined })
          .on('response', (head) => resolve({ status: head[':status'] ?? 0, body: stream }))
          .on('error', (error: Error) => reject(failure ?? error))
          .on('close', () => reject(failure ?? new Error('the stream closed without a response')));
        if (body !== undefined) stream.end(body);
      }),
    close: () => {
      session.destroy();
      socket.destroy();
    },
  };
}
