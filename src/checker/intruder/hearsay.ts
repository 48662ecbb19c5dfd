/**
 * The intruder's knowledge in one state: the frames that it has overheard, the terms that it can derive from them, and
 * the values that it can put into a *slot*, which is a field of a forged message. A *hole* is a placeholder for a
 * ciphertext, MAC or signature, which is filled once a vault's act tests it.
 */
import type { Atom } from '../../authoring/protocols/security.ts';
import { keyBytes, tagBytes } from '../../crypto/primitives.ts';
import { recipeOf } from '../../crypto/recipes.ts';
import { Knowledge, type Given } from '../../crypto/symbolic/knowledge.ts';
import { isSealedWith, type Demand } from '../../crypto/symbolic/primitives.ts';
import { piecesOf, type Term, type Terms } from '../../crypto/symbolic/terms.ts';
import { encode, type Value } from '../../kernel/codec.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { compareText } from '../../kernel/ids.ts';
import type { CheckedFrame } from '../actors/network.ts';
import { CheckRefused } from '../actors/refused.ts';
import { product, type Slot } from './shapes.ts';
import type { Intruder } from './system.ts';

/** A value for a slot. Equal values have equal keys. */
export interface Filling {
  readonly key: string | number;
  readonly value: Value;
  /** The symbolic term, if the value is a byte string. */
  readonly term?: Term;
}

/** A field of a heard frame, at any depth. Its recipe is `@FRAME.path`, until a scenario names the frame. */
export interface HeardField extends Filling {
  readonly name: string;
  readonly recipe: string;
}

export interface HeardFrame extends CheckedFrame {
  readonly number: number;
  /** A key that is equal for equal messages. */
  readonly key: string;
  readonly fields: readonly HeardField[];
  readonly given: readonly Given[];
}

export const keyOf = (value: Value): string => toHex(encode(value));
/** A symbolic term as a value for a field of bytes. */
export const fillingOf = (term: Term): Filling => ({ key: term.number, value: term.bytes, term });

const fillingOfValue = (terms: Terms, value: Value): Filling =>
  value instanceof Uint8Array ? fillingOf(terms.read(value)) : { key: keyOf(value), value };

/**
 * Splits an overheard frame into its fields and the terms that the intruder learns, each with a recipe to extract it.
 */
export function heardFrame(terms: Terms, number: number, { from, incarnation, to, message }: CheckedFrame): HeardFrame {
  const fieldsIn = (owner: Value, path: string): HeardField[] => {
    if (typeof owner !== 'object' || owner === null || owner instanceof Uint8Array) return [];
    return Object.entries(owner).flatMap(([name, value]: [string, Value]) => [
      { ...fillingOfValue(terms, value), name, recipe: `${path}.${name}` },
      ...fieldsIn(value, `${path}.${name}`),
    ]);
  };
  const fields = fieldsIn(message, `@${number}`);
  const given = fields.flatMap(({ term, value, recipe }): Given[] => {
    const hexTerm = typeof value === 'string' ? terms.readHex(value) : undefined;
    return term !== undefined
      ? [[term, recipe]]
      : hexTerm === undefined
        ? []
        : [[hexTerm, recipeOf('fromHex', recipe)]];
  });
  return { from, incarnation, to, message, number, key: keyOf(message), fields, given };
}

/** The values that are tried in a plain field for which the model lists no values, as far as its schema allows them. */
const defaultInventedValues: readonly Value[] = ['intruder', 0, []];

const holeKinds: Readonly<Record<string, Term['is']>> = { mac: 'mac', signature: 'sign', sealed: 'seal' };
const testedKinds: ReadonlySet<Term['is']> = new Set([...Object.values(holeKinds), 'hash']);

export class Hearsay {
  /**
   * The overheard frames, in an order that does not depend on the search, so that a path means the same in every
   * process.
   */
  readonly frames: readonly HeardFrame[];
  readonly knowledge: Knowledge;
  readonly #terms: Terms;
  readonly #intruder: Required<Intruder>;
  readonly #keys: readonly Given[];
  readonly #fillings = new Map<Slot, readonly Filling[]>();

  /** `keys` are the static keys that the intruder has: all public keys, and the secret keys that have leaked. */
  constructor(terms: Terms, intruder: Required<Intruder>, frames: readonly HeardFrame[], keys: readonly Given[]) {
    this.#terms = terms;
    this.#intruder = intruder;
    this.#keys = keys;
    this.frames = frames.toSorted((a, b) => a.from - b.from || a.to - b.to || compareText(a.key, b.key));
    this.knowledge = new Knowledge(terms, [...keys, ...this.frames.flatMap(({ given }) => given)]);
    this.#refuseReusedNonce();
  }

  /**
   * Refuses the check if two ciphertexts share a key and a nonce. Real ciphers then reveal plaintexts and allow
   * forgeries, which terms cannot express.
   */
  #refuseReusedNonce(): void {
    const secure = this.#knownTermsOfKind('seal').filter(({ parts }) => !this.knowledge.has(parts[1]!));
    const reused = secure.find((term) =>
      secure.some((other) => other !== term && isSealedWith(other, term.parts.slice(0, 3))),
    );
    if (reused === undefined) return;
    const frame = this.frames.find(({ given }) => given.some(([term]) => piecesOf(term).includes(reused)));
    const where = frame === undefined ? '' : `, one of them in a ${frame.message.kind}`;
    throw new CheckRefused(
      `two ciphertexts have the same key and nonce${where}. That breaks the cipher: use each nonce once`,
    );
  }

  /** The values that the intruder may put into a slot. Ciphertexts, MACs and signatures are holes at first. */
  fillings(slot: Slot): readonly Filling[] {
    let fillings = this.#fillings.get(slot);
    if (fillings === undefined) {
      const all =
        slot.meaning === undefined ? this.#plainFillings(slot) : this.#cryptographicTerms(slot).map(fillingOf);
      fillings = [...new Map(all.map((filling) => [filling.key, filling])).values()];
      this.#fillings.set(slot, fillings);
    }
    return fillings;
  }

  /** All terms that the intruder can make and that pass an act's test. */
  meeting(demand: Demand, { meaning }: Slot): readonly Term[] {
    const { knowledge } = this;
    if ('exactly' in demand) return knowledge.has(demand.exactly) ? [demand.exactly] : [];
    const { sealedWith } = demand;
    const heard = knowledge.held.filter((term) => isSealedWith(term, sealedWith));
    if (!sealedWith.every((part) => knowledge.has(part))) return heard;
    const plaintexts =
      meaning?.is === 'sealed'
        ? meaning.contents
            .flatMap((atoms) => product(atoms.map((atom) => this.#atoms(atom))))
            .map((atoms) => this.#terms.concat(atoms))
        : this.#knownTermsOfKind('seal')
            .map(({ parts }) => parts[4]!)
            .filter((plaintext) => knowledge.has(plaintext));
    return [
      ...heard,
      ...plaintexts.map((plain) => this.#terms.apply('seal', plain.bytes.length + tagBytes, ...sealedWith, plain)),
    ];
  }

  /**
   * The terms to try in a hole that no act tests: the terms that the intruder has heard in that slot or of that kind,
   * and the digests among `computed` that it can make.
   */
  guesses(slot: Slot, computed: readonly Term[]): readonly Term[] {
    const { meaning } = slot;
    const heard = this.#heardTerms(slot).map((term) => (meaning === undefined ? piecesOf(term).at(-1)! : term));
    const kinds = meaning === undefined ? heard.map(({ is }) => is) : [holeKinds[meaning.is]!];
    const digests =
      kinds.includes('mac') || kinds.includes('hash') ? computed.filter((digest) => this.knowledge.has(digest)) : [];
    return [...this.knowledge.held.filter(({ is }) => kinds.includes(is)), ...heard, ...digests];
  }

  #heardFields({ path }: Slot): readonly HeardField[] {
    return this.frames.flatMap(({ fields }) => fields.filter(({ name }) => name === path.at(-1)));
  }

  #heardTerms(slot: Slot): readonly Term[] {
    return this.#heardFields(slot).flatMap(({ term, value }) =>
      term !== undefined && slot.accepts(value) ? [term] : [],
    );
  }

  #knownTermsOfKind(is: Term['is']): readonly Term[] {
    return this.knowledge.held.filter((term) => term.is === is);
  }

  #hole({ path }: Slot, length: number): Term {
    return this.#terms.leaf('hole', path.join('.'), length);
  }

  #cryptographicTerms(slot: Slot): readonly Term[] {
    const meaning = slot.meaning!;
    if (meaning.is === 'sealed') {
      return meaning.contents.map((atoms) => this.#hole(slot, keyBytes * atoms.length + tagBytes));
    }
    if (meaning.is === 'mac' || meaning.is === 'signature') {
      return [this.#hole(slot, meaning.is === 'mac' ? keyBytes : 2 * keyBytes)];
    }
    return [...this.#atoms(meaning.is), ...this.#heardTerms(slot)];
  }

  #atoms(atom: Atom): readonly Term[] {
    const name = atom === 'nonce' ? 'nonce' : 'key';
    const ownValues = Array.from({ length: this.#intruder.ownValues }, (_, index) =>
      this.#terms.leaf('own', `${name}${index + 1}`, keyBytes),
    );
    if (atom !== 'nonce') {
      return [...ownValues.map((secret) => this.#terms.apply(atom, keyBytes, secret)), ...this.#knownTermsOfKind(atom)];
    }
    const knownTerms = (['random', 'hash', 'deriveKey'] as const).flatMap((is) => this.#knownTermsOfKind(is));
    return [
      ...ownValues,
      ...knownTerms.filter((term) => term.bytes.length === keyBytes && !this.#keys.some(([key]) => key === term)),
    ];
  }

  #plainFillings(slot: Slot): readonly Filling[] {
    const name = slot.path.at(-1)!;
    const heard = this.#heardFields(slot).map((field) => this.#withHole(slot, field));
    const invented = [...slot.listed, ...(this.#intruder.values[name] ?? defaultInventedValues)].map((value) =>
      fillingOfValue(this.#terms, value),
    );
    return [...heard, ...invented, ...this.#inferTerms(slot).map(fillingOf)].filter(({ value }) => slot.accepts(value));
  }

  /**
   * Guesses values for bytes whose schema does not say what they mean. They resemble the values that the intruder has
   * heard in that slot. If it has heard none, they are keys and nonces.
   */
  #inferTerms(slot: Slot): readonly Term[] {
    if (slot.isOfSession === true) return [];
    const heard = this.#heardTerms(slot);
    if (heard.length === 0) {
      return (['publicKey', 'verifyingKey', 'nonce'] as const).flatMap((atom) => this.#atoms(atom));
    }
    const listSimilarTerms = (term: Term): readonly Term[] => {
      const {
        is,
        bytes: { length },
      } = term;
      if (is === 'publicKey' || is === 'verifyingKey') return this.#atoms(is);
      if (is !== 'random') return [term];
      return length === keyBytes ? this.#atoms('nonce') : [term, this.#terms.leaf('own', 'nonce1', length)];
    };
    return heard
      .flatMap((term) => product(piecesOf(term).map(listSimilarTerms)))
      .map((pieces) => this.#withHole(slot, fillingOf(this.#terms.concat(pieces))).term!);
  }

  /**
   * If bytes end in a ciphertext, digest or signature, as the body of a sealed frame does, replaces that end by a hole.
   */
  #withHole(slot: Slot, field: Filling): Filling {
    const pieces = field.term === undefined ? [] : piecesOf(field.term);
    const last = pieces.at(-1);
    if (last === undefined || !testedKinds.has(last.is)) return field;
    return fillingOf(this.#terms.concat([...pieces.slice(0, -1), this.#hole(slot, last.bytes.length)]));
  }
}
