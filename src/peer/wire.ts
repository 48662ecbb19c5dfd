/** Starts the WebSocket transport of a live peer. */
import type { WebSocketOptions } from '../node/websocket/options.ts';
import { WebSocketTransport } from '../node/websocket/transport.ts';

export type WireOptions = Omit<WebSocketOptions, 'format' | 'isLast'>;

export function startWire(options: WireOptions): Promise<WebSocketTransport> {
  return WebSocketTransport.start({ ...options, isLast: ({ kind }) => kind === 'LinkClosed' });
}
