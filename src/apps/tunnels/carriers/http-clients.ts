/** Node's clients of HTTP/1.1 and HTTP/2 behind one interface. They follow no redirect and use no proxy. */
import { connect } from 'node:http2';
import { Agent, request as requestOverHttp1 } from 'node:https';
import { isIP } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { authorityOf, type CarrierAddress, type DialOptions } from './carrier.ts';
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
export function tlsOptionsOf({ host }: CarrierAddress, { trust }: DialOptions): TlsOptions {
  return {
    rejectUnauthorized: true,
    ...(trust === undefined ? {} : { ca: trust }),
    ...(isIP(host) === 0 ? { servername: host } : {}),
  };
}

export function http1Client(address: CarrierAddress, options: DialOptions): HttpClient {
  const agent = new Agent({
    ...tlsOptionsOf(address, options),
    keepAlive: true,
    noDelay: true,
    ALPNProtocols: ['http/1.1'],
  });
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
    close: () => agent.destroy(),
  };
}

export function http2Client(address: CarrierAddress, options: DialOptions): HttpClient {
  const { host, port } = address;
  const socket = connectTls({ ...tlsOptionsOf(address, options), host, port, ALPNProtocols: ['h2', 'http/1.1'] });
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
