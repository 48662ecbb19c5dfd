/** A stand-in for TLS under Node's own modules. It encrypts nothing, and reads neither keys nor certificates. */
import { constants } from 'node:crypto';
import { ignore, lent } from '../runtime/binding.ts';
import { tlsAdvice } from '../runtime/refusals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';
import type { StreamHandle } from './stream.ts';
import { TlsHandle } from './tls-handle.ts';

/** What `getProtocol`, `getCipher` and the subject of each certificate say. */
const standIn = 'ORRERY-STAND-IN';

const names = (text: string): string[] => text.split(/\s+/u);

/** Settings that only cryptography or resumed sessions would need. */
const contextSettings = names(`init close addCACert addCRL addRootCerts loadPKCS12 setAllowPartialTrustChain setCert
  setCertificateCompression setCipherSuites setCiphers setDHParam setECDHCurve setKey setMaxProto setMinProto
  setOptions setSessionIdContext setSessionTimeout setSigalgs setTicketKeys useOwnCA`);
const connectionSettings = names(`enableKeylogCallback enableSessionCallbacks enableTrace getFinished getPeerFinished
  getSession getTLSTicket requestOCSP setKeyCert setSession setVerifyMode writesIssuedByPrevListenerDone`);

const refusals: Readonly<Record<string, string>> = {
  exportKeyingMaterial: 'the keying material of TLS',
  getPeerX509Certificate: 'the certificates of TLS connections',
  getX509Certificate: 'the certificates of TLS connections',
  renegotiate: 'the renegotiation of TLS',
};

const ignoring = (list: readonly string[]): object => Object.fromEntries(list.map((name) => [name, ignore]));

function connectionFacts(runtime: Runtime): object {
  const { adopt } = runtime.realm;
  const certificate = (): object => adopt({ subject: { CN: standIn }, issuer: { CN: standIn } });
  return {
    ...ignoring(connectionSettings),
    ...Object.fromEntries(
      Object.entries(refusals).map(([name, what]) => [name, () => runtime.refuse(what, tlsAdvice)]),
    ),
    getCertificate: certificate,
    getPeerCertificate: certificate,
    getCipher: () => adopt({ name: standIn, standardName: standIn, version: standIn }),
    getEphemeralKeyInfo: () => adopt({}),
    getProtocol: () => standIn,
    getSharedSigalgs: () => adopt([]),
    hasPeerCertificate: () => true,
    isSessionReused: () => false,
    setMaxSendFragment: () => 1,
    verifyError: () => null,
  };
}

function tlsWrap(runtime: Runtime): object {
  class TLSWrap extends TlsHandle {}
  Object.assign(TLSWrap.prototype, connectionFacts(runtime));
  const wrap = (below: StreamHandle, _: object, isServer: boolean): TLSWrap => {
    runtime.machine.note('TLS is a stand-in here: nothing is encrypted, and no certificate is checked');
    return new TLSWrap(runtime, below, isServer);
  };
  return { TLSWrap, wrap };
}

/** The members of the binding `crypto` that only TLS uses. */
function cryptoOfTls(runtime: Runtime): object {
  const { realm, library } = runtime;
  class SecureContext {
    getTicketKeys = (): Buffer => library.require<{ Buffer: typeof Buffer }>('buffer').Buffer.alloc(48);
  }
  Object.assign(SecureContext.prototype, ignoring(contextSettings));
  const none = (): unknown => realm.adopt([]);
  return {
    ...lent(runtime, 'crypto', ['getBundledRootCertificates', 'getSSLCiphers', 'getCertificateCompressionAlgorithms']),
    ...ignoring(['startLoadingCertificatesOffThread', 'resetRootCertStore']),
    SecureContext,
    getExtraCACertificates: none,
    getSystemCACertificates: none,
    getUserRootCertificates: none,
  };
}

type IdentityCheck = (host: string, certificate: { subject?: { CN?: string } }) => unknown;

function tls(runtime: Runtime): object {
  const { library, realm } = runtime;
  const binding = library.binding('crypto');
  for (const [name, value] of Object.entries(cryptoOfTls(runtime))) {
    Object.defineProperty(binding, name, { value, configurable: true });
  }
  const module = library.original<{ checkServerIdentity: IdentityCheck; DEFAULT_CIPHERS: string }>('tls');
  module.DEFAULT_CIPHERS = constants.defaultCoreCipherList;
  const { checkServerIdentity } = module;
  const check: IdentityCheck = (host, certificate) =>
    certificate.subject?.CN === standIn ? undefined : checkServerIdentity(host, certificate);
  module.checkServerIdentity = realm.own(check, 'checkServerIdentity');
  return module;
}

export const tlsBindings: Makers = { tls_wrap: tlsWrap };
export const tlsModules: Makers = { tls };
