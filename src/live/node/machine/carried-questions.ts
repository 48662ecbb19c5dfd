/**
 * Requests and responses (*questions*) on a link over a carrier, with the limits that they have on a connection of
 * libp2p.
 *
 * Each travels as a parcel (host/carriage/parcels.ts) of a protocol that no role speaks. Questions need no greeting
 * (greeting.ts), so they also pass between nodes whose settings differ.
 */
import * as Schema from 'effect/Schema';
import type { FrameParcel } from '../../../host/carriage/parcels.ts';
import { decode, encode, type Value } from '../../../kernel/codec.ts';
import { longQuestions } from '../transport/questions.ts';
import { parcelOfBytes } from './greeting.ts';

/**
 * A question's protocol is this prefix and the question's name. Each name therefore has its own lane, and the transfer
 * of a file does not delay a roster.
 */
const prefix = '?';

/** The most questions of one peer that are being answered. */
const answeringMax = 4 * longQuestions.streamsMax;

const Envelope = Schema.Tuple([Schema.Literals(['question', 'answer', 'failure']), Schema.Int, Schema.Any]);
const isEnvelope = Schema.is(Envelope);

export const isQuestionParcel = ({ label }: FrameParcel): boolean => label.protocol.startsWith(prefix);

export interface QuestionPorts {
  /** Returns why the parcel is refused, if it is. */
  readonly send: (parcel: FrameParcel) => string | undefined;
  /** Rejects if the node takes no such question. */
  readonly answer: (name: string, question: Value) => Promise<Value>;
}

/** The open questions between a node and one peer, in both directions. */
export class CarriedQuestions {
  readonly #ports: QuestionPorts;
  /** By serial. */
  readonly #asked = new Map<number, PromiseWithResolvers<Value>>();
  #lastSerial = 0;
  #answering = 0;
  /** Counts the links that have ended. An answer goes only on the link of its question. */
  #ends = 0;

  constructor(ports: QuestionPorts) {
    this.#ports = ports;
  }

  /** Rejects unless there is an answer. */
  async ask(name: string, question: Value, signal: AbortSignal): Promise<Value> {
    signal.throwIfAborted();
    const serial = (this.#lastSerial += 1);
    const asked = Promise.withResolvers<Value>();
    const giveUp = (): void => asked.reject(new Error('the peer did not answer'));
    const timer = setTimeout(giveUp, longQuestions.timeoutMs);
    signal.addEventListener('abort', giveUp);
    this.#asked.set(serial, asked);

    if (!this.#send(name, ['question', serial, question])) giveUp();
    return asked.promise.finally(() => {
      clearTimeout(timer);
      signal.removeEventListener('abort', giveUp);
      this.#asked.delete(serial);
    });
  }

  /** Takes a parcel of the peer. False if it is malformed. */
  receive({ label: { protocol, bytes } }: FrameParcel): boolean {
    const envelope = bytes.length > longQuestions.bytesMax ? undefined : decode(bytes);
    if (!isEnvelope(envelope)) return false;

    const [kind, serial, body] = envelope;
    if (kind === 'question') void this.#answer(protocol.slice(prefix.length), serial, body);
    else if (kind === 'answer') this.#asked.get(serial)?.resolve(body);
    else this.#asked.get(serial)?.reject(new Error('the peer takes no such question now'));
    return true;
  }

  /** Fails all open questions, because their link has ended. */
  failAll(reason: string): void {
    this.#ends += 1;
    for (const { reject } of this.#asked.values()) reject(new Error(`the link has ended (${reason})`));
  }

  async #answer(name: string, serial: number, question: Value): Promise<void> {
    const ends = this.#ends;
    this.#answering += 1;
    const hasRoom = this.#answering <= answeringMax;
    const answer = hasRoom ? await this.#ports.answer(name, question).catch(() => undefined) : undefined;
    this.#answering -= 1;

    if (ends !== this.#ends) return;
    if (answer === undefined || !this.#send(name, ['answer', serial, answer])) {
      this.#send('', ['failure', serial, null]);
    }
  }

  #send(name: string, envelope: typeof Envelope.Type): boolean {
    const bytes = encode(envelope);
    if (bytes.length > longQuestions.bytesMax) return false;
    return this.#ports.send(parcelOfBytes(prefix + name, bytes)) === undefined;
  }
}
