/** Common parts of all servers on 127.0.0.1: listening, security headers, and closing. */
import type { Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

/** The port is not available; the message says why. */
export class PortRefused extends Error {
  static override readonly name = 'PortRefused';
  override readonly name = 'PortRefused';
}

const wordsByCode: Readonly<Record<string, string>> = {
  EADDRINUSE: 'it is already in use',
  EACCES: 'permission is denied',
};

/** Listens on a port of 127.0.0.1, where 0 means any free one, and returns that port. Throws `PortRefused`. */
export function listening(server: Server, port: number): Promise<number> {
  return new Promise((done, failed) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const words = wordsByCode[error.code ?? ''] ?? error.message;
      failed(new PortRefused(`port ${port} of 127.0.0.1 is not available: ${words}; --port 0 takes a free one`));
    });
    server.listen(port, '127.0.0.1', () => done((server.address() as AddressInfo).port));
  });
}

/** Stops answering, and closes all connections. */
export function ended(server: Server): Promise<void> {
  return new Promise((done) => {
    server.close(() => done());
    server.closeAllConnections();
  });
}

export interface Content {
  /** The value of the header Content-Type. */
  readonly type: string;
  readonly bytes: Uint8Array | string;
}

/** Sends content that no other site may use; `policy` limits what it may load itself (Content-Security-Policy). */
export function send(response: ServerResponse, status: number, { type, bytes }: Content, policy: string): void {
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(bytes),
    'Content-Security-Policy': policy,
    'X-Content-Type-Options': 'nosniff',
    'Referrer-Policy': 'no-referrer',
    'Cross-Origin-Resource-Policy': 'same-origin',
    'Cross-Origin-Opener-Policy': 'same-origin',
    'Cache-Control': 'no-store',
  });
  response.end(bytes);
}
