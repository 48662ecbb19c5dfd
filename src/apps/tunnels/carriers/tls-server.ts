/** Listens for the carriers that use TLS over TCP: `http1`, `h2`, `sse` and `websocket`. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import type { Certificate } from './carrier.ts';
import type { Bound, Connection, Gate } from './gate.ts';
import type { HttpSite } from './http-site.ts';
import { exchangeOf, type Request, type Response } from './node-exchange.ts';
import { upgrader } from './websocket.ts';

const streamsOfConnectionMax = 100;

/** A TLS socket and the TCP socket under it have this in common. */
const keyOf = (socket: Socket): string => `${socket.localAddress} ${socket.remoteAddress} ${socket.remotePort}`;

export async function listenOverTls(
  address: CarrierAddress,
  certificate: Certificate,
  gate: Gate,
  site: HttpSite,
): Promise<Bound> {
  const connections = new Map<string, Connection>();
  const serve = (request: Request, response: Response): void => {
    const connection = connections.get(keyOf(request.socket));
    if (connection === undefined) response.destroy();
    else site.serve(exchangeOf(connection, request, response));
  };
  // Node accepts no early data, so no request can be replayed from 0-RTT. The gate closes idle connections.
  const tls = { ...certificate, minVersion: 'TLSv1.2', noDelay: true } as const;
  const server =
    address.carrier === 'h2' || address.carrier === 'sse'
      ? createSecureServer(
          { ...tls, allowHTTP1: true, settings: { maxConcurrentStreams: streamsOfConnectionMax } },
          serve,
        )
      : createServer(tls, serve);
  Object.assign(server, { keepAliveTimeout: 0 });
  server.on('connection', (socket: Socket) => {
    const key = keyOf(socket);
    const connection =
      socket.remoteAddress === undefined ? undefined : gate.connect(socket.remoteAddress, () => socket.destroy());
    if (connection === undefined) return void socket.destroy();
    connections.set(key, connection);
    socket.once('close', () => {
      if (connections.get(key) === connection) connections.delete(key);
      connection.closed();
    });
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException) => {
    if (error.code?.startsWith('ERR_SSL_') === true) gate.refuse('malformed');
  });
  server.on('sessionError', (error: NodeJS.ErrnoException) => {
    if (error.code?.startsWith('ERR_HTTP2_') === true) gate.refuse('malformed');
  });
  server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) => {
    if (error.code?.startsWith('HPE_') !== true || !socket.writable) return void socket.destroy();
    gate.refuse(error.code === 'HPE_HEADER_OVERFLOW' ? 'too-large' : 'malformed');
    socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n', () => socket.destroy());
  });
  if (address.carrier === 'websocket') {
    const upgrade = upgrader(address, gate, site);
    server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      const connection = connections.get(keyOf(socket));
      socket.on('error', () => undefined);
      if (connection === undefined) socket.destroy();
      else upgrade(connection, request, head).catch(() => socket.destroy());
    });
  }
  await once(server.listen(address.port, address.host), 'listening');
  // Running out of file descriptors fails one `accept`, not the listener.
  server.on('error', () => gate.refuse('too-many-connections'));
  return {
    port: (server.address() as AddressInfo).port,
    // The new context has new keys for session tickets, so no client resumes a session of the former certificate.
    renew: (renewed) => server.setSecureContext({ ...tls, ...renewed }),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
      }),
  };
}
