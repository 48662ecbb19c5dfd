/** Perfect cryptography: every output is a term, and the only equation is that of Diffie and Hellman. */
import { keyBytes, tagBytes, type CipherName, type HashName, type Primitives } from '../primitives.ts';
import { scenarioKeyLabel } from '../scenario-keys.ts';
import { NotSymbolic, Terms, type Term } from './terms.ts';

/**
 * What an act would accept in place of a hole: one term, or any plaintext sealed with these cipher, key, nonce and
 * bound data.
 */
export type Demand = { readonly exactly: Term } | { readonly sealedWith: readonly Term[] };

export interface HoleWatcher {
  /** An act opens or verifies a hole. That fails. */
  demanded(hole: Term, demand: Demand): void;
  /** An act computes a MAC or a hash, which it may compare by itself. */
  computed(digest: Term): void;
}

const signatureBytes = 64;
const rsaBytes = 256;
const utf8 = new TextDecoder();

export class SymbolicPrimitives implements Primitives {
  readonly terms: Terms = new Terms();
  watcher: HoleWatcher | undefined;

  hash(hash: HashName, bytes: Uint8Array): Uint8Array {
    const input = this.terms.read(bytes);
    const text = input.is === 'bytes' ? utf8.decode(bytes) : '';
    if (text.startsWith(scenarioKeyLabel)) {
      return shown(this.terms.leaf('random', text.slice(scenarioKeyLabel.length), keyBytes));
    }
    const digest = this.terms.apply('hash', keyBytes, this.terms.word(hash), input);
    this.watcher?.computed(digest);
    return shown(digest);
  }

  mac(hash: HashName, key: Uint8Array, bytes: Uint8Array): Uint8Array {
    const mac = this.terms.apply('mac', keyBytes, ...this.#read(hash, key, bytes));
    this.watcher?.computed(mac);
    return shown(mac);
  }

  verifyMac(hash: HashName, key: Uint8Array, bytes: Uint8Array, mac: Uint8Array): boolean {
    return this.#is(mac, this.terms.apply('mac', keyBytes, ...this.#read(hash, key, bytes)));
  }

  deriveKeys(hash: HashName, salt: Uint8Array, material: Uint8Array, info: Uint8Array, count: number): Uint8Array[] {
    const inputs = this.#read(hash, salt, material, info);
    return Array.from({ length: count }, (_, index) =>
      shown(this.terms.apply('deriveKey', keyBytes, ...inputs, this.terms.word(index))),
    );
  }

  seal(cipher: CipherName, key: Uint8Array, nonce: Uint8Array, bound: Uint8Array, plaintext: Uint8Array): Uint8Array {
    return shown(
      this.terms.apply('seal', plaintext.length + tagBytes, ...this.#read(cipher, key, nonce, bound, plaintext)),
    );
  }

  open(
    cipher: CipherName,
    key: Uint8Array,
    nonce: Uint8Array,
    bound: Uint8Array,
    sealed: Uint8Array,
  ): Uint8Array | undefined {
    const sealedWith = this.#read(cipher, key, nonce, bound);
    const term = this.terms.read(sealed);
    if (term.is === 'hole') this.watcher?.demanded(term, { sealedWith });
    return isSealedWith(term, sealedWith) ? shown(term.parts[4]!) : undefined;
  }

  keystream(): never {
    throw new NotSymbolic('a key stream serves only to compute with its bytes');
  }

  counterStream(): never {
    return this.keystream();
  }

  publicKey(secret: Uint8Array): Uint8Array {
    return shown(this.terms.apply('publicKey', keyBytes, this.terms.read(secret)));
  }

  /** A constant stands for a point of low order. */
  agree(secret: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined {
    const own = this.terms.read(secret);
    const other = this.terms.read(publicKey);
    if (publicKey.length !== keyBytes || other.is === 'bytes') return undefined;
    // Both ends must get one term, so the secret with the smaller number goes first.
    const isSwapped = other.is === 'publicKey' && other.parts[0]!.number < own.number;
    const parts = isSwapped ? [other.parts[0]!, this.terms.apply('publicKey', keyBytes, own)] : [own, other];
    return shown(this.terms.apply('agree', keyBytes, ...parts));
  }

  verifyingKey(secret: Uint8Array): Uint8Array {
    return shown(this.terms.apply('verifyingKey', keyBytes, this.terms.read(secret)));
  }

  sign(secret: Uint8Array, bytes: Uint8Array): Uint8Array {
    return shown(this.terms.apply('sign', signatureBytes, ...this.#read(secret, bytes)));
  }

  verify(verifyingKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
    const { is, parts } = this.terms.read(verifyingKey);
    return (
      is === 'verifyingKey' &&
      this.#is(signature, this.terms.apply('sign', signatureBytes, parts[0]!, this.terms.read(bytes)))
    );
  }

  rsaKeys(entropy: Uint8Array): { readonly secret: Uint8Array; readonly publicKey: Uint8Array } {
    const half = (is: 'rsaSecret' | 'rsaPublic'): Uint8Array =>
      shown(this.terms.apply(is, rsaBytes, this.terms.read(entropy)));
    return { secret: half('rsaSecret'), publicKey: half('rsaPublic') };
  }

  rsaWrap(publicKey: Uint8Array, key: Uint8Array, entropy: Uint8Array): Uint8Array | undefined {
    const parts = this.#read(publicKey, key, entropy);
    return parts[0]!.is === 'rsaPublic' ? shown(this.terms.apply('rsaWrap', rsaBytes, ...parts)) : undefined;
  }

  rsaUnwrap(secret: Uint8Array, wrapped: Uint8Array): Uint8Array | undefined {
    const term = this.terms.read(wrapped);
    return term.is === 'rsaWrap' && rsaSecretOf(this.terms, term) === this.terms.read(secret)
      ? shown(term.parts[1]!)
      : undefined;
  }

  #is(given: Uint8Array, exactly: Term): boolean {
    const term = this.terms.read(given);
    if (term.is === 'hole') this.watcher?.demanded(term, { exactly });
    return term === exactly;
  }

  #read(...inputs: readonly (string | Uint8Array)[]): Term[] {
    return inputs.map((input) => (typeof input === 'string' ? this.terms.word(input) : this.terms.read(input)));
  }
}

/** A copy, because an act may wipe a key after use. */
const shown = ({ bytes }: Term): Uint8Array => bytes.slice();

export const isSealedWith = ({ is, parts }: Term, sealedWith: readonly Term[]): boolean =>
  is === 'seal' && sealedWith.every((part, index) => parts[index] === part);

/** The key that unwraps an `rsaWrap`. */
export const rsaSecretOf = (terms: Terms, wrapped: Term): Term =>
  terms.apply('rsaSecret', rsaBytes, wrapped.parts[0]!.parts[0]!);
