/**
 * Operates the peer that runs in a folder, through its HTTP API. It loads no role, so that a command starts quickly.
 */
import { Agent, request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { livingOwner } from '../../live/node/storage/lock.ts';
import { readControl, type Control } from './folder.ts';
import { OperationRefused, type RefusalKind } from './refused.ts';
import { bodyBytesMax, pathOf, timeLimitMsOf, type Call, type Json } from './routes.ts';

export interface PeerClient {
  readonly call: Call;
  /** The address of the page. It contains the token. */
  readonly page: string;
}

/** A client waits this much longer than the node's own time limit for an operation. */
const marginMs = 30_000;

/** The global agent may follow HTTP_PROXY, which must not see the token. */
const agent = new Agent();

/** A browser does not send the fragment to any server. */
export const pageAddress = ({ port, token }: Control): string => `http://127.0.0.1:${port}/#${token}`;

/**
 * Undefined if no peer runs there. A killed peer leaves control.json behind, and another program may have its port by
 * now.
 */
export function clientOf(folder: string): PeerClient | undefined {
  const control = livingOwner(folder) === undefined ? undefined : readControl(folder);
  if (control === undefined) return undefined;
  const call: Call = async (operation, input = {}, signal = undefined) => {
    const body = Buffer.from(JSON.stringify(input));
    if (body.length > bodyBytesMax) {
      throw new OperationRefused('tooLarge', `the input is larger than ${bodyBytesMax} bytes`);
    }
    const [status, answer] = await post(control, operation, body, signal).catch(() => {
      const words = signal?.aborted
        ? 'interrupted; the operation may still take effect'
        : `the peer in ${folder} does not answer`;
      throw new OperationRefused('unavailable', words);
    });
    if (status !== 200) throw new OperationRefused(answer['error'] as RefusalKind, String(answer['message']));
    return answer as never;
  };
  return { call, page: pageAddress(control) };
}

async function post(
  { port, token }: Control,
  operation: string,
  body: Buffer,
  signal?: AbortSignal,
): Promise<[number | undefined, Json]> {
  const path = pathOf(operation);
  const timeout = timeLimitMsOf(operation) + marginMs;
  const response = await new Promise<IncomingMessage>((done, failed) => {
    const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
    const sent = request({ host: '127.0.0.1', port, path, method: 'POST', headers, agent, signal, timeout }, done);
    sent
      .on('timeout', () => sent.destroy())
      .on('error', failed)
      .end(body);
  });
  return [response.statusCode, (await json(response)) as Json];
}
