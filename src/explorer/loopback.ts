/** Listens and answers for the verbs that serve a page on 127.0.0.1, at the port of `--port`. */
import type { Server, ServerResponse } from 'node:http';
import { listen, sameOriginHeaders, type Content } from '../platform/http/serving.ts';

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
export async function listening(server: Server, port: number): Promise<number> {
  const address = await listen(server, '127.0.0.1', port).catch((error: NodeJS.ErrnoException) => {
    const reason = wordsByCode[error.code ?? ''] ?? error.message;
    throw new PortRefused(`port ${port} of 127.0.0.1 is not available: ${reason}; --port 0 takes a free one`);
  });
  return address.port;
}

/** Sends content that no other site may use; `policy` limits what it may load itself (Content-Security-Policy). */
export function sendResponse(response: ServerResponse, status: number, content: Content, policy: string): void {
  response.writeHead(status, sameOriginHeaders(content, policy)).end(content.bytes);
}
