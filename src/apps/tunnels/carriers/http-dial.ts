/** The client of the carriers over HTTP; http-site.ts describes the exchange. */
import { createParser } from 'eventsource-parser';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { CarrierFailure, type Dialing } from './carrier.ts';
import type { HttpClient } from './http-clients.ts';
import { failureOfAnswer, greetingBytes, openingRequest, readGreeting, sessionCookie } from './opening.ts';
import { messageBytesMax, Pipe } from './pipe.ts';

/** The bytes of server-sent events (HTML Living Standard, 9.2) whose data is base64. */
async function* bytesOfEvents(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const events: string[] = [];
  let bytesSinceEvent = 0;
  const parser = createParser({ onEvent: ({ data }) => events.push(data) });
  for await (const chunk of body) {
    parser.feed(Buffer.from(chunk).toString('latin1'));
    bytesSinceEvent = events.length > 0 ? 0 : bytesSinceEvent + chunk.length;
    if (bytesSinceEvent > 2 * messageBytesMax) {
      throw new CarrierFailure('malformed', 'The server sent an event that is too long.');
    }
    for (const data of events.splice(0)) yield Buffer.from(data, 'base64');
  }
}

async function* unread(first: Uint8Array, rest: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield first;
  yield* { [Symbol.asyncIterator]: () => rest };
}

export async function dialOverHttp(address: CarrierAddress, dialing: Dialing, client: HttpClient): Promise<Pipe> {
  if (dialing.signal.aborted) client.close();
  dialing.signal.throwIfAborted();
  dialing.signal.addEventListener('abort', () => client.close());
  const isEvents = address.carrier === 'sse';
  const opening = openingRequest(address, dialing);
  const headers = { accept: isEvents ? 'text/event-stream' : '*/*', ...opening.headers };
  const { status, body } = await client.request({ ...opening, headers });
  if (status !== 200) throw failureOfAnswer(address, status);
  const download = (isEvents ? bytesOfEvents(body) : body)[Symbol.asyncIterator]();
  let first = Buffer.alloc(0);
  while (first.length < greetingBytes) {
    const next = await download.next().catch(() => undefined);
    if (next === undefined || next.done === true) break;
    first = Buffer.concat([first, next.value]);
  }
  const session = readGreeting(first, dialing.ticket);
  if (session === undefined) throw failureOfAnswer(address, status);

  const cookie = `${sessionCookie}=${session.toString('base64url')}`;
  const uploadHeaders = { accept: '*/*', 'content-type': 'application/octet-stream', cookie };
  const send = async (message: Buffer): Promise<void> => {
    const answer = await client.request({
      method: 'POST',
      target: address.path,
      headers: uploadHeaders,
      body: message,
    });
    if (answer.status !== 204) throw failureOfAnswer(address, answer.status);
    // Reading to the end frees the connection for the next request.
    for await (const chunk of answer.body) if (chunk.length > 0) throw failureOfAnswer(address, answer.status);
  };
  const pipe = new Pipe(
    { mergesWrites: true, send, close: () => client.close() },
    dialing.limits.idleMs,
    dialing.shaper,
  );
  void pipe.receiveAll(unread(first.subarray(greetingBytes), download));
  return pipe;
}
