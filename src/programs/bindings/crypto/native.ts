/** The real binding `crypto`, as far as this folder calls it, and what its files share. */
import { realBinding } from '../../runtime/internals.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { curveNamed, type Curve } from './curves.ts';
import type { Draw } from './numbers.ts';

export interface KeyHandle {
  init(type: number, ...key: unknown[]): void;
  getKeyType(): number;
  getAsymmetricKeyType(): string | undefined;
  keyDetail(into: object): { readonly modulusLength: number; readonly namedCurve: string };
  export(...encoding: unknown[]): unknown;
  exportJwk(into: object, isPss: boolean): object;
  rawPublicKey(): unknown;
  rawPrivateKey(): unknown;
  exportECPublicRaw(form: unknown): unknown;
  exportECPrivateRaw(): Uint8Array;
}

export interface KeyAgreement {
  generateKeys(): unknown;
  getPrime(): Uint8Array;
  setPrivateKey(key: Uint8Array): void;
}

interface Signer {
  init(hash: string): void;
  update(data: string | Uint8Array, encoding?: string): void;
  sign(...given: unknown[]): Uint8Array;
}

export type JobClass = new (mode: number, ...given: unknown[]) => { run(): [error: unknown, result: unknown] };
type RsaCall = (...given: unknown[]) => Uint8Array;

export type NativeCrypto = Readonly<Record<`k${string}` | `EVP_${string}` | `OPENSSL_${string}`, number>> &
  Readonly<Record<`${string}Job`, JobClass>> & {
    readonly KeyObjectHandle: new () => KeyHandle;
    readonly ECDH: new (curve: string) => KeyAgreement;
    readonly DiffieHellman: new (...given: unknown[]) => KeyAgreement;
    readonly DiffieHellmanGroup: new (...given: unknown[]) => KeyAgreement;
    readonly Sign: new () => Signer;
    readonly publicEncrypt: RsaCall;
    readonly privateEncrypt: RsaCall;
  };

export const native = (): NativeCrypto => realBinding<NativeCrypto>('crypto');

/** Node passes an asymmetric key as data, format, type, passphrase and curve. */
export const keyArguments = 5;

export function handleOf(type: 'Secret' | 'Public' | 'Private', ...key: unknown[]): KeyHandle {
  const handle = new (native().KeyObjectHandle)();
  const rest = type === 'Secret' ? [] : Array.from({ length: keyArguments - 1 }, (_, at) => key[at + 1] ?? null);
  handle.init(native()[`kKeyType${type}`]!, key[0], ...rest);
  return handle;
}

/** OpenSSL would read a key that is given as a URL from the real machine. */
export function refuseStoredKeys(runtime: Runtime, given: readonly unknown[]): void {
  const isStored = (one: unknown, at: number): boolean =>
    typeof one === 'object' && one !== null && 'uri' in one && given[at + 1] === native()['kKeyFormatStore'];
  if (given.some(isStored)) runtime.refuse('keys that are given as a URL', 'read the key, and pass its text');
}

/** Early releases of Node 26 may pass keys in other arguments. */
export function needKeyFormats(runtime: Runtime, what: string): void {
  if (native()['kCryptoJobWebCrypto'] !== undefined && native()['kKeyFormatRawPrivate'] !== undefined) return;
  runtime.refuse(`${what} on Node ${process.version}`, 'run Orrery with Node 26.15');
}

export const drawOf =
  ({ machine }: Runtime): Draw =>
  (count) =>
    machine.random('crypto').bytes(count);

export const knownCurve = (runtime: Runtime, name: string): Curve =>
  curveNamed(name) ?? runtime.refuse(`random keys on the curve ${name}`, 'use P-256, P-384, P-521 or secp256k1');

/** A view of a buffer or of any other view. */
export function viewOf(data: unknown): Uint8Array {
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  return new Uint8Array((data ?? 0) as ArrayBuffer);
}
