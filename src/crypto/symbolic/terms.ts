/**
 * Terms: cryptographic values as the expressions that made them (Dolev and Yao, "On the security of public key
 * protocols", 1983).
 *
 * Code sees a term as a byte string of the right length, which repeats the term's number and a mark. The number is a
 * hash of the expression, so it does not depend on the order in which a search meets terms.
 */
import { assert } from '../../kernel/assert.ts';
import { concatBytes, fromHex, toHex } from '../../kernel/encoding/bytes.ts';
import { murmur128 } from '../../kernel/hashing/murmur.ts';

/**
 * - `random`: drawn by a node. `own`: drawn by the intruder.
 * - `bytes`: a constant. `word`: a parameter, such as the name of a cipher.
 * - `hole`: a field that the intruder has yet to fill.
 */
export type Leaf = 'random' | 'own' | 'bytes' | 'word' | 'hole';

/** The functions of crypto/recipes that anyone can apply. */
export type Constructor =
  | 'concat'
  | 'hash'
  | 'mac'
  | 'deriveKey'
  | 'seal'
  | 'publicKey'
  | 'agree'
  | 'verifyingKey'
  | 'sign'
  | 'rsaSecret'
  | 'rsaPublic'
  | 'rsaWrap';

/** Equal terms of one table are the same object. */
export interface Term {
  readonly number: number;
  readonly is: Leaf | Constructor;
  /** The name of a leaf. For `bytes`, it is their hexadecimal digits. */
  readonly name: string;
  readonly parts: readonly Term[];
  readonly bytes: Uint8Array;
}

/** Code did something with a term that only real bytes allow. */
export class NotSymbolic extends Error {
  static override readonly name = 'NotSymbolic';
  override readonly name = 'NotSymbolic';
}

const numberBytes = 6;
const mark = [0xd0, 0x1e] as const;
const period = numberBytes + mark.length;
const utf8 = new TextEncoder();

function numberAt(bytes: Uint8Array, at: number): number {
  let number = 0;
  for (let index = 0; index < numberBytes; index += 1) number = number * 256 + bytes[at + index]!;
  return number;
}

function patternOf(digest: Uint8Array, length: number): Uint8Array {
  if (length < period) {
    throw new NotSymbolic(`an act draws ${length} random bytes, and a term needs ${period}: draw more`);
  }
  return new Uint8Array(length).map((_, at) =>
    at % period < numberBytes ? digest[at % period]! : mark[(at % period) - numberBytes]!,
  );
}

export const byNumber = (a: Term, b: Term): number => a.number - b.number;

/** The terms that a byte string consists of. */
export const piecesOf = (term: Term): readonly Term[] => (term.is === 'concat' ? term.parts : [term]);

export class Terms {
  readonly #byExpression = new Map<string, Term>();
  readonly #byNumber = new Map<number, Term>();

  leaf(is: 'random' | 'own' | 'hole', name: string, length: number): Term {
    return this.#term(is, name, [], length);
  }

  word(word: string | number): Term {
    return this.#term('word', String(word), [], period);
  }

  apply(is: Exclude<Constructor, 'concat'>, length: number, ...parts: readonly Term[]): Term {
    return this.#term(is, '', parts, length);
  }

  concat(parts: readonly Term[]): Term {
    return this.read(concatBytes(...parts.map(({ bytes }) => bytes)));
  }

  /**
   * The term of a byte string: whole terms, and constants between them. Throws `NotSymbolic` at a term that is cut or
   * changed.
   */
  read(bytes: Uint8Array): Term {
    const pieces: Term[] = [];
    let from = 0;
    const constant = (end: number): Term => this.#term('bytes', toHex(bytes.subarray(from, end)), [], end - from);
    for (let at = 0; at + period <= bytes.length; at += 1) {
      const term = this.#termAt(bytes, at);
      if (term === undefined) continue;
      if (at > from) pieces.push(constant(at));
      pieces.push(term);
      from = at + term.bytes.length;
      at = from - 1;
    }
    if (from < bytes.length || pieces.length === 0) pieces.push(constant(bytes.length));
    return pieces.length === 1 ? pieces[0]! : this.#term('concat', '', pieces, bytes.length);
  }

  /** The term that a text shows whole, in hexadecimal. */
  readHex(text: string): Term | undefined {
    if (!/^(?:[0-9a-f]{2}){8,}$/u.test(text)) return undefined;
    const term = this.#byNumber.get(Number.parseInt(text.slice(0, 2 * numberBytes), 16));
    return term !== undefined && toHex(term.bytes) === text ? term : undefined;
  }

  #termAt(bytes: Uint8Array, at: number): Term | undefined {
    if (bytes[at + numberBytes] !== mark[0] || bytes[at + numberBytes + 1] !== mark[1]) return undefined;
    const term = this.#byNumber.get(numberAt(bytes, at));
    if (term === undefined || term.bytes.every((byte, index) => bytes[at + index] === byte)) return term;
    throw new NotSymbolic(
      `code cuts into or changes an output of \`${term.is}\`, which the checker cannot follow: use outputs whole`,
    );
  }

  #term(is: Term['is'], name: string, parts: readonly Term[], length: number): Term {
    const expression = `${is} ${length} ${name}${parts.map(({ number }) => number).join(' ')}`;
    const known = this.#byExpression.get(expression);
    if (known !== undefined) return known;
    const digest = murmur128(utf8.encode(expression));
    const number = numberAt(digest, 0);
    assert(!this.#byNumber.has(number), 'two terms have the same number');
    const plain =
      is === 'bytes' ? fromHex(name) : is === 'concat' ? concatBytes(...parts.map(({ bytes }) => bytes)) : undefined;
    const term: Term = { number, is, name, parts, bytes: plain ?? patternOf(digest, length) };
    this.#byExpression.set(expression, term);
    this.#byNumber.set(number, term);
    return term;
  }
}
