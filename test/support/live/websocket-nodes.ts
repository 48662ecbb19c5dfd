/** WebSocket transports on loopback, and plain clients for them. */
import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import { WebSocket, type ClientOptions } from 'ws';
import type { TransportEvents } from '../../../src/live/node/transport/transport.ts';
import type { WebSocketLimits, WebSocketOptions } from '../../../src/live/node/websocket/options.ts';
import { WebSocketTransport } from '../../../src/live/node/websocket/transport.ts';
import { LiveNode } from './live-nodes.ts';

const [never, unlimited] = [3_600_000, { perSecond: 1e9, burst: 1e9 }];

/** No deadline or rate applies unless a test sets it. */
export const patientLimits: Partial<WebSocketLimits> = {
  dialTimeoutMs: never,
  proxyTimeoutMs: never,
  handshakeTimeoutMs: never,
  keepAliveTimeoutMs: never,
  stallLimitMs: never,
  closeTimeoutMs: never,
  framesOfConnection: unlimited,
  messagesOfAddress: unlimited,
};

export class SocketNode extends LiveNode {
  declare transport: WebSocketTransport;

  readonly events: TransportEvents = {
    arrived: async (frame) => {
      this.arrived.push(frame);
      this.wake();
      await this.taking(frame);
    },
    linkUp: (link) => this.note(`up ${link}`),
    linkDown: (link, reason) => this.note(`down ${link} ${reason}`),
    refused: (_frame, reason) => this.note(`refused ${reason}`),
    turnedAway: (reason) => this.note(`counted ${reason}`),
  };

  get url(): string {
    return this.transport.addresses[0]!;
  }

  get port(): number {
    return Number(new URL(this.url).port);
  }

  hears(what: string): Promise<void> {
    return this.until(() => this.happened.includes(what));
  }
}

export async function socketNode(
  changes: Partial<WebSocketOptions> = {},
  node = new SocketNode('peer-00'),
): Promise<SocketNode> {
  node.transport = await WebSocketTransport.start({
    listen: { host: '127.0.0.1', port: 0 },
    blobs: node.blobs,
    events: node.events,
    log: (line) => node.logged.push(line),
    protocols: [
      { name: 'echo', version: 1 },
      { name: 'other', version: 2 },
    ],
    ...changes,
    limits: { ...patientLimits, ...changes.limits },
  });
  onTestFinished(() => node.transport.abort());
  return node;
}

/** Rejects if the upgrade is refused. */
export async function plainClient(url: string, options: ClientOptions = {}): Promise<WebSocket> {
  const socket = new WebSocket(url, options).on('error', () => {});
  onTestFinished(() => socket.terminate());
  await once(socket, 'open');
  return socket;
}
