import type { IncomingMessage } from 'node:http';
import { isIPv4 } from 'node:net';

/** Whether a host is reachable from this machine only. A name such as 127.example.org can belong to another machine. */
export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || (host.startsWith('127.') && isIPv4(host));

/**
 * Whether the Host of a request names this machine. A web page that uses DNS rebinding sends its own name. The port is
 * ignored, because it may be forwarded, and browsers omit port 80.
 */
export function isAskedByLoopbackName({ headers: { host = '' } }: Pick<IncomingMessage, 'headers'>): boolean {
  return isLoopback(
    host
      .toLowerCase()
      .replace(/:\d+$/u, '')
      .replace(/^\[(.*)\]$/u, '$1'),
  );
}

/** Whether a browser sent the request for a page of another site. */
export function isFromForeignOrigin({ headers: { host, origin } }: Pick<IncomingMessage, 'headers'>): boolean {
  return origin !== undefined && origin !== `http://${host}`;
}
