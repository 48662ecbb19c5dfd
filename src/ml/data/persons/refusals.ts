/** Recognizes a cell that says by itself that its person does not consent, whatever its column is called. */
import { foldCell, isStatement, readDecision } from './answers.ts';
import { namesOtherUse } from './column-names.ts';

/**
 * - `ofConsent`: "withdrew consent" and "I do not consent" can mean nothing else.
 * - `ofUse`: "opted out" and "withdrew from the study" are refusals too, unless their column is about something else.
 * - `withdrawn`: this word alone may also describe an application or a drug.
 * - `word`: "revoked" or "refused" alone may also describe a licence or a payment.
 * - `statement`: "I do not agree" may also answer an opinion poll.
 */
export type RefusalKind = 'ofConsent' | 'ofUse' | 'withdrawn' | 'word' | 'statement';

/** A pattern that matches any of the alternatives, which white space separates. */
const anyOf = (alternatives: string): string => `(?:${alternatives.trim().split(/\s+/u).join('|')})`;

const consent = anyOf(String.raw`
  consent(?:ed|ement|imiento|imento)? consenso einwilligung\p{L}* einverständnis\p{L}* zustimmung toestemming
  samty[ck]ke\p{L}* zgod[aęy] souhlas\p{L}* согласи\p{L}+`);
const loss = anyOf(String.raw`
  withdr\p{L}+ revo[ckg]\p{L}+ révoqu\p{L}+ refus\p{L}* declin\p{L}+ den(?:ied|ies) withh[eo]ld\p{L}* rescind\p{L}*
  retract\p{L}* cancel\p{L}* expired lapsed widerr\p{L}+ zurückgezogen entzogen verweiger\p{L}+ abgelehnt retir[éóa]\p{L}*
  retrait ritir\p{L}+ ingetrokken geweigerd återkall\p{L}+ trukket wycofa\p{L}+ odvol\p{L}+ отозва\p{L}* отзыв отказ\p{L}*`);
const thisUse = anyOf('study research trial survey registry data records');
const fewWords = String.raw`(?: (?!(?:not|never|given|gave|obtained|signed|nicht) )[\p{L}']+){0,3}`;

/** Matches any of the phrases as whole words. */
const phrasesOf = (...phrases: readonly string[]): RegExp =>
  new RegExp(String.raw`(?<!\p{L})(?:${phrases.join('|')})(?!\p{L})`, 'u');

const consentRefusal = phrasesOf(
  `${loss}${fewWords} ${consent}`,
  `${consent}${fewWords} ${loss}`,
  String.raw`(?:no|not|never|\p{L}+n't|no longer|keine?|pas de|sin|geen) (?:(?:give|given|gave|her|his|their|my|informed|written) )*(?:${consent}|consents|consenting)(?! (?:is |was )?(?:required|needed|necessary|issues?|problems?|withdr))`,
  `${consent} (?:(?:was|is) )?(?:no$|(?:not|never|nicht) (?:given|obtained|granted|signed|provided|erteilt))`,
  String.raw`unconsented|ich willige nicht|je ne consens pas|non acconsento`,
  String.raw`\p{L}*(?:同意を?撤回|撤回\p{L}{0,2}同意|동의 ?철회)\p{L}*`,
);

const useRefusal = phrasesOf(
  `opt(?:ed|s|ing)? ?out(?!(?: of| from) (?!(?:\\p{L}+ ){0,2}${thisUse}))`,
  `(?:withdr\\p{L}+|refused|declined)(?: from)?(?: the| this)? (?:study|research|trial|participation)(?! (?:drug|medication))`,
  `(?:refuse[ds]|decline[ds]|(?:not|\\p{L}+n't|no longer) (?:wish|want)(?:es|s)?) to (?:participate|take part)(?! in (?!(?:\\p{L}+ ){0,2}${thisUse}))`,
  '(?:^|(?:patient|participant|subject|pt) (?:has )?)(?:withdrew|withdrawn(?<!^withdrawn))$',
  'withdrawal by (?:subject|patient|participant)',
  `(?:not|\\p{L}+n't) (?:use|want)(?: \\p{L}+){0,2} (?:data|records)(?: to be)?(?: used| shared|$| for)`,
  `object(?:s|ed|ion) to(?: \\p{L}+){0,4} (?:data|records|research)`,
  `(?:request(?:s|ed)?|ask(?:s|ed))(?: \\p{L}+){0,3} (?:erasure|(?:delet|eras|remov)\\p{L}+(?: \\p{L}+){0,2} (?:data|records)|data(?: \\p{L}+){0,2} (?:delet|eras|remov)\\p{L}+)`,
  '^(?:do not use(?: for research)?|i withdraw)$',
);

/** Every refusal has one of these pieces. Most cells have none, and need no closer look. */
export const refusalClue: RegExp =
  /consen|willig|einverst|stimm|toestem|samty|zgod|souhlas|соглас|同意|동의|withdr|widerr|opt(?:ed|s|ing)?[ _-]?out|refus|declin|revok|rescind|retract|verweig|agree|a[cs]c?e[pit]|particip|take part|t[ _-](?:use|want|give)|object|eras|delet|remov/iu;

/** After these words a phrase is denied, or is only a possibility: "has not opted out", "may withdraw consent". */
const noFactBefore =
  /(?:\b(?:not|never|no|nicht|kein|may|can|could|might|if|whether|(?:right|free|able|how|option) to)|n't)(?: (?:yet|been|ever|wish to|want to|she|he|they))? $/u;

/** The word before a phrase, and the purpose after it: "marketing consent withdrawn", "refused consent to surgery". */
const wordBefore = /\S+ $/u;
const purposeAfter = /^ (?:for|to|of|from)(?: \S+){1,3}/u;
const namesThisUse = new RegExp(`\\b${thisUse}\\b`, 'u');

function statesFact(clause: string, phrases: RegExp): boolean {
  const found = phrases.exec(clause);
  if (found === null) return false;
  const before = clause.slice(0, found.index);
  if (noFactBefore.test(before)) return false;

  const after = clause.slice(found.index + found[0].length);
  const topic = [wordBefore.exec(before)?.[0], found[0], purposeAfter.exec(after)?.[0]].join(' ');
  return namesThisUse.test(topic) || !namesOtherUse(topic);
}

function splitClauses(text: string): string[] {
  const clauses = text.replaceAll(/[_:=-]/gu, ' ').split(/[.,;!?()/"\n]| and | but /u);
  return clauses.map((clause) => clause.trim().replaceAll(/\s+/gu, ' '));
}

/** A statement that goes on, as "I do not agree with the plot" does, has a topic of its own. */
const bareEnding = /(?:agree|accept|decline|refuse|terms|nicht zu|einverstanden|pas|acepto|aceito|accetto)$/u;

const refusingWord = /^(?:revoked|rescinded|retracted|refused|declined|objected|verweigert|refusé)\P{L}*$/u;

/** Undefined for a cell that states no refusal. */
export function readRefusal(cell: string): RefusalKind | undefined {
  if (!refusalClue.test(cell)) return undefined;
  const text = foldCell(cell);
  const clauses = splitClauses(text);
  if (clauses.some((clause) => statesFact(clause, consentRefusal))) return 'ofConsent';
  if (clauses.some((clause) => statesFact(clause, useRefusal))) return 'ofUse';
  if (/^(?:withdrawn|widerrufen)\b[^\p{L}]*$/u.test(text)) return 'withdrawn';
  if (refusingWord.test(text)) return 'word';
  return bareEnding.test(text) && isStatement(cell) && readDecision(cell) === 'no' ? 'statement' : undefined;
}

/** Whether a cell such as "withdrew from the study" names what it refuses, so that no column gives it another topic. */
export const refusesThisUse = (cell: string): boolean =>
  readRefusal(cell) === 'ofUse' && namesThisUse.test(splitClauses(foldCell(cell)).join(' '));

/** Whether a cell such as "I consent" or "I agree to take part" shows that its column asks for consent. */
export const statesConsent = (cell: string): boolean =>
  /consen[ts]|willige|participate|take part/iu.test(cell) && isStatement(cell) && readDecision(cell) === 'yes';
