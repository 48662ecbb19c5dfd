/** The random parts of RSA (RFC 8017): keys and paddings. OpenSSL does the rest. */
import { createHash } from 'node:crypto';
import { bytesOf, drawPrime, inverse, type Draw } from './numbers.ts';

const digestOf = (hash: string, ...parts: Uint8Array[]): Buffer =>
  createHash(hash).update(Buffer.concat(parts)).digest();

/** XORs `bytes` with the mask that MGF1 (§B.2.1) derives from `seed`. */
function applyMask(bytes: Uint8Array, seed: Uint8Array, hash: string): Uint8Array {
  const blocks: Buffer[] = [];
  while (blocks.length * (blocks[0]?.length ?? 0) < bytes.length) {
    blocks.push(digestOf(hash, seed, bytesOf(BigInt(blocks.length), 4)));
  }
  const mask = Buffer.concat(blocks);
  return bytes.map((byte, index) => byte ^ mask[index]!);
}

const commonDivisor = (a: bigint, b: bigint): bigint => (b === 0n ? a : commonDivisor(b, a % b));

/** A private key, as a JSON Web Key. */
export function drawRsaKey(draw: Draw, modulusBits: number, e: bigint): object {
  const factor = (bits: number): bigint => {
    const prime = drawPrime(draw, { bits })!;
    return commonDivisor(prime - 1n, e) === 1n ? prime : factor(bits);
  };
  const p = factor(Math.ceil(modulusBits / 2));
  const q = factor(Math.floor(modulusBits / 2));
  const d = inverse(e, ((p - 1n) * (q - 1n)) / commonDivisor(p - 1n, q - 1n));
  const numbers = Object.entries({ n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) });
  const texts = numbers.map(([name, number]) => [name, bytesOf(number).toString('base64url')] as const);
  return { kty: 'RSA', ...Object.fromEntries(texts) };
}

export interface PssSettings {
  readonly hash: string;
  readonly modulusBits: number;
  /** As in OpenSSL, -1 is the length of the digest, and less is as much as fits. */
  readonly saltBytes: number;
}

/** EMSA-PSS (§9.1.1), as long as the modulus. */
export function pssBlock(draw: Draw, digest: Uint8Array, { hash, modulusBits, saltBytes }: PssSettings): Uint8Array {
  const length = Math.ceil((modulusBits - 1) / 8);
  const room = length - digest.length - 2;
  const salt = draw(saltBytes === -1 ? digest.length : saltBytes < 0 ? room : saltBytes);
  const seal = digestOf(hash, new Uint8Array(8), digest, salt);
  const data = applyMask(Buffer.concat([new Uint8Array(room - salt.length), Uint8Array.of(1), salt]), seal, hash);
  data[0]! &= 0xff >> (8 * length - modulusBits + 1);
  return Buffer.concat([new Uint8Array(Math.ceil(modulusBits / 8) - length), data, seal, Uint8Array.of(0xbc)]);
}

export interface OaepSettings {
  readonly hash: string;
  readonly maskHash: string;
  readonly label: Uint8Array;
}

/** EME-OAEP (§7.1.1). */
export function oaepBlock(draw: Draw, message: Uint8Array, length: number, settings: OaepSettings): Uint8Array {
  const label = digestOf(settings.hash, settings.label);
  const zeros = new Uint8Array(length - message.length - 2 * label.length - 2);
  const seed = draw(label.length);
  const data = applyMask(Buffer.concat([label, zeros, Uint8Array.of(1), message]), seed, settings.maskHash);
  return Buffer.concat([Uint8Array.of(0), applyMask(seed, data, settings.maskHash), data]);
}

/** EME-PKCS1-v1_5 (§7.2.1). */
export function pkcs1Block(draw: Draw, message: Uint8Array, length: number): Uint8Array {
  const filling = draw(length - message.length - 3).map((byte) => (byte % 255) + 1);
  return Buffer.concat([Uint8Array.of(0, 2), filling, Uint8Array.of(0), message]);
}
