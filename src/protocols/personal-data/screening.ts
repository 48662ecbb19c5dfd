/**
 * Judges a set of manifests for one use, and compares them with the persons of a table. `privacy enrol`, `market offer`
 * and `consent.tables` all call this, so that a rehearsal trains on the persons that a deployment would.
 */
import { counted } from '../../kernel/text/plain-words.ts';
import { fewOf } from '../../ml/data/own-samples.ts';
import { listSpellings, makeSpellingFinder } from '../../ml/data/persons/spelling.ts';
import { faultOfConsent, type AnyConsent, type consentFaults, type Use } from './consent.ts';
import { personsMax } from './store.ts';

/** The manifest that decides for one person. */
export interface Verdict {
  /** For a revocation, it may have another spelling of the person's id. */
  readonly consent: AnyConsent;
  /** Undefined if the manifest covers the use. */
  readonly fault: keyof typeof consentFaults | undefined;
  /** Another manifest of the person for this use that has not ended either. A worker stores only one. */
  readonly second?: AnyConsent;
}

/** A use whose time may be unknown. No consent has ended or is yet to begin then. */
export type UndatedUse = Omit<Use, 'at'> & { readonly at: string | undefined };

function judgePerson(own: readonly AnyConsent[], use: UndatedUse): Verdict {
  // A person's own manifest replaces the one from a table, but hides no revocation.
  const hasSigned = own.some(({ signed }) => signed !== undefined);
  const counting = own.filter(({ signed, revocation }) => !hasSigned || signed !== undefined || revocation !== null);
  const ofUse = counting.filter((one) => one.purpose === use.purpose && one.dataProduct === use.dataProduct);
  if (ofUse.length === 0) return { consent: counting[0]!, fault: 'otherUse' };

  const verdicts = ofUse.map((consent) => ({
    consent,
    fault: faultOfConsent(consent, consent.subject, { ...use, at: use.at ?? consent.retention.from }),
  }));
  const revoked = verdicts.find(({ fault }) => fault === 'revoked');
  if (revoked !== undefined) return revoked;

  // Only a consent that begins later renews one that has ended. A consent that began no later counts as ended too.
  const expired = verdicts.filter(({ fault }) => fault === 'expired');
  const standing = verdicts.filter(
    ({ consent, fault }) =>
      fault !== 'expired' && expired.every((ended) => ended.consent.retention.from < consent.retention.from),
  );
  if (standing.length === 0) return expired[0]!;

  const chosen = standing.find(({ fault }) => fault === undefined) ?? standing[0]!;
  const second = standing.find(({ consent }) => consent.hash !== chosen.consent.hash)?.consent;
  return { ...chosen, ...(second && { second }) };
}

/** The verdict on each person, by subject. The caller has checked hashes and signatures. */
export function judgeConsents(manifests: readonly AnyConsent[], use: UndatedUse): Map<string, Verdict> {
  const bySubject = Map.groupBy(manifests, ({ subject }) => subject);
  const verdicts = new Map(Array.from(bySubject, ([subject, own]) => [subject, judgePerson(own, use)]));

  const revoked = new Map([...verdicts].filter(([, { fault }]) => fault === 'revoked'));
  const findRevoked = makeSpellingFinder(revoked.keys());
  for (const subject of verdicts.keys()) {
    const [alike] = findRevoked(subject);
    if (alike !== undefined && !revoked.has(subject)) verdicts.set(subject, revoked.get(alike)!);
  }
  return verdicts;
}

/** A sentence that names the ids of `subjects` which `others` has in another spelling. It is empty if there are none. */
export function describeNearMatches(subjects: readonly string[], others: Iterable<string>): string {
  const findAlike = makeSpellingFinder(others);
  const groups = subjects.map((subject) => [subject, ...findAlike(subject)]).filter((group) => group.length > 1);
  if (groups.length === 0) return '';
  return `Ids must match exactly, and these differ only in spelling: ${listSpellings(groups)}`;
}

/** Says that these manifests match no row of a table. */
export function describeUnmatched(subjects: readonly string[]): string {
  const verb = subjects.length === 1 ? 'matches' : 'match';
  return `${counted(subjects.length, 'manifest')} ${verb} no row: there are no rows of ${fewOf(subjects)}`;
}

/** Why one worker cannot hold `count` persons; undefined if it can. */
export function whyTooManyPersons(count: number): string | undefined {
  return count > personsMax ? `a worker holds at most ${personsMax} persons, and these are ${count}` : undefined;
}
