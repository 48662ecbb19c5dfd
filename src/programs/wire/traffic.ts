/**
 * What the programs of a run have sent each other. It joins segments into streams, and decodes a connection when it is
 * first asked about. A segment is shown as the whole messages that it has a part of.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import { abridged, counted, printable, printableLines } from '../../kernel/text/plain-words.ts';
import { programPayloadOf } from '../../kernel/user-code/program-payloads.ts';
import { programLimits } from '../limits.ts';
import { decodeHttp, isHttp } from './http.ts';
import type { Masker } from './masker.ts';
import { decodeMqtt, isMqtt } from './mqtt.ts';
import { decodePostgres, isPostgres } from './postgres.ts';
import { previewBytes } from './preview.ts';
import { Cursor, joinBytes, takeTlsHello, type WireMessage } from './reading.ts';

/** Some bytes in one direction of a connection. A datagram counts as a connection of its own. */
export interface Span {
  readonly connection: string;
  readonly toClient: boolean;
  readonly start: number;
  readonly end: number;
}

const protocols = [
  { name: 'postgres', begins: isPostgres, decode: decodePostgres },
  { name: 'mqtt', begins: isMqtt, decode: decodeMqtt },
  { name: 'http', begins: isHttp, decode: decodeHttp },
] as const;

interface Stream {
  pieces: Uint8Array[];
  sizeBytes: number;
  messages: readonly WireMessage[];
  /** From here on, the bytes are of no known protocol. */
  rawFrom: number;
}

interface Conversation {
  readonly client: Stream;
  readonly server: Stream;
  /** Undefined until the streams are decoded. */
  protocol: (typeof protocols)[number]['name'] | 'other' | undefined;
}

/** Later bytes are only counted. Each piece is charged for its bookkeeping too. */
const keptBytesMax = 256 * 1_048_576;
const pieceCostBytes = 256;
const quotedMax = 3;
const quoteLettersMax = 160;

const newStream = (): Stream => ({ pieces: [], sizeBytes: 0, messages: [], rawFrom: 0 });

/** Where the payload of a segment or datagram lies; undefined for a message without one. */
export function spanOf(message: ValueMap): Span | undefined {
  const bytes = programPayloadOf(message);
  if (bytes === undefined) return undefined;

  const { connection, toClient, offset, fromAddress, datagram, index } = message;
  const start = Number(offset ?? Number(index) * programLimits.fragmentBytes);
  const name = String(connection ?? `${String(fromAddress)} ${String(datagram)}`);
  return { connection: name, toClient: toClient === true, start, end: start + bytes.length };
}

/** A text on one printable line, in backquotes. A long one keeps its end, where a statement has its parameters. */
export function quote(text: string, lettersMax = quoteLettersMax): string {
  const line = printable(text.replaceAll(/\s+/gu, ' ').trim());
  if (line.length <= lettersMax) return `\`${line}\``;

  const list = line.endsWith(']') && lettersMax >= quoteLettersMax ? line.indexOf(' [') : -1;
  const ending = list < 0 ? '' : abridged(line.slice(list), lettersMax / 2);
  return `\`${abridged(list < 0 ? line : line.slice(0, list), lettersMax - ending.length)}${ending}\``;
}

/** The messages that have a part in a span. `messages` are in the order of their stream. */
function selectOverlapping(messages: readonly WireMessage[], { start, end }: Span): WireMessage[] {
  let low = 0;
  let high = messages.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (messages[middle]!.end <= start) low = middle + 1;
    else high = middle;
  }

  while (high < messages.length && messages[high]!.start < end) high += 1;
  return messages.slice(low, high);
}

/** The streams of a run. Add all bytes before asking: a connection that has grown is decoded again. */
export class Traffic {
  readonly masker: Masker;
  readonly #conversations = new Map<string, Conversation>();
  #keptBytes = 0;

  constructor(masker: Masker) {
    this.masker = masker;
  }

  /** Adds bytes as they are sent. Bytes that are sent again are ignored. */
  add({ connection, toClient, start, end }: Span, bytes: Uint8Array): void {
    if (this.#keptBytes > keptBytesMax) return;
    if (!this.#conversations.has(connection)) {
      this.#conversations.set(connection, { client: newStream(), server: newStream(), protocol: undefined });
    }

    const conversation = this.#conversations.get(connection)!;
    const stream = toClient ? conversation.server : conversation.client;
    if (start > stream.sizeBytes || end <= stream.sizeBytes) return;

    stream.pieces.push(new Uint8Array(bytes.subarray(stream.sizeBytes - start)));
    stream.sizeBytes = end;
    conversation.protocol = undefined;
    this.#keptBytes += bytes.length + pieceCostBytes;
  }

  /** Adds the payload of a message between nodes, if it has one. */
  addMessage(message: ValueMap): void {
    const span = spanOf(message);
    if (span !== undefined) this.add(span, programPayloadOf(message)!);
  }

  #decode(connection: string): Conversation | undefined {
    const conversation = this.#conversations.get(connection);
    if (conversation === undefined || conversation.protocol !== undefined) return conversation;

    const streams = [conversation.client, conversation.server];
    const cursors = streams.map(({ pieces }) => new Cursor(joinBytes(pieces))) as [Cursor, Cursor];
    const hellos = cursors.map(takeTlsHello);
    const protocol = protocols.find(({ begins }) => begins(cursors[0]));
    const decoded = protocol?.decode(...cursors, this.masker);

    conversation.protocol = protocol?.name ?? 'other';
    for (const [side, stream] of streams.entries()) {
      const { bytes, position } = cursors[side]!;
      stream.pieces = [bytes];
      stream.messages = hellos[side]!.concat(decoded?.[side] ?? []);
      // Only its decoder can find the credentials of a binary protocol.
      stream.rawFrom = protocol === undefined || protocol.name === 'http' ? position : Infinity;
    }
    return conversation;
  }

  protocolOf({ connection }: Span): Conversation['protocol'] {
    return this.#decode(connection)?.protocol;
  }

  /** The messages that have a part in a span; none for bytes that were not kept. */
  messagesIn(span: Span): WireMessage[] {
    const stream = this.#decode(span.connection)?.[span.toClient ? 'server' : 'client'];
    if (stream === undefined) return [];

    const messages = selectOverlapping(stream.messages, span);
    const start = Math.max(span.start, stream.rawFrom);
    const end = Math.min(span.end, stream.sizeBytes);
    if (start >= end) return messages;

    let summary: string | undefined;
    const preview = (): string => (summary ??= previewBytes(stream.pieces[0]!, this.masker, [start, end]));
    const raw = {
      start,
      end,
      // Masking reads the bytes around the span, so it waits until the text is needed.
      get summary(): string {
        return preview();
      },
    };
    return [...messages, raw];
  }

  /** Whether a span has only handshakes and pings. */
  isRoutine(span: Span): boolean {
    const messages = this.messagesIn(span);
    return messages.length > 0 && messages.every(({ purpose }) => purpose === 'routine');
  }

  /**
   * A span on one line, such as `` `PUBREC id=1`, `PUBREC id=2` ``. `lettersMax` is the room for each message. If some
   * of its messages matter, the others are only counted.
   */
  describe(span: Span, lettersMax = quoteLettersMax, matters: (message: WireMessage) => boolean = () => false): string {
    const all = this.messagesIn(span);
    if (all.length === 0) return counted(span.end - span.start, 'byte');

    const messages = this.isRoutine(span) ? all : all.filter(({ purpose }) => purpose !== 'routine');
    const shown = messages.some(matters) ? messages.filter(matters) : messages;
    const quoted = shown.slice(0, quotedMax).map(({ summary, start, end }) => {
      const words = quote(summary, lettersMax);
      if (start < span.start) return `${end > span.end ? 'more' : 'the rest'} of ${words}`;
      return end > span.end ? `the start of ${words}` : words;
    });
    return quoted.join(', ') + (messages.length > quoted.length ? ` and ${messages.length - quoted.length} more` : '');
  }

  /** The payload of a message between nodes on one line; undefined if it has none. */
  describeMessage(message: ValueMap, lettersMax = quoteLettersMax): string | undefined {
    const span = spanOf(message);
    return span && this.describe(span, lettersMax);
  }

  /** Like `describeMessage`, but in full and with the headers of HTTP. */
  describeInFull(message: ValueMap): string | undefined {
    const span = spanOf(message);
    const texts = span && this.messagesIn(span).map(({ summary, detail }) => detail ?? summary);
    return texts && printableLines(texts.join('\n'));
  }
}
