/** Node's requests and responses of HTTP/1.1 and HTTP/2 as an `Exchange`. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { Writable } from 'node:stream';
import type { Connection } from './gate.ts';
import type { Exchange, RequestHead } from './http-site.ts';

export type Request = IncomingMessage | Http2ServerRequest;
export type Response = ServerResponse | Http2ServerResponse;

export const headOf = ({ url = '', headers }: Request): RequestHead => ({
  target: url,
  header: (name) => String(headers[name] ?? ''),
});

export function exchangeOf(connection: Connection, request: Request, response: Response): Exchange {
  const output: Writable & { writeHead(status: number, headers: Record<string, string>): unknown } = response;
  output.on('error', () => undefined);
  return {
    connection,
    method: request.method ?? '',
    ...headOf(request),
    body: request,
    closed: new Promise((resolve) => {
      output.once('close', resolve);
    }),
    respond: (status, headers) => void output.writeHead(status, headers),
    write: (bytes) =>
      new Promise((resolve, reject) => {
        output.write(bytes, (error) => (error ? reject(error) : resolve()));
      }),
    end: () => void output.end(),
    abort: () => void output.destroy(),
  };
}
