/** Reports the progress of jobs to open pages, over a websocket; messages from pages are ignored. */
import type { IncomingMessage, Server } from 'node:http';
import { WebSocketServer } from 'ws';
import type { Explorer } from './explorer.ts';

/** Unsent bytes of a page that does not read, above which its connection is closed. */
const waitingBytesMax = 16 * 1_048_576;

/** Accepts websockets that pass `admits`, which answers all others; returns the function that ends them all. */
export function serveLive(
  server: Server,
  { jobs }: Explorer,
  admits: (request: IncomingMessage) => boolean,
): () => void {
  const sockets = new WebSocketServer({ noServer: true, maxPayload: 1_024, perMessageDeflate: false });
  server.on('upgrade', (request, stream, head) => {
    stream.on('error', () => {}); // An error of a closed connection needs no action.
    if (!admits(request)) return;
    sockets.handleUpgrade(request, stream, head, (socket) => {
      const end = jobs.subscribe((message) => {
        if (socket.bufferedAmount > waitingBytesMax) socket.terminate();
        else socket.send(JSON.stringify(message));
      });
      socket.on('close', end);
      socket.on('error', () => socket.terminate());
    });
  });
  return () => {
    for (const socket of sockets.clients) socket.terminate();
    sockets.close();
  };
}
