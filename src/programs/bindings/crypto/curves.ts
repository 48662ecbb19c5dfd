/** The random parts of elliptic curves: private keys, and the nonce of ECDSA (SEC 1, §4.1.3). OpenSSL multiplies. */
import { createECDH } from 'node:crypto';
import { bitsOf, bytesOf, drawBelow, inverse, numberOf, type Draw } from './numbers.ts';

/** The orders of the groups (SEC 2), by OpenSSL's names. */
const orders: Readonly<Record<string, bigint>> = {
  prime256v1: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n,
  secp256k1: 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n,
  secp384r1: 0xffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf581a0db248b0a77aecec196accc52973n,
  secp521r1: (1n << 521n) - 0x5ae79787c40d069948033feb708f65a2fc44a36477663b851449048e16ec79bf7n,
};
const namesOfNist: Readonly<Record<string, string>> = {
  'P-256': 'prime256v1',
  'P-384': 'secp384r1',
  'P-521': 'secp521r1',
};

export interface Curve {
  readonly name: string;
  readonly order: bigint;
  readonly sizeBytes: number;
}

export function curveNamed(given: string): Curve | undefined {
  const name = namesOfNist[given] ?? given;
  const order = orders[name];
  return typeof order === 'bigint' ? { name, order, sizeBytes: Math.ceil(bitsOf(order) / 8) } : undefined;
}

export const drawScalar = (draw: Draw, { order, sizeBytes }: Curve): Buffer =>
  bytesOf(drawBelow(draw, order), sizeBytes);

/** The numbers r and s. */
export function ecdsaSignature(draw: Draw, curve: Curve, secret: Uint8Array, digest: Uint8Array): bigint[] {
  const { name, order, sizeBytes } = curve;
  const nonce = drawScalar(draw, curve);
  const point = createECDH(name);
  point.setPrivateKey(nonce);
  const r = numberOf(point.getPublicKey().subarray(1, 1 + sizeBytes)) % order;
  const message = numberOf(digest) >> BigInt(Math.max(0, 8 * digest.length - bitsOf(order)));
  return [r, (inverse(numberOf(nonce), order) * (message + r * numberOf(secret))) % order];
}

const tagged = (tag: number, body: Uint8Array): Buffer =>
  Buffer.from([tag, ...(body.length < 0x80 ? [] : [0x81]), body.length, ...body]);

/** A sequence of integers in DER, of less than 256 bytes. */
export function derOf(numbers: readonly bigint[]): Buffer {
  const integers = numbers.map((number) => tagged(0x02, bytesOf(number, Math.floor(bitsOf(number) / 8) + 1)));
  return tagged(0x30, Buffer.concat(integers));
}
