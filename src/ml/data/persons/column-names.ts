/** Tells from the name of a column whether it says something about consent. */
import { wordsOf } from '../split-names.ts';

/** What the name of a column suggests. */
export interface ColumnMeaning {
  /**
   * A yes means consent among `answers`, and the opposite among `withdrawals`. With `decisions`, as under the name
   * `status`, only a word such as "declined" says something. `starts` and `ends` are the dates of consents.
   */
  readonly holds: 'answers' | 'withdrawals' | 'decisions' | 'starts' | 'ends';
  /**
   * `unambiguous` names, such as `research_consent` and `opt_out`, mean nothing else. `ambiguous` ones, such as `agreed`
   * and `withdrawn`, may be ordinary data. A name such as `marketing_consent` concerns an `otherUse`.
   */
  readonly match: 'unambiguous' | 'ambiguous' | 'otherUse';
}

/** The words of names by their part in a meaning, in lower case and without accents. */
const vocabulary = {
  consent: `consent consents consented consenting optin consentement consentimiento consentimento consenso einwilligung
    eingewilligt einverstandnis einverstanden zustimmung toestemming samtycke samtykke zgoda souhlas suostumus согласие 同意`,
  agreement: `agree agrees agreed agreement permission permitted authorised authorized participate participates
    participating participation teilnahme ok okay`,
  optOut: 'optout',
  refusal: `withdraw withdrawn withdrawal withdrew revoke revoked revocation objected objection refuse refused refusal
    decline declined denied withheld widerruf widerrufen widerspruch abgelehnt verweigert retrait refus revocado revocato
    ingetrokken`,
  /** These words deny a consent, but say nothing about one when they stand alone. */
  loss: 'expired lapsed ended cancelled canceled rejected missing lacking absent invalid retire retirado',
  negation: 'not never without ohne kein keine nicht sans sin',
  start: 'from since start starts begin begins ab seit on at am',
  expiry: 'until till expires expire expiry expiration ablauf bis',
  end: 'end ends to',
  validity: 'valid retention gultig',
  day: 'date day datum time timestamp',
  status: 'status state decision answer response',
  /** What a consent to training may be called after. */
  thisUse: `research study trial gdpr dsgvo hipaa privacy processing use usage training ml ai model analysis general
    broad forschung studie`,
  otherUse: `marketing newsletter advertising ads promo promotions email mail mailing sms phone call calls contact
    recontact cookie cookies photo photos surgery treatment vaccination donation werbung`,
  /** A column with such a word describes a consent, and does not say whether there is one. */
  detail: 'reason version id no nr number type method language comment note notes required needed waived by age',
  filler: `has have is was did does of for given gave granted provided received recorded confirmed accepted informed
    obtained signed written erteilt flag file patient person subject participant user`,
} as const;

type WordKind = keyof typeof vocabulary | 'other';

const kindOfWord = new Map(
  Object.entries(vocabulary).flatMap(([kind, words]) => words.split(/\s+/u).map((word) => [word, kind as WordKind])),
);

/** The kinds of the words of a name in their order, without the fillers. */
function wordKindsOf(name: string): WordKind[] {
  const plain = wordsOf(name.normalize('NFKD').replaceAll(/\p{M}/gu, '')).join(' ');
  const phrase = plain
    .replace(/\b(?:yes no|y n|yn|ja nein)\b/u, '')
    .replace(/\b(do|did|does|has|is)n ?t\b/u, '$1 not')
    .replace(/\bopt(?:ed|s)? ?(in|out)\b/u, 'opt$1')
    .replace(/\bdo not (?:use|share|process|train)\b/u, 'optout')
    .replace(/\bdo not\b/u, 'not')
    .replace(/\b(?:un|non?|not)(?=consent)/u, 'not ')
    .replace(/\bform signed\b/u, 'signed')
    // At the end of a name, "no" means a number.
    .replaceAll(/\bnon?(?= \S)/gu, 'not');
  const words = phrase.split(' ').filter((word) => word !== '');
  return words.map((word) => kindOfWord.get(word) ?? 'other').filter((kind) => kind !== 'filler');
}

const isDenial = (kind: WordKind | undefined): boolean => kind === 'optOut' || kind === 'refusal' || kind === 'loss';

/** What a yes means under a name that denies something. `not_opted_out` denies twice, and so asks who consents. */
function polarityOf(kinds: readonly WordKind[]): 'answers' | 'withdrawals' | 'decisions' {
  const denials = kinds.filter((kind) => isDenial(kind) || kind === 'negation');
  if (denials.length === 1) return 'withdrawals';
  const negatesDenial = denials.length === 2 && isDenial(kinds[kinds.indexOf('negation') + 1]);
  // `opt_out_revoked` and `no_consent_or_withdrawn` have two such words too, and opposite senses.
  return negatesDenial && denials.includes('negation') ? 'answers' : 'decisions';
}

/** Whether a name such as `not_opted_out` asks about a withdrawal, although a yes under it means consent. */
export const namesDenial = (name: string): boolean => wordKindsOf(name).some(isDenial);

function matchOf(kinds: readonly WordKind[], namesConsent: boolean): ColumnMeaning['match'] {
  if (kinds.includes('otherUse')) return 'otherUse';
  return namesConsent && !kinds.includes('other') && !kinds.includes('detail') ? 'unambiguous' : 'ambiguous';
}

/** Undefined for a name that has nothing to do with consent. */
export function meaningOfColumn(name: string): ColumnMeaning | undefined {
  const kinds = wordKindsOf(name);
  const has = (kind: WordKind): boolean => kinds.includes(kind);
  const namesConsent = has('consent') || has('optOut');
  if (!namesConsent && (has('other') || has('otherUse'))) return undefined;
  const match = matchOf(kinds, namesConsent);

  const asksConsent = namesConsent || has('agreement');
  if (has('optOut') || has('refusal') || (asksConsent && (has('negation') || has('loss')))) {
    const holds = polarityOf(kinds);
    return { holds, match: holds === 'decisions' && match === 'unambiguous' ? 'ambiguous' : match };
  }
  if (has('detail')) return undefined;

  const namesPeriod = namesConsent || has('validity');
  // In `consent_to_research`, "to" is no end.
  const namesEnd = namesPeriod && kinds.findLast((kind) => kind !== 'day' && kind !== 'start') === 'end';
  if (has('expiry') || namesEnd) return { holds: 'ends', match };
  if (namesPeriod && has('day')) return { holds: 'starts', match };
  // Only its cells tell whether `consent_from` has dates or answers.
  if (asksConsent) return { holds: 'answers', match };
  if (namesPeriod && has('start')) return { holds: 'starts', match };
  return has('status') ? { holds: 'decisions', match } : undefined;
}
