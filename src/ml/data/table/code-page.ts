/** Chooses the code page of a table that is not Unicode, among those in which Excel saves CSV. */
import type { chardet } from 'jschardet';
import { decodePieces, type CodePageGuess } from '../../../kernel/text/text-encoding.ts';
import { visibleText } from './values.ts';

export interface CodePageClues {
  /** Texts that the file may hold, such as the categories of a model. The page that finds most of them is chosen. */
  readonly knownTexts?: readonly string[] | undefined;
  /**
   * The names and categories that a scenario declares. Only their letters count, because a coordinator could otherwise
   * learn whether a word occurs at a site.
   */
  readonly declaredTexts?: readonly string[] | undefined;
  /** Set where differential privacy is promised. The rows may then have the file refused, but never choose its page. */
  readonly isPrivate?: boolean | undefined;
}

const western = 'Windows-1252';

/** The names of TextDecoder, each with that of jschardet. */
const codePages = new Map([
  ...[1252, 1250, 1251, 1253, 1254, 1255, 1256, 1257, 874].map((page) => [`Windows-${page}`, `cp${page}`] as const),
  ['Shift_JIS', 'cp932'],
  ['GB18030', 'gb18030'],
  ['EUC-KR', 'cp949'],
  ['Big5', 'big5hkscs'],
  ['Macintosh', 'mac-roman'],
]);

/**
 * A few words fit several pages, and jschardet alone takes a fifth of small Western tables for something else. So
 * Windows-1252 begins with this score, unless it gives letters that Western text hardly has.
 */
const westernLead = 0.02;
const rareInWestern = /[ýþðÝÞÐŸŽƒ\x80-\x9f]|[³¹£]\p{L}|õ(?!e)|,[À-Þ],/u;
/** A lower score means that the words belong to no language that jschardet knows. */
const scoreMin = 0.005;
const sampleBytesMax = 256 * 1024;

const decode = (bytes: Uint8Array, page: string): string => [...decodePieces(bytes, page)].join('');

/** The words that have a letter outside ASCII. */
function wordsOf(text: string): string[] {
  const words = text.split(/[\0-@[-`{-~]+/u).filter((word) => /[^\0-~]/u.test(word));
  return words.map((word) => visibleText(word).toLowerCase());
}

export function guessCodePage(bytes: Uint8Array, clues: CodePageClues): CodePageGuess {
  const { knownTexts = [], declaredTexts = [], isPrivate = false } = clues;
  if (typeof process === 'undefined') return { whyNone: 'and a browser reads no older encoding' };
  const known = new Set(knownTexts.flatMap(wordsOf));
  const utf8Cell = findUtf8Cell(bytes, known, isPrivate);
  if (utf8Cell !== undefined) return { whyNone: `but line ${lineOf(utf8Cell, bytes)} is UTF-8` };
  const sample = sampleOf(bytes);

  // The library has 1.2 MB, so it is loaded only for a file that needs it.
  const load = process.getBuiltinModule('node:module').createRequire(import.meta.url);
  const options = { includeEncodings: [...codePages.values()], compatNames: false, ignoreThreshold: true };
  const guesses = (load('jschardet') as { chardet: typeof chardet }).chardet.detectAll(sample, options);

  const readings = Array.from(codePages, ([page, name]) => {
    const text = decode(sample, page);
    const confidence = guesses.find(({ encoding }) => encoding === name)?.confidence ?? 0;
    const lead = page === western && !rareInWestern.test(text) ? westernLead : 0;
    return { page, text, matches: wordsOf(text).filter((word) => known.has(word)).length, score: confidence + lead };
  });
  const letters = [...new Set(declaredTexts.flatMap(wordsOf).join(''))];
  const fitting = readings.filter(({ page }) => letters.length > 0 && hasLetters(page, letters));
  const candidates = fitting.length > 0 ? fitting : readings;
  const best = candidates.toSorted((a, b) => b.matches - a.matches || b.score - a.score)[0]!;
  if (best.matches === 0 && fitting.length === 0 && best.score < scoreMin) {
    return { whyNone: 'and its words do not tell its encoding' };
  }
  if (!isPrivate) return best;

  // No row has a part in which candidate is the first.
  if (candidates[0]!.text === best.text) return candidates[0]!;
  return { whyNone: 'and under differential privacy the rows may not choose an encoding' };
}

/** Whether a page writes each of these small letters as a single byte. */
function hasLetters(page: string, letters: readonly string[]): boolean {
  const alphabet = decode(Uint8Array.from(Array(256).keys()), page).toLowerCase();
  return letters.every((letter) => alphabet.includes(letter));
}

/** In each page, these bytes end a cell and are part of no letter: line ends, tab, quote, comma and semicolon. */
const endsCell = Uint8Array.from({ length: 256 }, (_, byte) => Number('\r\n\t",;'.includes(String.fromCharCode(byte))));

/** The cells that have a byte outside ASCII. The numbers of a table would drown their few words. */
function* cellsOutsideAscii(bytes: Uint8Array): Generator<Uint8Array> {
  for (let start = 0, end = 0; end < bytes.length; start = end += 1) {
    let allBits = 0;
    for (; end < bytes.length && endsCell[bytes[end]!] === 0; end += 1) allBits |= bytes[end]!;
    if (allBits >= 0x80) yield bytes.subarray(start, end);
  }
}

/** A cell in UTF-8, which every page would garble. */
function findUtf8Cell(bytes: Uint8Array, knownWords: ReadonlySet<string>, isPrivate: boolean): Uint8Array | undefined {
  const { isUtf8 } = process.getBuiltinModule('node:buffer');
  let first: Uint8Array | undefined;
  let balance = 0;
  for (const cell of cellsOutsideAscii(bytes)) {
    const isValid = isUtf8(cell);
    // A short word, such as 女 in GB18030 or Ні in Windows-1251, is valid UTF-8 by chance. It counts only if it is a
    // known word, or if three of four cells are valid.
    const mayBeChance = cell.length <= 4 && cell.every((byte) => byte >= 0x80 && byte < 0xe0);
    const isKnown = (): boolean => wordsOf(decode(cell, 'utf-8')).some((word) => knownWords.has(word));
    if (isValid && (isPrivate || !mayBeChance || isKnown())) return cell;
    if (isValid) first ??= cell;
    balance += isValid ? 1 : -3;
  }
  return balance >= 0 ? first : undefined;
}

function lineOf(cell: Uint8Array, bytes: Uint8Array): number {
  const above = bytes.subarray(0, cell.byteOffset - bytes.byteOffset);
  return above.reduce((line, byte, at) => line + Number(byte === 0x0d || (byte === 0x0a && above[at - 1] !== 0x0d)), 1);
}

/** The different words of the first cells outside ASCII, between commas. */
function sampleOf(bytes: Uint8Array): Uint8Array {
  const headerEnd = bytes.byteOffset + bytes.findIndex((byte) => byte === 0x0a || byte === 0x0d);
  const all = new Set<string>();
  const usual = new Set<string>();
  let [cells, sampledBytes] = [0, 0];
  for (const cell of cellsOutsideAscii(bytes)) {
    const key = Buffer.from(cell.subarray(0, sampleBytesMax)).toString('latin1');
    if (all.has(key) || cell.byteOffset < headerEnd) usual.add(key);
    all.add(key);
    cells += 1;
    sampledBytes += cell.length;
    if (sampledBytes > sampleBytesMax) break;
  }
  // A few odd cells must not change how the header and the repeated values are read.
  const sampled = all.size - usual.size < cells / 10 ? usual : all;
  return Buffer.from(`,${[...sampled].join(',').replaceAll(' ', ',')},`, 'latin1');
}
