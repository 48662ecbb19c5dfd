/** The cipher functions of Noise (revision 34, §4.2, §12.3 and §12.4). All throw `ActRefused`. */
import { ActRefused } from './acts.ts';
import { keyBytes, tagBytes, type Primitives } from './primitives.ts';

export type NoiseCipher = 'ChaChaPoly' | 'AESGCM';
export type CipherKey = { readonly cipher: NoiseCipher; readonly key: Uint8Array };

export const noiseMessageBytesMax = 65_535;
/**
 * The first nonce that is refused. Noise allows 2⁶⁴ − 1 of them, but beyond this one a number would no longer count.
 */
export const nonceEnd: number = Number.MAX_SAFE_INTEGER;
export const noBytes: Uint8Array = new Uint8Array(0);

/** Writes 64 bits into zeros. The lowest byte goes to `at`, and the others follow in `direction`. */
export function writeCounter(bytes: Uint8Array, at: number, direction: 1 | -1, counter: number): Uint8Array {
  for (let rest = counter, index = at; rest > 0; rest = Math.floor(rest / 256), index += direction) {
    bytes[index] = rest % 256;
  }
  return bytes;
}

function nonceOf(cipher: NoiseCipher, counter: number): Uint8Array {
  if (counter >= nonceEnd) throw new ActRefused('nonceExhausted');
  const nonce = new Uint8Array(12);
  return cipher === 'ChaChaPoly' ? writeCounter(nonce, 4, 1, counter) : writeCounter(nonce, 11, -1, counter);
}

/** Encrypts one Noise message with the nonce `n`, and authenticates `bound` as its associated data. */
export function encrypt(
  primitives: Primitives,
  { cipher, key }: CipherKey,
  n: number,
  bound: Uint8Array,
  bytes: Uint8Array,
): Uint8Array {
  if (bytes.length + tagBytes > noiseMessageBytesMax) throw new ActRefused('tooLarge');
  return primitives.seal(cipher, key, nonceOf(cipher, n), bound, bytes);
}

/** Decrypts one Noise message with the nonce `n` and the associated data `bound`. Throws if it is not authentic. */
export function decrypt(
  primitives: Primitives,
  { cipher, key }: CipherKey,
  n: number,
  bound: Uint8Array,
  bytes: Uint8Array,
): Uint8Array {
  const plaintext = primitives.open(cipher, key, nonceOf(cipher, n), bound, bytes);
  if (plaintext === undefined) throw new ActRefused('notAuthentic');
  return plaintext;
}

/**
 * REKEY. It cuts into a ciphertext, which the checker's terms do not allow; no search sends enough messages to get
 * here.
 */
export function rekey(primitives: Primitives, { cipher, key }: CipherKey): CipherKey {
  const reservedNonce = new Uint8Array(12).fill(255, 4);
  return {
    cipher,
    key: primitives.seal(cipher, key, reservedNonce, noBytes, new Uint8Array(keyBytes)).slice(0, keyBytes),
  };
}
