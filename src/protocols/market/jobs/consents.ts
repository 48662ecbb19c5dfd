/**
 * Consents on the ledger. The ledger has no clock, so a grant ends at a height, and a worker checks the manifest's
 * retention itself.
 */
import type { Refusal } from '../../chain/ledger/draft.ts';
import { isConsent } from '../../personal-data/consent.ts';
import type { Books, Handler } from '../books.ts';
import { consentKey, type MarketJob } from '../entries.ts';

/**
 * The subject is the sender, so no other account can register or block the hash. A revoked entry stays, and so cannot
 * return.
 */
export const grantConsent: Handler<'grant-consent'> = ({ draft, height }, from, { manifest, data, sponsor, until }) => {
  if (!isConsent(manifest)) return 'invalidConsent';
  if (manifest.subject !== from) return 'notSubject';
  if (manifest.revocation !== null) return 'consentRevoked';
  if (until < height) return 'consentExpired';
  if (draft.get(consentKey(manifest.hash)) !== undefined) return 'consentExists';
  draft.set(consentKey(manifest.hash), { manifest, data, sponsor, until, isRevoked: false });
  draft.emit('consent-registered', {
    consent: manifest.hash,
    owner: from,
    sponsor,
    data,
    purpose: manifest.purpose,
    until,
  });
  return undefined;
};

export const revokeConsent: Handler<'revoke-consent'> = ({ draft }, from, { consent }) => {
  const entry = draft.get(consentKey(consent));
  if (entry === undefined) return 'unknownConsent';
  if (entry.manifest.subject !== from) return 'notSubject';
  if (entry.isRevoked) return 'consentRevoked';
  draft.set(consentKey(consent), { ...entry, isRevoked: true });
  draft.emit('consent-cancelled', { consent, owner: from });
  return undefined;
};

/** Why no lease of the job may begin now. */
export function consentRefusal({ draft, height }: Books, { consent, sponsor, purpose, terms }: MarketJob): Refusal {
  const entry = draft.get(consentKey(consent));
  if (entry === undefined) return 'unknownConsent';
  if (entry.isRevoked) return 'consentRevoked';
  if (height > entry.until) return 'consentExpired';
  return entry.sponsor === sponsor && entry.data === terms.data && entry.manifest.purpose === purpose
    ? undefined
    : 'consentForOtherUse';
}
