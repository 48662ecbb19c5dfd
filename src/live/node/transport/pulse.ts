/**
 * Checks whether a silent peer is alive. TCP's keep-alive is answered by the machine and says nothing about
 * the process, so the process itself is asked. All checks of a connection use one stream: fifty nodes have
 * more than a thousand links, and opening a stream costs a hundred times as much as a message.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Stream } from '@libp2p/interface';
import { joinPieces, piecesOf } from './framing.ts';
import { patiently } from './questions.ts';

export const pulseStreamName = '/orrery/pulse/1';

const beat = joinPieces([new Uint8Array(0)]);

export class Pulse {
  readonly #connection: Connection;
  #stream: Stream | undefined;
  #echoes: AsyncGenerator<Uint8Array, void> | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Whether the other end answers in time. The end of a broken connection is reported separately. */
  async isFelt(timeoutMs: number): Promise<boolean> {
    const signal = AbortSignal.timeout(timeoutMs);
    await this.#ask(signal).catch(() => {});
    return !signal.aborted;
  }

  async #ask(signal: AbortSignal): Promise<void> {
    if (this.#stream?.status !== 'open') {
      this.#stream = await this.#connection.newStream(pulseStreamName, { signal, runOnLimitedConnection: true });
      this.#echoes = piecesOf(this.#stream, 0);
    }
    const stream = this.#stream;
    const echoes = this.#echoes!;
    await patiently(stream, signal, async () => {
      stream.send(beat);
      await echoes.next();
    });
  }
}

/** Answers each check on a stream; `heard` returns the milliseconds that the next one has to wait. */
export async function answerPulse(stream: Stream, heard: () => number): Promise<void> {
  for await (const _beat of piecesOf(stream, 0)) {
    const waitMs = heard();
    if (waitMs > 0) await sleep(waitMs);
    // A peer that reads no answers gets no more of them.
    if (stream.writableNeedsDrain) break;
    stream.send(beat);
  }
  await stream.close();
}
