/** X.509 certificates. The native class is not exported, so a program's certificate holds a native one. */
import { realBinding } from '../../runtime/internals.ts';
import type { Runtime } from '../../runtime/runtime.ts';
import type { Keys } from './keys.ts';
import type { KeyHandle } from './native.ts';

type NativeCertificate = Readonly<Record<string, (...given: unknown[]) => unknown>>;

const methodNames = `checkCA checkEmail checkHost checkIP checkIssued checkPrivateKey fingerprint fingerprint256
  fingerprint512 getIssuerCert infoAccess issuer keyUsage pem publicKey raw serialNumber signatureAlgorithm
  signatureAlgorithmOid subject subjectAltName toLegacy validFrom validFromDate validTo validToDate verify`;

export function certificateMembers({ realm }: Runtime, keys: Keys): object {
  const { parseX509 } = realBinding<{ parseX509(bytes: unknown): NativeCertificate }>('crypto');
  const natives = new WeakMap<object, NativeCertificate>();
  const Certificate = realm.own(function (this: object, source: object): void {
    natives.set(this, natives.get(source) ?? realm.lend(parseX509)(source));
  });
  for (const name of methodNames.split(/\s+/u)) {
    const call = function (this: object, ...given: object[]): unknown {
      const result = natives.get(this)![name]!(...given.map((one) => natives.get(one) ?? one));
      return name === 'publicKey' ? keys.adopt(result as KeyHandle) : result;
    };
    Reflect.set(Certificate.prototype as object, name, realm.lend(call, name));
  }
  return {
    parseX509: (bytes: unknown): unknown => Reflect.construct(Certificate, [bytes]),
    createX509CertificateClass: (make: (Base: unknown) => unknown) => make(Certificate),
    isX509Certificate: (one: object) => natives.has(one),
  };
}
