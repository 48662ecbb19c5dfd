/**
 * The carrier `websocket` (RFC 6455): each record is one binary message. The handshake takes the place of a greeting.
 */
import { randomBytes } from 'node:crypto';
import { ServerResponse, type ClientRequest, type IncomingMessage } from 'node:http';
import { WebSocket, WebSocketServer } from 'ws';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { authorityOf, CarrierFailure, type Dialing } from './carrier.ts';
import type { Connection, Gate } from './gate.ts';
import { agentOf } from './http-clients.ts';
import { ticketOf, type HttpSite } from './http-site.ts';
import { exchangeOf, headOf } from './node-exchange.ts';
import { failureOfAnswer, openingRequest } from './opening.ts';
import { messageBytesMax, Pipe, type Wire } from './pipe.ts';

const socketOptions = { perMessageDeflate: false, maxPayload: messageBytesMax, autoPong: false } as const;

function wireOf(socket: WebSocket): Wire {
  return {
    mergesWrites: false,
    send: (message) =>
      new Promise((resolve, reject) => {
        socket.send(message, (error) => (error ? reject(error) : resolve()));
      }),
    close: (isClean) => (isClean ? socket.close(1_000) : socket.terminate()),
  };
}

function feed(pipe: Pipe, socket: WebSocket): void {
  // Messages that were read together still come after a pause, so they wait in a chain.
  let receiving = Promise.resolve();
  let waiting = 0;
  socket.on('message', (message: Buffer) => {
    waiting += 1;
    if (waiting > 1 || pipe.readableLength + message.length >= pipe.readableHighWaterMark) socket.pause();
    receiving = receiving
      .then(() => pipe.receive(message))
      .then(() => {
        waiting -= 1;
        if (waiting === 0 && socket.isPaused) socket.resume();
      });
  });
  // Proxies send pings. An end that sends them and reads nothing must not fill the memory with pongs.
  socket.on('ping', (data) => {
    if (socket.bufferedAmount <= 2 * messageBytesMax) socket.pong(data);
  });
  socket.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code?.startsWith('WS_ERR_') === true) pipe.destroy(new CarrierFailure('malformed', `${error.message}.`));
  });
  socket.once('close', () => void receiving.then(() => pipe.lose()));
}

/** Adds a cookie that makes the head of the request `bytes` long, if there is room for one. */
function pad(request: ClientRequest, bytes: number): void {
  const cookie = request.hasHeader('cookie') ? `${String(request.getHeader('cookie'))}; prefs=` : 'prefs=';
  const lines = Object.entries({ ...request.getHeaders(), cookie }).map(
    ([name, value]) => `${name}: ${String(value)}\r\n`,
  );
  const missing = bytes - `GET ${request.path} HTTP/1.1\r\n${lines.join('')}\r\n`.length;
  if (missing >= 0) request.setHeader('cookie', cookie + randomBytes(missing).toString('base64url').slice(0, missing));
}

export function dialWebSocket(address: CarrierAddress, dialing: Dialing): Promise<Pipe> {
  const opening = openingRequest(address, dialing);
  const finishRequest = (request: ClientRequest): void => {
    pad(request, dialing.shaper?.openingBytes ?? 0);
    request.end();
  };
  const url = `wss://${authorityOf(address)}${opening.target}`;
  const socket = new WebSocket(url, {
    ...socketOptions,
    agent: agentOf(address, dialing),
    headers: opening.headers,
    finishRequest,
  });
  dialing.signal.addEventListener('abort', () => socket.terminate());
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    socket.once('unexpected-response', (_, response) => reject(failureOfAnswer(address, response.statusCode ?? 0)));
    socket.once('open', () => {
      const pipe = new Pipe(wireOf(socket), dialing.limits.idleMs, dialing.shaper);
      feed(pipe, socket);
      resolve(pipe);
    });
  });
}

type Upgrade = (connection: Connection, request: IncomingMessage, head: Buffer) => Promise<void>;

/**
 * Answers requests for an upgrade. Without a valid ticket they get the decoy site, as from a server that knows no
 * WebSocket.
 */
export function upgrader(address: CarrierAddress, gate: Gate, site: HttpSite): Upgrade {
  const server = new WebSocketServer({ ...socketOptions, noServer: true, clientTracking: false });
  return async (connection, request, head) => {
    connection.asked();
    const entry = await gate.judge(ticketOf(headOf(request), address), connection.remoteAddress);
    if (entry === undefined) {
      const response = new ServerResponse(request);
      response.shouldKeepAlive = false;
      response.assignSocket(request.socket);
      response.once('finish', () => request.socket.destroySoon());
      return site.showDecoy(exchangeOf(connection, request, response));
    }
    let pipe: Pipe | undefined;
    server.handleUpgrade(request, request.socket, head, (socket) => {
      pipe = entry(wireOf(socket));
      pipe.once('close', connection.hold());
      feed(pipe, socket);
    });
    // The library calls back at once, or never if the handshake is wrong or the client has left.
    if (pipe === undefined) {
      entry({ mergesWrites: false, send: () => Promise.resolve(), close: () => undefined }).lose();
    }
  };
}
