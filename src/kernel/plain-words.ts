/**
 * Small pieces of text for people: what must not reach a terminal raw, counted nouns, and the words
 * of a command to paste.
 *
 * Texts that came from outside (names, keys and values of a scenario) go through `printable` before
 * they stand in a message. Nothing here decides anything.
 */

/**
 * What has no sign of its own, and would move a terminal's cursor, change its colours, turn the order of what stands
 * around it (Unicode Technical Report 36, "Unicode Security Considerations"), or make two names look equal: controls,
 * halves of pairs, separators of lines, marks of direction, and spaces without width. The joiners of Indic scripts,
 * Persian and emoji stay.
 */
const unprintable = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\u200B\u2060\uFEFF]/gu;

/** Nearly all text is of this kind, and is found to be so in a fraction of the time that Unicode's classes take. */
const isPlainAscii = /^[ -~]*$/u;

/** Text from outside on one line, as it may reach a terminal, a comment, a page or an export: each character without a sign is replaced. */
export function printable(text: string): string {
  return isPlainAscii.test(text) ? text : text.replaceAll(unprintable, '\uFFFD');
}

/** The same for text that may have several lines and tabs. */
export function printableLines(text: string): string {
  return text.replaceAll(unprintable, (character) => (character === '\n' || character === '\t' ? character : '\uFFFD'));
}

/** JSON that is printable and gives the same value when it is read: what has no sign is written as its escape. */
export function printableJson(value: unknown): string {
  return escapedIn(JSON.stringify(value));
}

/** Text in which characters without a sign stand within double quotes alone, as JSON and YAML have them: they become escapes. */
export function escapedIn(quoted: string): string {
  return isPlainAscii.test(quoted) ? quoted : quoted.split('\n').map(escaped).join('\n');
}

const escaped = (text: string): string =>
  text.replaceAll(unprintable, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Whether every character of a text has a sign. */
export function isPrintable(text: string): boolean {
  return text.search(unprintable) < 0;
}

/** `1 fault`, `2 faults`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** A word as a shell reads it back: quoted when it holds anything but harmless characters. */
export function shellWord(word: string): string {
  return /^[A-Za-z0-9_./:=%@,+-]+$/u.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

export function capitalized(name: string): string {
  return `${name.charAt(0).toUpperCase()}${name.slice(1)}`;
}

/** 41250 → `41,250`, in every locale. */
export function grouped(count: number | string): string {
  return String(count).replaceAll(/\B(?=(?:\d{3})+$)/gu, ',');
}
