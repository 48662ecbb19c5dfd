/** Reads the cell in which a table says whether a person consents. No unknown word counts as yes. */
import { isMissing, visibleText } from '../table/values.ts';

/** What one cell says. */
export type Answer = 'yes' | 'no' | 'blank' | 'unknown';

const wordSet = (...lines: readonly string[]): ReadonlySet<string> => new Set(lines.join(' ').split(' '));

const yesWords = wordSet(
  'y yes t true',
  'j ja wahr waar oui vrai si sí sì sim verdadero verdadeiro vero tak ano da igen kyllä evet',
  'да так ναι 是 はい 예',
);
const noWords = wordSet(
  'n no f false',
  'nein falsch nee onwaar non faux não nao falso nie ne nu nej nei nem ei hayır',
  'нет ні όχι 否 いいえ 아니요',
);

/** These words name a person's decision, so they do not answer the question whether that person has withdrawn. */
const refusalWords = wordSet('declined refused denied withdrawn revoked abgelehnt widerrufen refusé retiré');

const foldCell = (cell: string): string => visibleText(cell).normalize('NFKC').toLowerCase();

function readYesOrNo(cell: string): Answer {
  if (isMissing(visibleText(cell))) return 'blank';
  const word = foldCell(cell);
  if (yesWords.has(word) || /^1(?:[.,]0+)?$/u.test(word)) return 'yes';
  if (noWords.has(word) || /^0(?:[.,]0+)?$/u.test(word)) return 'no';
  return 'unknown';
}

/** Reads a cell of a column that says who consents. */
export function readAnswer(cell: string): Answer {
  return refusalWords.has(foldCell(cell)) ? 'no' : readYesOrNo(cell);
}

/** Reads a cell of a column that says who has withdrawn. A yes, a day and a reason all mean that the person has. */
export function isWithdrawal(cell: string): boolean {
  const answer = readYesOrNo(cell);
  if (answer === 'unknown') return !/^(?:[-–—.]+|none)$/u.test(foldCell(cell));
  return answer === 'yes';
}
