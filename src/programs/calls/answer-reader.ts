/** Reads one answer of HTTP/1.1 from bytes that come in any pieces (RFC 9112). */
import { programLimits } from '../limits.ts';

export interface Answer {
  readonly status: number;
  /** By their names in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  /** The value of each `Set-Cookie`, if there is one. */
  readonly setCookies?: readonly string[];
  readonly body: Buffer;
  /** Whether the connection can take another request. */
  readonly keepsAlive: boolean;
}

/** A whole answer, what is wrong with it, or undefined while more must come. */
export type Reading = Answer | string | undefined;

type Awaited = 'head' | 'body' | 'size' | 'chunk' | 'chunk end' | 'trailer' | 'close' | 'nothing';

const malformed = 'the answer is no HTTP';

export class AnswerReader {
  readonly #method: string;
  readonly #parts: Buffer[] = [];
  #awaited: Awaited = 'head';
  #unread: Buffer = Buffer.alloc(0);
  #takenBytes = 0;
  /** How many bytes of the body, or of the current chunk, have yet to arrive. */
  #missingBytes = 0;
  #head: Omit<Answer, 'body'> | undefined;

  constructor(method: string) {
    this.#method = method;
  }

  take(bytes: Uint8Array): Reading {
    this.#takenBytes += bytes.length;
    if (this.#takenBytes > programLimits.answerBytesMax) return 'the answer is too large';
    this.#unread = Buffer.concat([this.#unread, bytes]);
    while (this.#awaited !== 'nothing') {
      const progress = this.#advance();
      if (progress !== true) return progress;
    }
    return this.#answer(this.#unread.length === 0);
  }

  /** The other end has closed the connection. */
  end(): Answer | string {
    return this.#awaited === 'close' ? this.#answer(false) : 'the connection was closed';
  }

  #answer(isReusable: boolean): Answer {
    const head = this.#head!;
    return { ...head, body: Buffer.concat(this.#parts), keepsAlive: head.keepsAlive && isReusable };
  }

  #advance(): true | string | undefined {
    const awaited = this.#awaited;
    if (awaited === 'body' || awaited === 'chunk' || awaited === 'close') return this.#readBytes();
    const ending = awaited === 'head' ? '\r\n\r\n' : '\r\n';
    const length = this.#unread.indexOf(ending);
    if (length < 0) return undefined;
    const text = this.#unread.toString('latin1', 0, length);
    this.#unread = this.#unread.subarray(length + ending.length);
    if (awaited === 'head') return this.#readHead(text);
    if (awaited === 'size') {
      if (!/^[\da-f]+(?:\s*;|$)/iu.test(text)) return malformed;
      this.#missingBytes = Number.parseInt(text, 16);
      this.#awaited = this.#missingBytes === 0 ? 'trailer' : 'chunk';
    } else if (text === '') this.#awaited = awaited === 'trailer' ? 'nothing' : 'size';
    else if (awaited === 'chunk end') return malformed;
    return true;
  }

  #readBytes(): true | undefined {
    const part = this.#unread.subarray(0, this.#missingBytes);
    this.#parts.push(part);
    this.#unread = this.#unread.subarray(part.length);
    this.#missingBytes -= part.length;
    if (this.#missingBytes > 0) return undefined;
    this.#awaited = this.#awaited === 'chunk' ? 'chunk end' : 'nothing';
    return true;
  }

  #readHead(text: string): true | string {
    const [first = '', ...lines] = text.split('\r\n');
    const [, minor, code] = /^HTTP\/1\.([01]) (\d{3})(?: |$)/u.exec(first) ?? [];
    if (code === undefined) return malformed;
    const status = Number(code);
    if (status < 200) return true;
    const headers = new Map<string, string>();
    for (const line of lines) {
      const colon = line.indexOf(':');
      headers.set(line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim());
    }
    const setCookies = lines.flatMap((line) => /^set-cookie:(.*)/iu.exec(line)?.[1] ?? []);
    const keepsAlive = minor === '1' && !/close/iu.test(headers.get('connection') ?? '');
    this.#head = { status, headers, keepsAlive, ...(setCookies.length > 0 && { setCookies }) };
    const length = headers.get('content-length');
    if (length !== undefined && !/^\d+$/u.test(length)) return malformed;
    this.#missingBytes = Number(length ?? Infinity);
    if (this.#method === 'HEAD' || status === 204 || status === 304) this.#awaited = 'nothing';
    else if (/chunked$/iu.test(headers.get('transfer-encoding') ?? '')) this.#awaited = 'size';
    else this.#awaited = length === undefined ? 'close' : 'body';
    return true;
  }
}
