/** The binding `crypto`. What draws nothing is lent, what draws is seeded, and all that is not listed is refused. */
import { ignore, lent, lentClass } from '../../runtime/binding.ts';
import { realBinding } from '../../runtime/internals.ts';
import type { Makers, Runtime } from '../../runtime/runtime.ts';
import { certificateMembers } from './certificates.ts';
import { jobClass, nativePlan, type Plan } from './jobs.ts';
import { Keys } from './keys.ts';
import { drawOf, refuseStoredKeys, viewOf } from './native.ts';
import { bytesOf, drawPrime, numberOf } from './numbers.ts';
import { schemeMembers, schemePlans } from './random-schemes.ts';

const pureFunctions =
  `getSSLCiphers getCiphers getCipherInfo ECDHConvertKey getCurves getHashes getCachedAliases getMacs
  getCachedMacAliases oneShotDigest getPqcKeyTypes isKeyAlgorithmAvailable certVerifySpkac certExportPublicKey certExportChallenge
  timingSafeEqual getFipsCrypto getFipsCryptoGeneration getOpenSSLSecLevelCrypto getBundledRootCertificates`.split(
    /\s+/u,
  );
const pureWithKeys = ['privateDecrypt', 'privateEncrypt', 'publicDecrypt'];
const pureClasses = ['CipherBase', 'Hash', 'Hmac', 'Mac', 'Verify'];
const pureJobs = `AESCipher ChaCha20Poly1305Cipher DHBits Hash CShake HKDF Hmac PBKDF2 CheckPrime Argon2 KEMDecapsulate
  Kmac Scrypt TurboShake KangarooTwelve`.split(/\s+/u);

const refusedJobs: Readonly<Record<string, readonly [what: string, advice: string]>> = {
  DhKeyPairGenJob: ['the generation of keys of the type dh', 'use x25519, or `getDiffieHellman`'],
  DsaKeyPairGenJob: ['the generation of keys of the type dsa', 'use ed25519, ec or rsa'],
  KEMEncapsulateJob: ['key encapsulation', 'use `diffieHellman`'],
};

function randomPlans(runtime: Runtime): Record<string, Plan> {
  const draw = drawOf(runtime);
  return {
    RandomBytesJob:
      ([buffer, offset, size]) =>
      () =>
        viewOf(buffer).set(draw(size as number), offset as number),
    RandomPrimeJob(given, isWeb) {
      const real = nativePlan('RandomPrimeJob')(given, isWeb);
      const [bits, isSafe] = given as [number, boolean];
      const [divisor, remainder] = given.slice(2).map((one) => (one === undefined ? one : numberOf(viewOf(one))));
      // OpenSSL says that no prime has one bit.
      if (bits < 2) return real;
      return () => {
        const prime = drawPrime(draw, { bits, isSafe, divisor, remainder });
        return runtime.realm.bytesOf(bytesOf(prime ?? runtime.refuse('a search for so rare a prime'))).buffer;
      };
    },
  };
}

function crypto(runtime: Runtime): object {
  const { realm, library } = runtime;
  const real = realBinding<Record<string, ((...given: unknown[]) => unknown) & (new () => object)>>('crypto');
  const keys = new Keys(runtime);
  const members: Record<string, unknown> = {
    ...lent(runtime, 'crypto', pureFunctions),
    ...keys.members(),
    ...schemeMembers(runtime),
    ...certificateMembers(runtime, keys),
    secureBuffer: (size: number) => new library.primordials.Uint8Array(size),
    randomFillSync: (buffer: unknown, offset: number, size: number) =>
      viewOf(buffer).set(drawOf(runtime)(size), offset),
    secureHeapUsed: ignore,
    startLoadingCertificatesOffThread: ignore,
  };
  for (const name of pureClasses) if (name in real) members[name] = lentClass(runtime, real[name]!);
  for (const name of pureWithKeys) {
    members[name] = realm.lend((...given: unknown[]) => {
      refuseStoredKeys(runtime, given);
      return real[name]!(...given);
    }, name);
  }
  const plans = { ...randomPlans(runtime), ...keys.plans(), ...schemePlans(runtime) };
  for (const name of pureJobs) plans[`${name}Job`] = nativePlan(`${name}Job`);
  for (const [name, words] of Object.entries(refusedJobs)) plans[name] = () => runtime.refuse(...words);
  for (const [name, plan] of Object.entries(plans)) if (name in real) members[name] = jobClass(runtime, plan);
  return members;
}

export const cryptoBindings: Makers = { crypto };
