/** Splits the name of a column into words, and says which part each word can play in a question about consent. */
import { wordsOf } from '../split-names.ts';

/** The words of names by their part in a meaning, in lower case and without accents. */
const vocabulary = {
  consent: `consent consents consented consenting optin consentement consens consentez consentir consentimiento
    consiento consiente consentimento consinto consente consenso acconsento acconsenti acconsente einwilligung
    eingewilligt einwilligen einverstandnis einverstanden zustimmung zustimmen toestemming samtycke samtycker samtykke
    samtykker zgoda zgode zgody souhlas souhlasim souhlasite suostumus suostun suostutko hozzajarulas hozzajarul
    hozzajarulok consimtamant onam συγκαταθεση согласие согласен согласна согласны згода`,
  agreement: `agree agrees agreed agreement permission permitted authorised authorized participate participates
    participating participation teilnahme ok okay`,
  optOut: 'optout nesouhlas nesouhlasim несогласие',
  refusal: `withdraw withdraws withdrawn withdrawal withdrew revoke revoked revocation objected objection refuse refused refusal
    decline declined denied withheld widerruf widerrufen widerspruch abgelehnt verweigert retrait refus revocado
    revocato ingetrokken`,
  /** These words deny a consent, but say nothing about one when they stand alone. */
  loss: 'expired lapsed ended cancelled canceled rejected missing lacking absent invalid retire retirado',
  negation: 'not never without ohne kein keine nicht sans pas sin nao niet geen inte ikke nie nem brak bez не без',
  start: 'from since start starts begin begins ab seit on at am',
  expiry: 'until till through thru expires expire expiry expiration ablauf ablaufdatum bis',
  end: 'end ends to exp lapse lapses deadline due ende fin',
  validity: 'valid retention gultig',
  day: 'date day datum time timestamp dt',
  status: 'status state decision answer response',
  /** What a consent to training may be called after. */
  thisUse: `research study trial gdpr dsgvo hipaa privacy processing use usage training ml ai model analysis general
    broad data forschung studie`,
  otherUse: `marketing newsletter advertising ads promo promotions email mail mailing sms phone call calls contact
    contacted recontact recontacted cookie cookies photo photos audio video surgery treatment vaccination donation
    pension werbung`,
  /** A column with such a word describes a consent, and does not say whether there is one. */
  detail: `reason version id no nr number type method language comment comments note notes required needed waived by
    age`,
  /** Such a column mostly describes a consent too. */
  record: 'name signature witness witnessed staff site location place source copy complete',
  filler: `has have is was did does of for given gave granted provided received recorded confirmed accepted informed
    obtained signed written erteilt unterschrieben unterzeichnet vorhanden flag file patient person subject participant user informado informato eclaire
    informierte`,
} as const;

/** The part that a word plays. A word that the vocabulary lacks is `other`. */
export type WordKind = keyof typeof vocabulary | 'other';

const kindsByWord = new Map(
  Object.entries(vocabulary).flatMap(([kind, words]) => words.split(/\s+/u).map((word) => [word, kind as WordKind])),
);

/** The part of one word that `splitName` gave. */
export const kindOfWord = (word: string): WordKind => kindsByWord.get(word) ?? 'other';

/** Whether a word of this kind says that there is no consent, even without a negation. */
export const isDenial = (kind: WordKind | undefined): boolean =>
  kind === 'optOut' || kind === 'refusal' || kind === 'loss';

/** These short forms have other meanings too, such as intensive care, so they count only beside a word on its state. */
const shortForm = '(?:icf|ic|gdpr|dsgvo|ewe)';
const consentState =
  '(?:signed|given|obtained|granted|received|accepted|agreed|ok|withdrawn|withdrawal|revoked|refused|declined|valid|' +
  'until|expir[a-z]+|renewal|unterschrieben|unterzeichnet|erteilt|vorhanden|widerruf(?:en)?|gultig|ablauf|bis)';

/** Rewrites phrases, compounds and scripts without spaces as words of the vocabulary, in this order. */
const rewritings: readonly (readonly [RegExp, string])[] = [
  [/不同意|同意しない|同意しません|비동의|미동의/gu, ' not consent '],
  [/撤回|철회/gu, ' withdrawn '],
  [/是否|しますか|します|하십니까|합니다|여부/gu, ' '],
  [/同意|동의/gu, ' consent '],
  [/(einwilligung|einverstandnis|zustimmung|toestemming|widerruf(?!en))s?(?:erklarung)?/gu, ' $1 '],
  [new RegExp(`\\b${shortForm} ?(?:form )?(?=(?:not |date )?${consentState}\\b)`, 'u'), 'consent '],
  [new RegExp(`(?<=\\b${consentState} )${shortForm}$`, 'u'), 'consent'],
  [/^(?:icf|gdpr|dsgvo) (?=(?:date|datum|status)$)/u, 'consent '],
  [/\bconsent (?:ok|agreed)$/u, 'consent'],
  [/^(?:icf|gdpr|dsgvo)$/u, 'agreed'],
  [/\bstimmen? ((?:\S+ )*?)zu\b/u, '$1 zustimmen'],
  [/\bwilligen? ((?:\S+ )*?)ein\b/u, '$1 einwilligen'],
  [/\b(?:yes no|yes or no|y n|yn|ja nein|or not)\b/u, ''],
  [/\b(do|did|does|has|have|is|would|wo|ca)n ?t\b/gu, '$1 not'],
  [/\bopt(?:ed|s)? ?(in|out)\b/gu, 'opt$1'],
  [/\bdo not (?:use|share|process|train)\b/u, 'optout'],
  [/\b(?:erasure|deletion) request(?:ed)?\b|\bright to be forgotten\b/u, 'optout'],
  [/\bconsent validity$/u, 'consent until'],
  [/\bdo not\b/gu, 'not'],
  [/\b(?:un|non?|not)(?=consent)/u, 'not '],
  [/\bform signed\b/u, 'signed'],
  [/\bby (?:the )?(patient|participant|subject)$/u, '$1'],
  [/\b(?:take|taking) part\b/gu, 'participate'],
  // At the end of a name, "no" means a number.
  [/\bnon?(?= +\S)/gu, 'not'],
];

/** The words of a name, in lower case and without accents. */
export function splitName(name: string): string[] {
  const unaccented = name.normalize('NFKD').replaceAll(/\p{M}/gu, '').normalize('NFC');
  const plain = wordsOf(unaccented).join(' ');
  const phrase = rewritings.reduce((text, [form, words]) => text.replace(form, words), plain);
  return phrase.split(' ').filter((word) => word !== '');
}
