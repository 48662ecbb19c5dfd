/** Reads the cell in which a table says whether a person consents. No unknown word counts as yes. */
import { isDate, isMissing, visibleText } from '../table/values.ts';

/** What one cell says. */
export type Answer = 'yes' | 'no' | 'blank' | 'unknown';

const wordSet = (...lines: readonly string[]): ReadonlySet<string> => new Set(lines.join(' ').split(' '));

const yesWords = wordSet(
  'y yes t true checked',
  'j ja wahr waar oui vrai si sí sì sim verdadero verdadeiro vero tak ano da igen kyllä evet',
  'да так ναι 是 はい 예',
);
const noWords = wordSet(
  'n no f false never none unchecked',
  'nein falsch keine nee onwaar non faux jamais não nao falso nie ne nu nej nei nem ei hayır',
  'нет ні όχι 否 いいえ 아니요',
);

// These words name a person's decision, so their sense does not depend on the question that the column asks.
const consentingWords = wordSet(
  'granted given consented consenting agreed agree accepted approved obtained signed provided confirmed',
  'written verbal oral active valid enrolled optin erteilt eingewilligt zugestimmt accordé accepté',
);
const refusingWords = wordSet(
  'declined decline refused denied rejected disagree disagreed objected withheld withdrawn withdrew revoked',
  'rescinded retracted expired lapsed optout unconsented abgelehnt verweigert widerrufen refusé retiré',
);
const negatingWords = wordSet('no not non never without nicht');

/** Equal for cells that differ only in case, in their apostrophes, or in the mark with which a form ends an option. */
export function foldCell(cell: string): string {
  const text = visibleText(cell).normalize('NFKC').toLowerCase().replaceAll('’', "'");
  return text.replace(/(?<=\p{L})[.!;]$/u, '');
}

/** A statement must match as a whole to be a yes, because any further word could be a condition. */
const consentingStatement = new RegExp(
  '^(?:(?:yes|ja|oui|sí|si)(?:,| -)? )?(?:' +
    '(?:i )?(?:do |hereby )?(?:agree|consent|accept|give (?:my )?(?:consent|permission))' +
    '(?: to (?:participate|take part)(?: in (?:this|the) (?:study|research|survey))?|, begin the (?:study|survey))?' +
    "|ich stimme zu|ich willige ein|(?:ich bin )?einverstanden|j'accepte|je consens|acepto|aceito|accetto|acconsento)$",
  'u',
);
const refusingStatement = new RegExp(
  '^(?:(?:no|nein|non)(?:,| -)? )?(?:' +
    "(?:i )?(?:do not|don't) (?:agree|consent|accept|give|(?:wish|want) to (?:participate|take part))" +
    '|i (?:disagree|decline|refuse|withdraw)|ich (?:stimme|willige) nicht|(?:ich bin )?nicht einverstanden' +
    "|je n'accepte pas|je ne consens pas|je refuse|no acepto|não aceito|non (?:accetto|acconsento))\\b",
  'u',
);

/** Whether a cell is a sentence of the person, such as "I do not agree", whether or not Orrery can read it. */
export const isStatement = (cell: string): boolean =>
  /^(?:(?:yes|no|ja|nein|oui|non)(?:,| -) |i |ich |je |j')/u.test(foldCell(cell));

/** Reads a plain yes or no, whose sense depends on the name of its column. */
export function readYesOrNo(cell: string): Answer {
  if (isMissing(visibleText(cell))) return 'blank';
  const word = foldCell(cell);
  if (yesWords.has(word) || /^1(?:[.,]0+)?$/u.test(word)) return 'yes';
  if (noWords.has(word) || /^0(?:[.,]0+)?$/u.test(word)) return 'no';
  return 'unknown';
}

/** Whether a cell such as "granted", "not given" or "consent withdrawn" says that the person consents. */
export function readDecision(cell: string): Exclude<Answer, 'blank'> {
  const text = foldCell(cell);
  if (text !== 'consent' && consentingStatement.test(text)) return 'yes';
  if (refusingStatement.test(text)) return 'no';

  const words = text.replace(/\bopt(?:ed)?[ _-]?(in|out)\b/u, 'opt$1').split(/[ _-]+/u);
  const [first = '', ...others] = words.filter((word) => word !== 'consent');
  const isNegated = negatingWords.has(first);
  const [decision, ...surplus] = isNegated ? others : [first, ...others];
  if (decision === undefined) return words.includes('consent') ? 'no' : 'unknown';
  if (surplus.length > 0) return 'unknown';
  if (consentingWords.has(decision)) return isNegated ? 'no' : 'yes';
  if (!refusingWords.has(decision)) return 'unknown';
  if (!isNegated) return 'no';
  // "No - declined" says no twice, while "not declined" is a consent.
  return first === 'no' || first === 'non' ? 'unknown' : 'yes';
}

/** Whether a person consents, by a cell of a column that says who consents. */
export function readAnswer(cell: string): Answer {
  const answer = readYesOrNo(cell);
  return answer === 'unknown' ? readDecision(cell) : answer;
}

/** Whether a person consents, by a cell such as "I consent" that leaves no doubt under any question. */
export function readExplicitAnswer(cell: string): Answer {
  const answer = readAnswer(cell);
  return answer === 'blank' || /consent|consens|willige/iu.test(cell) ? answer : 'unknown';
}

/** Marks of a missing value which show that the cell had a content, or that nobody knows it. */
export const doubtfulGaps: ReadonlySet<string> = wordSet('? #DIV/0! #VALUE! #REF! #NAME? #NUM! #NULL!');

/** Dashes, and the dates that databases write for "never". */
const placeholder = /^(?:[-–—.]+$|0000-00-00|9999-12-31)/u;

/** Whether a person still consents, by a cell of a column that says who has withdrawn. A day is a withdrawal. */
export function readWithdrawal(cell: string): Answer {
  if (doubtfulGaps.has(visibleText(cell))) return 'unknown';
  const answer = readYesOrNo(cell);
  if (answer === 'yes') return 'no';
  if (answer === 'no') return 'yes';
  const text = foldCell(cell);
  if (answer === 'blank' || placeholder.test(text)) return 'blank';
  if (isDate(visibleText(cell))) return 'no';

  // "Granted" and "not given" could describe the withdrawal as well as the consent.
  const describesWithdrawal = text.split(/[ _-]+/u).some((word) => consentingWords.has(word));
  const isUnclear = describesWithdrawal || consentingStatement.test(text);
  return isUnclear && !text.includes('consent') ? 'unknown' : readDecision(cell);
}

const legendEntry = /(\d+) ?= ?(\p{L}+)|(\p{L}+) ?= ?(\d+)/gu;

/** The entries of a legend without "=", as in "(0: yes, 1: no)" and "[yes - 0; no - 1]". */
const codeFirstEntry = /(?<![\p{L}\d])(?<code>\d+)[ :–-]+(?<word>\p{L}+)/gu;
const wordFirstEntry = /(?<word>\p{L}+)[ :–-]+(?<code>\d+)(?![\p{L}\d])/gu;

/** The entries of such a legend whose words are answers. */
function findLooseEntries(name: string): RegExpExecArray[] {
  const find = (form: RegExp): RegExpExecArray[] =>
    [...name.matchAll(form)].filter(({ groups }) => /^(?:yes|no)$/u.test(readAnswer(groups!['word']!)));
  const [codeFirst, wordFirst] = [find(codeFirstEntry), find(wordFirstEntry)];
  // Without commas, as in "no 0 yes 1", both forms match. The wrong one pairs neighbouring entries, and so finds fewer.
  if (codeFirst.length === wordFirst.length) return [];
  const entries = codeFirst.length > wordFirst.length ? codeFirst : wordFirst;
  // A single entry is no legend, because a header may begin as "Question 1: No…" does.
  return entries.length > 1 ? entries : [];
}

/** Writes the entries of a legend with "=", unless the name already has that sign. */
function normaliseLegend(name: string): string {
  if (name.includes('=')) return name;
  return findLooseEntries(name).reduceRight(
    (text, { 0: entry, index, groups }) =>
      `${text.slice(0, index)}${groups!['code']}=${groups!['word']}${text.slice(index + entry.length)}`,
    name,
  );
}

/** Takes a legend such as "1 = no, 2 = yes" out of the name of a column. `words` has the word for each code. */
export function splitLegend(name: string): { readonly header: string; readonly words: ReadonlyMap<string, string> } {
  const text = normaliseLegend(name);
  const entries = Array.from(text.matchAll(legendEntry), ([, code, word, wordFirst, codeLast]): [string, string] => [
    (code ?? codeLast)!,
    (word ?? wordFirst)!,
  ]);
  return { header: text.replaceAll(legendEntry, ''), words: new Map(entries) };
}
