/**
 * Signatures, encryption and key agreements that draw. OpenSSL goes first, so that its errors are the real ones; then
 * its result is replaced by one from the machine's generator.
 */
import { constants, createHash, type Hash } from 'node:crypto';
import { lentClass } from '../../runtime/binding.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { derOf, drawScalar, ecdsaSignature } from './curves.ts';
import { nativePlan, type Plan } from './jobs.ts';
import {
  drawOf,
  handleOf,
  keyArguments,
  knownCurve,
  native,
  needKeyFormats,
  refuseStoredKeys,
  viewOf,
  type KeyAgreement,
  type KeyHandle,
  type NativeCrypto,
} from './native.ts';
import { bytesOf, drawBelow, numberOf } from './numbers.ts';
import { oaepBlock, pkcs1Block, pssBlock } from './rsa.ts';

interface Signing {
  readonly key: readonly unknown[];
  readonly hash: string;
  readonly digest: () => Uint8Array;
  readonly padding: unknown;
  readonly saltBytes: unknown;
  readonly encoding: unknown;
}

const { RSA_NO_PADDING, RSA_PKCS1_PADDING, RSA_PKCS1_PSS_PADDING, RSA_PSS_SALTLEN_MAX_SIGN } = constants;

/**
 * Signs with seeded random numbers, for ECDSA and RSA-PSS. Returns undefined for a scheme that is deterministic anyway.
 */
function seededSignature(runtime: Runtime, signing: Signing): Uint8Array | undefined {
  needKeyFormats(runtime, 'signatures');
  const [source, format] = signing.key;
  const handle = typeof format === 'number' ? handleOf('Private', ...signing.key) : (source as KeyHandle);
  const type = handle.getAsymmetricKeyType();
  if (type === 'ed25519' || type === 'ed448') return undefined;
  if (type === 'ec') {
    const curve = knownCurve(runtime, handle.keyDetail({}).namedCurve);
    const numbers = ecdsaSignature(drawOf(runtime), curve, handle.exportECPrivateRaw(), signing.digest());
    if (signing.encoding !== native()['kSigEncP1363']) return derOf(numbers);
    return Buffer.concat(numbers.map((number) => bytesOf(number, curve.sizeBytes)));
  }
  if (type !== 'rsa') runtime.refuse(`signatures of the type ${type}`, 'use a key of the type ed25519, ec or rsa');
  if (signing.padding !== RSA_PKCS1_PSS_PADDING) return undefined;
  const block = pssBlock(drawOf(runtime), signing.digest(), {
    hash: signing.hash,
    modulusBits: handle.keyDetail({}).modulusLength,
    saltBytes: Number(signing.saltBytes ?? RSA_PSS_SALTLEN_MAX_SIGN),
  });
  return native().privateEncrypt(...signing.key, block, RSA_NO_PADDING);
}

/** Takes the arguments of the native `publicEncrypt`. */
function seededEncryption(runtime: Runtime, given: readonly unknown[], length: number): Uint8Array {
  needKeyFormats(runtime, 'encryption with RSA');
  const [data, padding, hash = 'sha1', label, maskHash = hash] = given.slice(keyArguments);
  const settings = { hash: String(hash), maskHash: String(maskHash), label: viewOf(label) };
  const blockOf = padding === RSA_PKCS1_PADDING ? pkcs1Block : oaepBlock;
  const block = padding === RSA_NO_PADDING ? data : blockOf(drawOf(runtime), viewOf(data), length, settings);
  return native().publicEncrypt(...given.slice(0, keyArguments), block, RSA_NO_PADDING);
}

export function schemePlans(runtime: Runtime): Record<string, Plan> {
  const bufferOf = (bytes: Uint8Array): ArrayBuffer => runtime.realm.bytesOf(bytes).buffer;
  return {
    SignJob(given, isWeb) {
      const work = nativePlan('SignJob')(given, isWeb);
      if (given[0] !== native()['kSignJobModeSign']) return work;
      const [data, algorithm, saltBytes, padding, encoding] = given.slice(1 + keyArguments);
      const key = given.slice(1, 1 + keyArguments);
      const hash = String(algorithm ?? 'sha256');
      const digest = (): Uint8Array => createHash(hash).update(viewOf(data)).digest();
      return () => {
        const real = work();
        const seeded = seededSignature(runtime, { key, hash, digest, padding, saltBytes, encoding });
        return seeded === undefined ? real : bufferOf(seeded);
      };
    },
    RSACipherJob(given, isWeb) {
      const work = nativePlan('RSACipherJob')(given, isWeb);
      const [mode, key, data, , hash, label] = given;
      if (mode !== native()['kWebCryptoCipherEncrypt']) return work;
      const call = [key, null, null, null, null, data, constants.RSA_PKCS1_OAEP_PADDING, hash, label];
      return () => bufferOf(seededEncryption(runtime, call, viewOf(work()).length));
    },
  };
}

function signClass(runtime: Runtime): NativeCrypto['Sign'] {
  return class Sign extends native().Sign {
    #name = '';
    #hash: Hash | undefined;

    override init(name: string): void {
      super.init(name);
      this.#name = name;
      this.#hash = createHash(name);
    }

    override update(part: string | Uint8Array, encoding?: string): void {
      super.update(part, encoding);
      this.#hash!.update(part as string, encoding as 'utf8');
    }

    override sign(...given: unknown[]): Uint8Array {
      refuseStoredKeys(runtime, given);
      const real = super.sign(...given);
      const [padding, saltBytes, encoding] = given.slice(keyArguments);
      const digest = (): Uint8Array => this.#hash!.digest();
      const signing = { key: given.slice(0, keyArguments), hash: this.#name, digest, padding, saltBytes, encoding };
      const seeded = seededSignature(runtime, signing);
      return seeded === undefined ? real : Buffer.alloc(seeded.length, seeded);
    }
  };
}

const agreementSecretMax = 1n << 512n;

function primeFieldClass(runtime: Runtime, Native: NativeCrypto['DiffieHellman']): NativeCrypto['DiffieHellman'] {
  return class DiffieHellman extends Native {
    #hasSecret = false;

    constructor(...given: unknown[]) {
      if (typeof given[0] === 'number') runtime.refuse('new primes for Diffie-Hellman', 'pass a prime, or use a group');
      super(...given);
    }

    override setPrivateKey(key: Uint8Array): void {
      super.setPrivateKey(key);
      this.#hasSecret = true;
    }

    override generateKeys(): unknown {
      const order = numberOf(super.getPrime()) / 2n;
      const limit = order < agreementSecretMax ? order : agreementSecretMax;
      if (!this.#hasSecret) this.setPrivateKey(bytesOf(drawBelow(drawOf(runtime), limit)));
      return super.generateKeys();
    }
  };
}

function curveClass(runtime: Runtime): new (curve: string) => KeyAgreement {
  return class ECDH extends native().ECDH {
    readonly #curve: string;

    constructor(curve: string) {
      super(curve);
      this.#curve = curve;
    }

    override generateKeys(): void {
      super.setPrivateKey(drawScalar(drawOf(runtime), knownCurve(runtime, this.#curve)));
    }
  };
}

export function schemeMembers(runtime: Runtime): object {
  const publicEncrypt = (...given: unknown[]): Uint8Array => {
    refuseStoredKeys(runtime, given);
    return seededEncryption(runtime, given, native().publicEncrypt(...given).length);
  };
  return {
    publicEncrypt: runtime.realm.lend(publicEncrypt),
    Sign: lentClass(runtime, signClass(runtime)),
    ECDH: lentClass(runtime, curveClass(runtime)),
    DiffieHellman: lentClass(runtime, primeFieldClass(runtime, native().DiffieHellman)),
    DiffieHellmanGroup: lentClass(runtime, primeFieldClass(runtime, native().DiffieHellmanGroup)),
  };
}
