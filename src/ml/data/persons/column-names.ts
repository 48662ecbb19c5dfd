/** Tells from the name of a column whether it says something about consent. */
import { readAnswer, splitLegend } from './answers.ts';
import { isDenial, kindOfWord, splitName, type WordKind } from './name-words.ts';
import { readQuestion } from './questions.ts';

/** What the name of a column suggests. */
export interface ColumnMeaning {
  /**
   * A yes means consent among `answers`, and the opposite among `withdrawals`. With `decisions`, as under the name
   * `status`, only a word such as "declined" says something. `starts` and `ends` are the dates of consents.
   */
  readonly holds: 'answers' | 'withdrawals' | 'decisions' | 'starts' | 'ends';
  /**
   * - `unambiguous` names, such as `research_consent`, `opt_out` and "Do you consent?", mean nothing else.
   * - A `qualified` name, such as `parental_consent`, `withdrawn` or `valid_until`, most likely concerns this consent.
   * - Under a `mention`, such as `consent_form`, `withdrew_early` or `status`, only the cells tell.
   * - A `description`, such as `consent_witness`, says something about a consent, and hardly whether there is one.
   * - `ambiguous` names, such as `agreed`, `declined` and `expires`, may be ordinary data.
   * - A name such as `marketing_consent` concerns an `otherUse`.
   */
  readonly match: 'unambiguous' | 'qualified' | 'mention' | 'description' | 'ambiguous' | 'otherUse';
}

/** The kinds of these words in their order, without the fillers. */
const kindsOf = (words: readonly string[]): WordKind[] => words.map(kindOfWord).filter((kind) => kind !== 'filler');

/** What a yes means under a name that denies something. `not_opted_out` denies twice, and so asks who consents. */
function polarityOf(kinds: readonly WordKind[]): 'answers' | 'withdrawals' | 'decisions' {
  const denials = kinds.filter((kind) => isDenial(kind) || kind === 'negation');
  if (denials.length === 1) return 'withdrawals';
  const negatesDenial = denials.length === 2 && isDenial(kinds[kinds.indexOf('negation') + 1]);
  // `opt_out_revoked` and `no_consent_or_withdrawn` have two such words too, and opposite senses.
  return negatesDenial && denials.includes('negation') ? 'answers' : 'decisions';
}

/** Whether a name such as `not_opted_out` asks about a withdrawal, although a yes under it means consent. */
export const namesDenial = (name: string): boolean =>
  typeof readQuestion(name) !== 'object' && kindsOf(splitName(name)).some(isDenial);

function matchOf(kinds: readonly WordKind[], namesConsent: boolean): ColumnMeaning['match'] {
  if (kinds.includes('otherUse')) return 'otherUse';
  const hasFurtherWord = kinds.some((kind) => kind === 'other' || kind === 'detail' || kind === 'record');
  return namesConsent && !hasFurtherWord ? 'unambiguous' : 'ambiguous';
}

/** In `smoker_at_consent` and `nurse_taking_consent`, the consent only says when or who. */
const relation = /^(?:at|of|to|since|from|after|before|pre|post|taking|took|obtaining|bei|der)$/u;
/** `consent_file` and `consent_user` may name a scan, and who took the consent. */
const describingEnd = /^(?:file|person|user|model)$/u;

/** How surely a name with a word for consent asks for one. `match` is what the kinds of its words say alone. */
function matchOfAnswers(words: readonly string[], match: ColumnMeaning['match']): ColumnMeaning['match'] {
  const place = words.findIndex((word) => kindOfWord(word) === 'consent');
  if (place < 0 || match === 'otherUse') return match;
  const last = words.at(-1)!;
  if (match === 'unambiguous') {
    const mayDescribe = kindOfWord(last) === 'start' || (describingEnd.test(last) && words.at(-2) === words[place]);
    return mayDescribe ? 'mention' : match;
  }

  // A no under `consent_signature` says that there is no consent.
  const namesRecord = words.some((word) => kindOfWord(word) === 'record' && word !== 'signature');
  if (namesRecord || relation.test(words[place - 1] ?? '')) return 'description';
  // In `lugar_consentimiento`, unlike in English and German, the first word says what the column holds.
  const endsWithConsent = place === words.length - 1 && /^(?:consent(?:ed)?|optin|ein\w+|zustimmung)$/u.test(last);
  const namesPurpose = /^(?:to|for|zur|zum|fur|para|pour|al|voor|sharing|statement|question|q|choice|checkbox)$/u.test(
    words[place + 1] ?? '',
  );
  return endsWithConsent || namesPurpose ? 'qualified' : 'mention';
}

/** Unlike "declined", these words are about a person's own decision wherever they stand alone. */
const withdrawing = /^(?:withdr|object|wider|retrait|ingetrokken)/u;
/** Beside any other word, only these verbs may still be about a consent. `alcohol_withdrawal` is a diagnosis. */
const withdrawingVerb = /^(?:withdrawn|withdrew|revoked|widerrufen)$/u;
/** `amount_withdrawn` holds no answers, although an amount can look like a 1 for yes, or like a date of Excel. */
const quantity =
  /^(?:amounts?|amt|sum|total|cash|money|funds?|balance|savings|volume|units|usd|eur|gbp|dollars?|euros?)$/u;

/** Whether the words of a name say that its column holds amounts. */
export const namesQuantity = (words: readonly string[]): boolean => words.some((word) => quantity.test(word));

/** How surely a name says who has withdrawn. `match` is what the kinds of its words say alone. */
function matchOfWithdrawals(words: readonly string[], match: ColumnMeaning['match']): ColumnMeaning['match'] {
  const kinds = kindsOf(words.filter((word) => word !== 'reason'));
  // `revoked` alone may be about a licence.
  const isDatedRevocation =
    words.some((word) => word.startsWith('revo')) && kinds.some((kind) => kind === 'day' || kind === 'start');
  const namesWithdrawal = isDatedRevocation || words.some((word) => withdrawing.test(word));
  if (match !== 'ambiguous' || !namesWithdrawal) return match;
  if (kinds.some((kind) => kind === 'other' || kind === 'detail' || kind === 'record')) return match;
  // Only a person who has withdrawn has a reason for it.
  return words.includes('reason') ? 'unambiguous' : 'qualified';
}

/** The meaning of a name that is a few words, and no sentence. */
function meaningOfWords(words: readonly string[]): ColumnMeaning | undefined {
  const kinds = kindsOf(words);
  const has = (kind: WordKind): boolean => kinds.includes(kind);
  const namesConsent = has('consent') || has('optOut');
  if (!namesConsent && (has('other') || has('otherUse') || has('record'))) {
    if (namesQuantity(words)) return undefined;
    const mayWithdraw = !has('otherUse') && !has('negation') && words.some((word) => withdrawingVerb.test(word));
    return mayWithdraw ? { holds: 'withdrawals', match: 'mention' } : undefined;
  }
  const match = matchOf(kinds, namesConsent);

  const asksConsent = namesConsent || has('agreement');
  if (has('optOut') || has('refusal') || (asksConsent && (has('negation') || has('loss')))) {
    const holds = polarityOf(kinds);
    if (holds === 'withdrawals') return { holds, match: matchOfWithdrawals(words, match) };
    return { holds, match: holds === 'decisions' && match === 'unambiguous' ? 'ambiguous' : match };
  }
  if (has('detail')) return undefined;

  const namesPeriod = namesConsent || has('validity');
  // In `consent_to_research`, "to" is no end.
  const namesEnd = namesPeriod && kinds.findLast((kind) => kind !== 'day' && kind !== 'start') === 'end';
  // A database keeps the history of its rows under `valid_to`, so only `valid_until` counts without a word for consent.
  const isValidUntil = match === 'ambiguous' && !namesConsent && has('validity') && has('expiry');
  if (isValidUntil) return { holds: 'ends', match: 'qualified' };
  if (has('expiry') || namesEnd) return { holds: 'ends', match };
  if (namesPeriod && has('day')) return { holds: 'starts', match };
  if (asksConsent) return { holds: 'answers', match: matchOfAnswers(words, match) };
  if (namesPeriod && has('start')) return { holds: 'starts', match };
  return has('status') ? { holds: 'decisions', match: 'mention' } : undefined;
}

function meaningOfHeader(header: string): ColumnMeaning | undefined {
  const wordMeaning = meaningOfWords(splitName(header));
  const question = wordMeaning?.match === 'unambiguous' ? undefined : readQuestion(header);
  if (question === undefined) return wordMeaning;
  if (question === 'description') {
    return wordMeaning?.holds === 'answers' ? { ...wordMeaning, match: 'description' } : wordMeaning;
  }
  return question;
}

/** The columns that a quiz of Microsoft Forms or Google Forms adds to each question. */
const companionColumn = /^(?:points|feedback) - |\[(?:score|feedback)\]$/iu;
/** REDCap gives each option of a question with checkboxes a column: "Do you consent? (choice=No)". */
const choiceSuffix = /\(choice=(.*)\)$/u;

/**
 * Infers from a column's name what it says about consent. Returns undefined if the name has nothing to do with consent.
 */
export function meaningOfColumn(name: string): ColumnMeaning | undefined {
  if (companionColumn.test(name)) return undefined;
  const { header } = splitLegend(name.replace(choiceSuffix, ''));
  const meaning = meaningOfHeader(header.replace(/\((?:required|optional)\)/iu, ''));
  const choice = choiceSuffix.exec(name)?.[1];
  if (choice === undefined || meaning?.holds !== 'answers') return meaning;

  const answer = readAnswer(choice);
  if (answer === 'yes') return meaning;
  return answer === 'no'
    ? { ...meaning, holds: 'withdrawals' }
    : (meaningOfHeader(`I consent to ${choice}`) ?? meaning);
}

/** Whether a name has a word such as "newsletter", with or without a word for consent. */
export const namesOtherUse = (name: string): boolean => kindsOf(splitName(name)).includes('otherUse');

/** Whether a column is named like one of free remarks on its persons. */
export const namesRemarks = (name: string): boolean =>
  splitName(name).some((word) => /^(?:notes?|comments?|remarks?|bemerkung(?:en)?|notiz(?:en)?)$/u.test(word));
