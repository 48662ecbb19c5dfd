/**
 * A person's Ed25519 signatures. Each covers the canonical JSON of the manifest as it stood then, without its hash: so
 * also the site, the purpose and the time. A withdrawal is the manifest with a signed revocation.
 */
import type { Primitives } from '../../crypto/primitives.ts';
import { fromHex, toHex } from '../../kernel/encoding/bytes.ts';
import { signedConsentSchemaId, type AnyConsent } from './consent.ts';
import { hashedBytesOf, withHash } from './documents.ts';

/** Signs a consent for the node with the public key `site`. */
export function signConsent(
  primitives: Primitives,
  secret: Uint8Array,
  consent: AnyConsent,
  site: string,
  at: string,
): AnyConsent {
  const signed = { site, key: toHex(primitives.verifyingKey(secret)), at };
  const content = { ...consent, schema: signedConsentSchemaId, signed };
  const signature = toHex(primitives.sign(secret, hashedBytesOf(content)));
  return withHash({ ...content, signed: { ...signed, signature } });
}

/** Signs the withdrawal of a signed consent. */
export function signWithdrawal(
  primitives: Primitives,
  secret: Uint8Array,
  consent: AnyConsent,
  at: string,
): AnyConsent {
  const signature = toHex(primitives.sign(secret, hashedBytesOf({ ...consent, revocation: { at } })));
  return withHash({ ...consent, revocation: { at, signature } });
}

/** Whether a manifest has a signature that its own key did not make. */
export function hasWrongSignature(primitives: Primitives, consent: AnyConsent): boolean {
  if (consent.signed === undefined) return false;
  const { signature, ...signed } = consent.signed;
  const { revocation } = consent;
  const holds = (changes: object, hex: string): boolean =>
    primitives.verify(fromHex(signed.key), hashedBytesOf({ ...consent, ...changes }), fromHex(hex));
  if (!holds({ signed, revocation: null }, signature)) return true;
  return revocation?.signature !== undefined && !holds({ revocation: { at: revocation.at } }, revocation.signature);
}

/** Whether a consent may replace a stored one. Once a person has signed, only their later signature counts. */
export function mayReplace({ signed, hash }: AnyConsent, stored: AnyConsent): boolean {
  if (signed !== undefined && stored.revocation !== null && signed.at <= stored.revocation.at) return false;
  if (stored.signed === undefined || hash === stored.hash) return true;
  return signed?.key === stored.signed.key && signed.at > stored.signed.at;
}

/** Whether a withdrawal concerns a stored consent: its person signed both for one use at one site, the consent first. */
export function withdraws({ signed, revocation, subject, purpose }: AnyConsent, stored: AnyConsent): boolean {
  if (signed === undefined || stored.signed === undefined || revocation?.signature === undefined) return false;
  const isOfPerson = signed.key === stored.signed.key && subject === stored.subject;
  return (
    isOfPerson && signed.site === stored.signed.site && purpose === stored.purpose && stored.signed.at <= revocation.at
  );
}
