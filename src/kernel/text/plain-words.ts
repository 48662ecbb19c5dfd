/**
 * Small pieces of text for people: what must not reach a terminal raw, counted nouns, and the words
 * of a command to paste.
 *
 * Texts that came from outside (names, keys and values of a scenario) go through `printable` before
 * they appear in a message. Nothing here decides anything.
 */

/**
 * Non-printing characters that could move a terminal's cursor, change its colours, reorder text (Unicode Technical
 * Report 36, "Unicode Security Considerations") or make two names look equal: controls, lone surrogates, line
 * separators, direction marks and zero-width spaces. The joiners of Indic scripts, Persian and emoji are allowed.
 */
const unprintable = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\u200B\u2060\uFEFF]/gu;

/** Nearly all text is of this kind, and is found to be so in a fraction of the time that Unicode's classes take. */
const isPlainAscii = /^[ -~]*$/u;

/**
 * Makes untrusted text safe for one line of a terminal, comment, page or export by replacing non-printing characters.
 */
export function printable(text: string): string {
  return isPlainAscii.test(text) ? text : text.replaceAll(unprintable, '\uFFFD');
}

/** Like `printable`, but keeps line breaks and tabs. */
export function printableLines(text: string): string {
  return text.replaceAll(unprintable, (character) => (character === '\n' || character === '\t' ? character : '\uFFFD'));
}

/** Printable JSON that parses to the same value: non-printing characters are escaped. */
export function printableJson(value: unknown): string {
  return escapedIn(JSON.stringify(value));
}

/** Escapes non-printing characters in text that has them only inside double quotes, such as JSON and YAML. */
export function escapedIn(quoted: string): string {
  return isPlainAscii.test(quoted) ? quoted : quoted.split('\n').map(escapeUnprintable).join('\n');
}

const escapeUnprintable = (text: string): string =>
  text.replaceAll(unprintable, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Whether every character of a text is printable. */
export function isPrintable(text: string): boolean {
  return text.search(unprintable) < 0;
}

/**
 * The first `lengthMax` code units of a text, or one fewer where the cut would split a surrogate pair: UTF-8 cannot
 * hold half of one.
 */
export function truncated(text: string, lengthMax: number): string {
  return text.slice(0, (text.codePointAt(lengthMax - 1) ?? 0) > 0xffff ? lengthMax - 1 : lengthMax);
}

/** A text of at most `lengthMax` code units, which ends in `…` if it was cut. */
export function abridged(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : `${truncated(text, lengthMax - 1)}…`;
}

/** `1 fault`, `2 faults`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/**
 * A word as a POSIX shell reads it back: quoted when it holds anything but harmless characters. A command that is
 * printed for the user takes its namesake in platform/user-shell.ts, which also knows Windows.
 */
export function posixShellWord(word: string): string {
  return /^[A-Za-z0-9_./:=%@,+-]+$/u.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

export function capitalized(name: string): string {
  return `${name.charAt(0).toUpperCase()}${name.slice(1)}`;
}

/** 41250 → `41,250`, in every locale. */
export function groupDigits(count: number | string): string {
  return String(count).replaceAll(/\B(?=(?:\d{3})+$)/gu, ',');
}
