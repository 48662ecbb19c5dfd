/**
 * Judges a set of manifests for one use, and compares them with the persons of a table. `privacy enrol`, `market offer`
 * and `consent.tables` all call this, so that a rehearsal trains on the persons that a deployment would.
 */
import { counted } from '../../kernel/text/plain-words.ts';
import { fewOf } from '../../ml/data/own-samples.ts';
import { groupSpellings, listSpellings, makeSpellingFinder } from '../../ml/data/persons/spelling.ts';
import { faultOfConsent, type AnyConsent, type consentFaults, type Use } from './consent.ts';
import { personsMax } from './store.ts';

/** The manifest that decides for one person. */
export interface Verdict {
  /** If this is a revocation, it may spell the person's id differently. */
  readonly consent: AnyConsent;
  /** Undefined if the manifest covers the use. */
  readonly fault: keyof typeof consentFaults | undefined;
  /**
   * Another manifest of the person for this use that is also in force. A worker stores only one manifest per person.
   */
  readonly second?: AnyConsent;
}

/** A use whose time may be unknown. If it is unknown, the periods of the consents are not checked. */
export type UndatedUse = Omit<Use, 'at'> & { readonly at: string | undefined };

function judgePerson(personManifests: readonly AnyConsent[], use: UndatedUse): Verdict {
  // A manifest that the person has signed replaces a manifest from a table, unless that is a revocation.
  const hasSigned = personManifests.some(({ signed }) => signed !== undefined);
  const relevantManifests = personManifests.filter(
    ({ signed, revocation }) => !hasSigned || signed !== undefined || revocation !== null,
  );
  const manifestsForUse = relevantManifests.filter(
    (manifest) => manifest.purpose === use.purpose && manifest.dataProduct === use.dataProduct,
  );
  if (manifestsForUse.length === 0) return { consent: relevantManifests[0]!, fault: 'otherUse' };

  const verdicts = manifestsForUse.map((consent) => ({
    consent,
    fault: faultOfConsent(consent, consent.subject, { ...use, at: use.at ?? consent.retention.from }),
  }));
  const revokedVerdict = verdicts.find(({ fault }) => fault === 'revoked');
  if (revokedVerdict !== undefined) return revokedVerdict;

  // Only a consent that begins later renews an expired consent. A consent that began no later counts as expired too.
  const expiredVerdicts = verdicts.filter(({ fault }) => fault === 'expired');
  const unexpiredVerdicts = verdicts.filter(
    ({ consent, fault }) =>
      fault !== 'expired' && expiredVerdicts.every((ended) => ended.consent.retention.from < consent.retention.from),
  );
  if (unexpiredVerdicts.length === 0) return expiredVerdicts[0]!;

  const chosenVerdict = unexpiredVerdicts.find(({ fault }) => fault === undefined) ?? unexpiredVerdicts[0]!;
  const second = unexpiredVerdicts.find(({ consent }) => consent.hash !== chosenVerdict.consent.hash)?.consent;
  return { ...chosenVerdict, ...(second && { second }) };
}

/** The verdict on each person, by subject. The caller has checked hashes and signatures. */
export function judgeConsents(manifests: readonly AnyConsent[], use: UndatedUse): Map<string, Verdict> {
  const bySubject = Map.groupBy(manifests, ({ subject }) => subject);
  const verdicts = new Map(
    Array.from(bySubject, ([subject, personManifests]) => [subject, judgePerson(personManifests, use)]),
  );

  const revokedBySubject = new Map([...verdicts].filter(([, { fault }]) => fault === 'revoked'));
  const findRevoked = makeSpellingFinder(revokedBySubject.keys());
  for (const subject of verdicts.keys()) {
    const [revokedSpelling] = findRevoked(subject);
    if (revokedSpelling !== undefined && !revokedBySubject.has(subject)) {
      verdicts.set(subject, revokedBySubject.get(revokedSpelling)!);
    }
  }
  return verdicts;
}

/**
 * A sentence that names the ids of `subjects` that `otherIds` has in another spelling; empty if there are no such ids.
 */
export function describeNearMatches(subjects: readonly string[], otherIds: Iterable<string>): string {
  const findAlike = makeSpellingFinder(otherIds);
  const groups = subjects.map((subject) => [subject, ...findAlike(subject)]).filter((group) => group.length > 1);
  if (groups.length === 0) return '';
  return `Ids must match exactly, and these differ only in spelling: ${listSpellings(groups)}`;
}

/**
 * Why these new subjects cannot get a privacy budget each; undefined if they can. `enrolled` are the subjects who have
 * one already.
 */
export function whyBudgetIsDoubled(subjects: Iterable<string>, enrolled: Iterable<string> = []): string | undefined {
  const known = new Set(enrolled);
  const groups = groupSpellings([...known, ...subjects]).filter((group) => group.some((id) => !known.has(id)));
  if (groups.length === 0) return undefined;
  const remedy =
    'Write one id for one person, also in the manifests, or give different persons ids that differ in more';
  return `some ids differ only in spelling, so one person would get two privacy budgets: ${listSpellings(groups)}. ${remedy}`;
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
