/** Tells from the name of a column whether it says something about consent. */
import { wordsOf } from '../split-names.ts';

/** What a column seems to hold: who consents, who has withdrawn, or when a consent begins or ends. */
export interface ColumnMeaning {
  readonly holds: 'answers' | 'withdrawals' | 'starts' | 'ends';
  /**
   * `certain` names, such as `consent_given` and `opt_out`, mean nothing else. `likely` ones, such as `agreed` and
   * `withdrawn`, may be ordinary data. `partial` ones, such as `marketing_consent`, may concern another use.
   */
  readonly match: 'certain' | 'likely' | 'partial';
}

/** The words of names by their part in a meaning, in lower case and without accents. */
const vocabulary = {
  consent: `consent consents consented optin consentement consentimiento consentimento consenso einwilligung
    eingewilligt einverstandnis einverstanden zustimmung toestemming samtycke samtykke zgoda souhlas suostumus согласие 同意`,
  agreement: `agree agrees agreed agreement permission permitted authorised authorized participate participates
    participating participation teilnahme ok okay`,
  optOut: 'optout',
  withdrawal: `withdraw withdrawn withdrawal withdrew revoked revocation objected objection widerruf widerrufen
    widerspruch retrait revocado revocato ingetrokken`,
  negation: 'not without ohne keine refused refusal declined denied expired lapsed cancelled retire retirado',
  start: 'from since start starts begin begins ab seit',
  expiry: 'until expires expiry expiration ablauf bis',
  end: 'end ends to',
  validity: 'valid retention gultig',
  day: 'date day at on datum am',
  filler: `has is was of given gave informed obtained signed written erteilt status flag answer reason
    patient person subject participant user`,
} as const;

type WordKind = keyof typeof vocabulary | 'other';

const kindOfWord = new Map(
  Object.entries(vocabulary).flatMap(([kind, words]) => words.split(/\s+/u).map((word) => [word, kind as WordKind])),
);

function wordKindsOf(name: string): ReadonlySet<WordKind> {
  const plain = wordsOf(name.normalize('NFKD').replaceAll(/\p{M}/gu, '')).join(' ');
  const phrase = plain
    .replace(/\b(?:yes no|y n|yn|ja nein)\b/u, '')
    .replace(/\bopt(?:ed)? ?(in|out)\b/u, 'opt$1')
    .replace(/\bdo not (?:use|share|process)\b/u, 'optout')
    // At the end of a name, "no" means a number.
    .replace(/\bnon?(?= \S)/u, 'not');
  const words = phrase.split(' ').filter((word) => word !== '');
  return new Set(words.map((word) => kindOfWord.get(word) ?? 'other'));
}

/** Undefined for a name that has nothing to do with consent. */
export function meaningOfColumn(name: string): ColumnMeaning | undefined {
  const kinds = wordKindsOf(name);
  const namesConsent = kinds.has('consent') || kinds.has('optOut');
  if (kinds.has('other') && !namesConsent) return undefined;
  const matchOfConsent = kinds.has('other') ? 'partial' : 'certain';
  const match = namesConsent ? matchOfConsent : 'likely';

  const isNegated = kinds.has('negation') && (namesConsent || kinds.has('agreement'));
  if (isNegated || kinds.has('optOut') || kinds.has('withdrawal')) return { holds: 'withdrawals', match };

  const namesPeriod = namesConsent || kinds.has('validity');
  // In `consent_to_research`, "to" is no end.
  const namesEnd = kinds.has('end') && namesPeriod && !kinds.has('other');
  if (kinds.has('expiry') || namesEnd) return { holds: 'ends', match };
  if (namesPeriod && (kinds.has('start') || kinds.has('day'))) return { holds: 'starts', match };
  return namesConsent || kinds.has('agreement') ? { holds: 'answers', match } : undefined;
}
