/** Reads the cell in which a table says whether a person consents. No unknown word counts as yes. */
import { isDate, isMissing, visibleText } from '../table/values.ts';

/** What one cell says. */
export type Answer = 'yes' | 'no' | 'blank' | 'unknown';

const wordSet = (...lines: readonly string[]): ReadonlySet<string> => new Set(lines.join(' ').split(' '));

const yesWords = wordSet(
  'y yes t true',
  'j ja wahr waar oui vrai si sí sì sim verdadero verdadeiro vero tak ano da igen kyllä evet',
  'да так ναι 是 はい 예',
);
const noWords = wordSet(
  'n no f false never none',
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
  'expired lapsed optout unconsented abgelehnt verweigert widerrufen refusé retiré',
);
const negatingWords = wordSet('no not non never without nicht');

const foldCell = (cell: string): string => visibleText(cell).normalize('NFKC').toLowerCase();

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
  const words = foldCell(cell)
    .replace(/\bopt(?:ed)?[ _-]?(in|out)\b/u, 'opt$1')
    .split(/[ _-]+/u);
  const [first = '', ...others] = words.filter((word) => word !== 'consent');
  const isNegated = negatingWords.has(first);
  const [decision, ...surplus] = isNegated ? others : [first, ...others];
  if (decision === undefined) return words.includes('consent') ? 'no' : 'unknown';
  if (surplus.length > 0) return 'unknown';
  if (consentingWords.has(decision)) return isNegated ? 'no' : 'yes';
  if (refusingWords.has(decision)) return isNegated ? 'yes' : 'no';
  return 'unknown';
}

/** Whether a person consents, by a cell of a column that says who consents. */
export function readAnswer(cell: string): Answer {
  const answer = readYesOrNo(cell);
  return answer === 'unknown' ? readDecision(cell) : answer;
}

/** Dashes, and the dates that databases write for "never". */
const placeholder = /^(?:[-–—.]+$|0000-00-00|9999-12-31)/u;

/** Whether a person still consents, by a cell of a column that says who has withdrawn. A day is a withdrawal. */
export function readWithdrawal(cell: string): Answer {
  const answer = readYesOrNo(cell);
  if (answer === 'yes') return 'no';
  if (answer === 'no') return 'yes';
  const text = foldCell(cell);
  if (answer === 'blank' || placeholder.test(text)) return 'blank';
  if (isDate(visibleText(cell))) return 'no';

  // "Granted" and "not given" could describe the withdrawal as well as the consent.
  const describesWithdrawal = text.split(/[ _-]+/u).some((word) => consentingWords.has(word));
  return describesWithdrawal && !text.includes('consent') ? 'unknown' : readDecision(cell);
}
