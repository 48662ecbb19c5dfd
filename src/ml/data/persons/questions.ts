/**
 * Interprets a column header that is a whole sentence, as in the exports of forms: "Do you consent?" or "I agree to
 * take part, and know that I can withdraw".
 */
import { isDenial, kindOfWord, splitName } from './name-words.ts';

/**
 * What a sentence asks. A yes means consent if the column `holds` answers, and the opposite if it holds withdrawals.
 * With `decisions`, a negation makes the meaning of a plain yes uncertain.
 */
export interface Question {
  readonly holds: 'answers' | 'withdrawals' | 'decisions';
  /** An `ambiguous` sentence, such as "Do you wish to continue?", may also ask for something else. */
  readonly match: 'unambiguous' | 'ambiguous' | 'otherUse';
}

/** The subjects of a form's sentences, and verbs that have their subject in their ending. */
const pronoun = /^(?:i|you|we|ich|sie|du|je|j|vous|yo|usted|eu|voce|ik|jag|jeg|я|вы|doy|dou|wyrazam)$/u;

/** A header with this many words is a sentence, even without a pronoun or a question mark. */
const sentenceWordsMin = 6;

/** The words with which a request may begin before it says what it asks for. */
const opening = /^(?:please|enter|select|write|give|the|your|a|on|in|at|by|for|q|bitte)$/u;
const questionWord =
  /^(?:who|whom|when|where|why|how|which|what|wer|wann|wo|warum|welche[mnrs]?|qui|quand|quien|cuando)$/u;

/** Matches remarks that deny something without changing the meaning of a yes. Each match ends with its clause. */
const harmlessRemark =
  /\b(?:(?:can|may|could|(?:free|right|able) to) (?:\w+ ){0,3}?(?:withdraw|revoke|refuse|decline|opt.out)|without (?:giving|any|penalty|having)|(?:will|can) ?not be|not have to)\b.*?(?=[,.;:?()]| and | but | i (?:consent|agree)|$)/giu;
/** As in "Do you consent? If not, the survey ends." */
const remarkAfterQuestion = /(?<=\?)\W*if\b.*/isu;

/**
 * Verbs with which a form asks for consent without that word. They count only if the sentence also speaks
 * of taking part, or of the person's own records.
 */
const agreeing =
  /\b(?:agree|agreed|accept|permission|allow|authori[sz]e|willing|happy|wish|want|like|ok|okay|may we|can we|object|accepte|acceptez|autorise|autorisez|acepto|acepta|autorizo|autoriza|aceito|aceita|concordo|concorda|accetto|accetta|akkoord)\b/u;
const participating = /\b(?:particip(?:ate|ating|ation|er|ar)|partecipare|teilnahme|teil(?:zu)?nehmen|deelname)\b/u;
const using = /\b(?:us(?:e|ed|ing)|shar(?:e|ed|ing)|process(?:ed|ing)?|stor(?:e|ed|ing)|analy[sz]ed?)\b/u;
const ownRecords =
  /\b(?:my|your|mes|vos|mis|sus|meus|seus|miei|mijn|uw) (?:\p{L}+ ){0,2}(?:data|answers|responses|records|information|donn[ée]es|datos|dados|dati|gegevens)\b/iu;
/** "Do you agree?" and "I accept the terms", but not "Do you agree that prices are too high?". */
const bareAgreement =
  /^(?:q )?(?:do you|i) (?:not )?(?:agree|accept)(?: (?:to|with))?(?: (?:the|these|this))?(?: (?:above|terms|privacy)\b.*)?$/u;

/**
 * Some forms never say "consent", and instead have the person confirm that they have read the terms and want to
 * proceed.
 */
const havingRead =
  /\bread\b.*\b(?:information (?:sheet|leaflet|above|provided)|(?:participant|patient|study) information|the above|privacy (?:notice|policy|statement)|the terms)\b/u;
const proceeding =
  /\b(?:agree|willing|happy|ready|wish|want|like) to (?:proceed|continue|go (?:on|ahead)|begin|start)(?: with)?(?: (?:the|this) (?:study|research|survey|questionnaire|interview))?$/u;

/** The words that may stand between a denial and what it denies: "not wish to give my consent". */
const link = /^(?:i|you|my|your|the|to|wish|want|give|given|have|has|been|is|was|ich|meine|doy|mi|dou|wyrazam|даю)$/u;
/** The words that may precede such a denial. In "I know how to withdraw my consent", a yes withdraws nothing. */
const denialOpening =
  /^(?:(?:q|please|tick|check|mark|this|the|box|here|(?<=\w )if|do|does|did|has|have|am|is|was|would|like|wish|want|to|i|you|your|hereby|consent|been|patient|participant|ich|bin|je|ne|consens|я) )*$/u;

const isConsentWord = (word: string): boolean => kindOfWord(word) === 'consent';
const isDenying = (word: string): boolean =>
  word === 'object' || word === 'disagree' || kindOfWord(word) === 'negation' || isDenial(kindOfWord(word));

/** "Age 18+ and consent to take part" begins as a description does, and then asks for the consent itself. */
const askingItself = /\b(?:do you|and) (?:consent|agree) to participate\b/u;

/** Whether the sentence asks for something about a consent, such as its date or who took it. */
function describesConsent(words: readonly string[]): boolean {
  const phrase = words.join(' ');
  const isDescribing = (word: string): boolean =>
    word !== 'no' && ['detail', 'record', 'day', 'expiry'].includes(kindOfWord(word));
  if (askingItself.test(phrase) && !words.some((word) => questionWord.test(word))) return false;

  const topic = words.find((word) => !opening.test(word)) ?? '';
  if (isDescribing(topic) || /\b(?:why|reason)$/u.test(phrase)) return true;
  if (questionWord.test(topic)) return !/^what is your (?:consent )?(?:decision|answer|choice|status)\b/u.test(phrase);
  if (words.some((word) => pronoun.test(word))) return false;
  return /\bconsents? to\b/u.test(phrase) ? isDescribing(words.at(-1)!) : words.some(isDescribing);
}

function asksForConsent(sentence: string, words: readonly string[]): boolean {
  const phrase = words.join(' ');
  if (words.some(isConsentWord) || bareAgreement.test(phrase) || /^permission to use$/u.test(phrase)) return true;
  const mentionsStudy = /\b(?:study|research|survey)\b|participate$/u.test(phrase);
  const mentionsOwnRecords = ownRecords.test(sentence);
  const accepts = /\b(?:agree|accept)\b(?! that)/u.test(phrase);
  if (havingRead.test(phrase) && (accepts || proceeding.test(phrase))) return true;
  if (mentionsStudy && proceeding.test(phrase)) return true;
  if (words.includes('optout')) {
    return words.at(-1) === 'optout' || mentionsStudy || mentionsOwnRecords || using.test(phrase);
  }

  // "Do you want to participate in sports?" and "Do you like your data plan?" ask for no consent.
  const isWish = /\b(?:wish|want|like|willing|happy|ok|okay)\b/u.test(phrase);
  const isOpinion = /\bagree that\b/u.test(phrase);
  const asksParticipation = participating.test(phrase) && !isOpinion && (mentionsStudy || !isWish);
  const asksUse = mentionsOwnRecords && (using.test(phrase) || !(isWish || isOpinion));
  return agreeing.test(phrase) && (asksParticipation || asksUse);
}

/** Whether the denial at this place concerns the consent itself, as in "I do not consent" and "I wish to opt out". */
function deniesConsent(words: readonly string[], place: number): boolean {
  const denial = words[place]!;
  const before = words.slice(0, place);
  const [next = '', ...rest] = words.slice(place + 1).filter((word) => !link.test(word));
  // "I do not take part in another trial, and I consent" goes on to ask for a yes.
  const asksAgain = rest.some((word) => isConsentWord(word) || /^(?:agreed?|or)$/u.test(word)) || next === 'or';
  if (asksAgain || !denialOpening.test(before.map((word) => `${word} `).join(''))) return false;

  if (before.some(isConsentWord)) return denial === 'pas' || (next === '' && isDenial(kindOfWord(denial)));
  if (denial === 'optout' || denial === 'object') return true;
  return isConsentWord(next) || agreeing.test(next) || participating.test(next);
}

function polarityOf(sentence: string, words: readonly string[]): Question['holds'] {
  const denials = [...words.keys()].filter((place) => isDenying(words[place]!));
  const [first] = denials;
  if (first === undefined) return 'answers';
  // To "Do you not consent?", people say no in both senses.
  const isNegatedQuestion = sentence.includes('?') && kindOfWord(words[first]!) === 'negation';
  const isPlain = denials.length === 1 && !isNegatedQuestion;
  return isPlain && deniesConsent(words, first) ? 'withdrawals' : 'decisions';
}

const anyRecords = /\b(?:data|answers|responses|records|information)\b/iu;
/** Matches the items that a sentence lists before the records, as in "my photos and my data". */
const earlierItems = /\b(?:my|your) (?:(?!to |for )[\w,-]+ ){1,6}and (?:\w+ ){0,2}$/iu;
/** Matches what a sentence adds after the records: a further request, or further items up to their common purpose. */
const laterItems =
  /(?:\b(?:including|incl|such as|as well as|and)\b|\()(?: (?:to|for|i)\b.*|.*?(?=\b(?:to|for)\b|$))/giu;

/**
 * Removes the parts that only widen a consent, because a no to "my data, including my email address" refuses all data.
 */
function withoutAdditions(sentence: string): string {
  const place = sentence.search(anyRecords);
  if (place < 0) return sentence;
  return sentence.slice(0, place).replace(earlierItems, '') + sentence.slice(place).replaceAll(laterItems, ' ');
}

/**
 * Whether a sentence concerns a use other than training. "Treatment records may be used for research" names another
 * use, but does concern training.
 */
function concernsOtherUse(sentence: string, words: readonly string[]): boolean {
  const phrase = words.join(' ');
  const kinds = splitName(withoutAdditions(sentence)).map(kindOfWord);
  const concernsResearch = using.test(phrase) && /\b(?:research|study|training|analysis)\b/u.test(phrase);
  return kinds.includes('otherUse') && !participating.test(phrase) && !concernsResearch;
}

/**
 * What a header asks, if it is a sentence that asks for consent. It is `description` for a sentence that asks something
 * about a consent, such as its date. It is undefined for any other header.
 */
export function readQuestion(header: string): Question | 'description' | undefined {
  const sentence = header.normalize('NFKC').replaceAll(harmlessRemark, '').replace(remarkAfterQuestion, '');
  const headerWords = splitName(header);
  // A lone letter of `consent_i` or `j_consent` is no pronoun.
  const hasPronoun = headerWords.length > 1 && /\s/u.test(header) && headerWords.some((word) => pronoun.test(word));
  const phrase = headerWords.join(' ');
  const hasVerb = /^(?:(?:agreed?|permission) (?:to|for)|please) /u.test(phrase) || askingItself.test(phrase);
  if (!hasPronoun && !hasVerb && !/[?？]/u.test(header) && headerWords.length < sentenceWordsMin) return undefined;

  const words = splitName(sentence);
  if (describesConsent(words)) return 'description';
  const isSure = asksForConsent(sentence, words);
  if (!isSure && ![havingRead, proceeding].some((form) => form.test(words.join(' ')))) return undefined;
  const match = isSure ? 'unambiguous' : 'ambiguous';
  return { holds: polarityOf(sentence, words), match: concernsOtherUse(sentence, words) ? 'otherUse' : match };
}
