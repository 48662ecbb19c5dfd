/** Short requests between nodes: one value as the request, one value as the answer, on a stream of its own. */
import type { Connection, Stream } from '@libp2p/interface';
import { decode, encode, type Value } from '../../../kernel/codec.ts';
import { joinPieces, piecesOf } from './framing.ts';

/** Maximum size of a request or answer: the longest has the signed records of 64 nodes, with a few addresses each. */
const valueBytesMax = 65_536;

/** The limits of the requests that a node's service adds by name, such as those for a roster. */
export const longQuestions = { bytesMax: 2 * 1_048_576, timeoutMs: 60_000, streamsMax: 4 } as const;

export const streamNameOfQuestion = (name: string): string => `/orrery/ask/${name}/1`;

/** Runs a task on a stream, and aborts the stream at a time limit. */
export async function patiently<Result>(
  stream: Stream,
  signal: AbortSignal,
  task: () => Promise<Result>,
): Promise<Result> {
  const giveUp = (): void => stream.abort(new Error('it took too long'));
  signal.addEventListener('abort', giveUp, { once: true });
  try {
    return await task();
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}

async function read(stream: Stream, bytesMax: number): Promise<Value | undefined> {
  const { value } = await piecesOf(stream, bytesMax).next();
  return value === undefined ? undefined : decode(value);
}

/**
 * A peer's answer; undefined when it cannot be decoded. Rejects when the stream breaks or the time limit is
 * reached.
 */
export async function ask(
  connection: Connection,
  streamName: string,
  question: Value,
  signal: AbortSignal,
  bytesMax: number = valueBytesMax,
): Promise<Value | undefined> {
  const stream = await connection.newStream(streamName, { signal, runOnLimitedConnection: true });
  return patiently(stream, signal, async () => {
    stream.send(joinPieces([encode(question)]));
    const said = await read(stream, bytesMax);
    await stream.close({ signal });
    return said;
  });
}

/** Asks one of the `longQuestions`. Rejects unless there is an answer. */
export async function askLong(
  connection: Connection,
  name: string,
  question: Value,
  signal: AbortSignal,
): Promise<Value> {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(longQuestions.timeoutMs)]);
  const said = await ask(connection, streamNameOfQuestion(name), question, deadline, longQuestions.bytesMax);
  if (said === undefined) throw new Error('the peer did not answer');
  return said;
}

/** Answers a request; undefined stands for one that cannot be decoded. */
export type Reply = (question: Value | undefined) => Promise<Value> | Value;

/** Answers the only request of a stream. */
export async function answerQuestions(
  stream: Stream,
  timeoutMs: number,
  reply: Reply,
  bytesMax: number = valueBytesMax,
): Promise<void> {
  await patiently(stream, AbortSignal.timeout(timeoutMs), async () => {
    stream.send(joinPieces([encode(await reply(await read(stream, bytesMax)))]));
    await stream.close();
  });
}
