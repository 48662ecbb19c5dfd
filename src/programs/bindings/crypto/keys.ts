/** Keys. The real binding has one class of each kind for the whole process, so those of a program are kept here. */
import { lentClass } from '../../runtime/binding.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import { drawScalar } from './curves.ts';
import { nativePlan, type Plan } from './jobs.ts';
import { drawOf, handleOf, knownCurve, native, needKeyFormats, refuseStoredKeys, type KeyHandle } from './native.ts';
import { drawRsaKey } from './rsa.ts';

type WebKeyClass = new (handle: KeyHandle, algorithm: unknown, usages: unknown, extractable: unknown) => object;

const secretBytesByType: Readonly<Record<string, number>> = { ed25519: 32, x25519: 32, ed448: 57, x448: 56 };
const rsaBitsMin = 512;

function handleClass(runtime: Runtime): new () => KeyHandle {
  return class KeyObjectHandle extends native().KeyObjectHandle {
    override init(type: number, ...key: unknown[]): void {
      refuseStoredKeys(runtime, key);
      super.init(type, ...key);
    }

    override export(...encoding: unknown[]): unknown {
      const cipher = encoding[2];
      if (typeof cipher === 'string') runtime.refuse('the export of encrypted keys', 'leave out `cipher`');
      return super.export(...encoding);
    }
  };
}

export class Keys {
  readonly #runtime: Runtime;
  readonly #Handle: new () => KeyHandle;
  readonly #keyObjects = new WeakMap<object, unknown[]>();
  readonly #webKeys = new WeakMap<object, unknown[]>();
  #WebKey: WebKeyClass | undefined;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#Handle = lentClass(runtime, handleClass(runtime));
  }

  /** Makes a native handle one of the program's. */
  adopt(handle: KeyHandle): KeyHandle {
    return Object.setPrototypeOf(handle, this.#Handle.prototype as object) as KeyHandle;
  }

  members(): object {
    const { realm } = this.#runtime;
    const baseClass = (kept: WeakMap<object, unknown[]>, slotsOf: (...given: never[]) => unknown[]): unknown =>
      realm.own(function (this: object, ...given: never[]): void {
        kept.set(this, realm.adopt(slotsOf(...given)));
      });
    const KeyObject = baseClass(this.#keyObjects, (handle: KeyHandle) => [handle.getKeyType(), handle]);
    const WebKey = baseClass(
      this.#webKeys,
      (handle: KeyHandle | undefined, algorithm, usages, extractable, ...more) => [
        handle?.getKeyType(),
        extractable,
        algorithm,
        usages,
        handle,
        ...more,
      ],
    );
    return {
      KeyObjectHandle: this.#Handle,
      createNativeKeyObjectClass: (make: (Base: unknown) => unknown) => make(KeyObject),
      createCryptoKeyClass: (make: (Base: unknown) => WebKeyClass[]) => {
        const classes = make(WebKey);
        this.#WebKey = classes[1];
        return classes;
      },
      getKeyObjectSlots: (key: object) => this.#keyObjects.get(key) ?? this.#throwNoKey('KeyObject'),
      getCryptoKeySlots: (key: object) => this.#webKeys.get(key) ?? this.#throwNoKey('CryptoKey'),
      isKeyObject: (key: object) => this.#keyObjects.has(key),
      isCryptoKey: (key: object) => this.#webKeys.has(key),
    };
  }

  #throwNoKey(type: string): never {
    type Errors = { codes: { ERR_INVALID_THIS: new (type: string) => Error } };
    const { codes } = this.#runtime.library.require<Errors>('internal/errors');
    throw new codes.ERR_INVALID_THIS(type);
  }

  plans(): Record<string, Plan> {
    const runtime = this.#runtime;
    const draw = drawOf(runtime);
    const named = this.#pairPlan(1, ([given]) => {
      const isOf = (one: string): boolean =>
        String(given).toLowerCase() === one || given === native()[`EVP_PKEY_${one.toUpperCase()}`];
      const type = Object.keys(secretBytesByType).find(isOf) ?? runtime.refuse('post-quantum keys');
      return [draw(secretBytesByType[type]!), native()['kKeyFormatRawPrivate'], type];
    });
    return {
      NidKeyPairGenJob: named,
      NamedKeyPairGenJob: named,
      EcKeyPairGenJob: this.#pairPlan(2, (given) => {
        nativePlan('EcKeyPairGenJob')([given[0], native()['OPENSSL_EC_NAMED_CURVE'], ...noEncoding], false);
        if (given[1] === native()['OPENSSL_EC_EXPLICIT_CURVE']) runtime.refuse('curves with explicit parameters');
        const curve = knownCurve(runtime, given[0] as string);
        return [drawScalar(draw, curve), native()['kKeyFormatRawPrivate'], 'ec', null, curve.name];
      }),
      RsaKeyPairGenJob: this.#pairPlan(3, (given) => {
        const [variant, bits, exponent] = given as [number, number, number];
        if (variant === native()['kKeyVariantRSA_PSS']) runtime.refuse('keys of the type rsa-pss', 'use the type rsa');
        // OpenSSL has the words for what is wrong.
        const isBad = bits < rsaBitsMin || exponent < 3 || exponent % 2 === 0;
        if (isBad) nativePlan('RsaKeyPairGenJob')([...given, ...noEncoding], false)();
        return [drawRsaKey(draw, bits, BigInt(exponent)), native()['kKeyFormatJWK']];
      }),
      SecretKeyGenJob:
        ([bits, algorithm, usages, extractable], isWeb) =>
        () => {
          const handle = this.adopt(handleOf('Secret', draw((isWeb ? Math.ceil : Math.floor)(Number(bits) / 8))));
          return isWeb ? new this.#WebKey!(handle, algorithm, usages, extractable) : handle;
        },
    };
  }

  /** The first `count` arguments of the job say which key to draw, and the others how to hand it out. */
  #pairPlan(count: number, drawKey: (given: unknown[]) => unknown[]): Plan {
    return (given, isWeb) => () => {
      needKeyFormats(this.#runtime, 'the generation of key pairs');
      const secret = this.adopt(handleOf('Private', ...drawKey(given.slice(0, count))));
      const open = this.adopt(handleOf('Public', secret));
      const rest = given.slice(count);
      if (!isWeb) return [encodeKey(open, rest.slice(0, 2)), encodeKey(secret, rest.slice(2))];
      const [algorithm, publicUsages, privateUsages, extractable] = rest;
      return {
        publicKey: new this.#WebKey!(open, algorithm, publicUsages, true),
        privateKey: new this.#WebKey!(secret, algorithm, privateUsages, extractable),
      };
    };
  }
}

const noEncoding = Array.from({ length: 6 });

function encodeKey(handle: KeyHandle, encoding: readonly unknown[]): unknown {
  const [format, type] = encoding;
  const isCurve = handle.getAsymmetricKeyType() === 'ec';
  if (format === undefined) return handle;
  if (format === native()['kKeyFormatJWK']) return handle.exportJwk({}, false);
  if (format === native()['kKeyFormatRawPublic']) {
    return isCurve ? handle.exportECPublicRaw(type) : handle.rawPublicKey();
  }
  if (format === native()['kKeyFormatRawPrivate']) {
    return isCurve ? handle.exportECPrivateRaw() : handle.rawPrivateKey();
  }
  return handle.export(...encoding);
}
