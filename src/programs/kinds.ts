/**
 * Finds the kinds of observations that a program may print. A program declares none, so they are sought in its source.
 */
import type { PrintedKinds } from '../authoring/actors/role-definition.ts';
import { mayMean } from '../kernel/text/misspelt.ts';
import { isImage, type Program } from './program.ts';
import { isReservedKind } from './protocol.ts';

const quotes = ['"', "'", '`'];
const quotedWordPattern = /(?<=["'`])[\w.:/ -]{1,80}(?=\\?["'`])/gu;

function isQuotedIn(code: string, kind: string): boolean {
  const spellings = new Set([kind, JSON.stringify(kind).slice(1, -1)]);
  return [...spellings].some((word) =>
    quotes.some((quote) => code.includes(quote + word + quote) || code.includes(`${quote}${word}\\${quote}`)),
  );
}

/** Packages contain many quoted words, so a word in a package counts only where it is the value of a key `kind`. */
const kindFieldPattern = /\bkind["']?:\s*["'`][^"'`\n]{1,80}["'`]/gu;

/** The kinds that the scenarios of this process have asked about. */
const askedKinds = new Set<string>();

/**
 * The asked kinds that this code may print. A bundle that leaves the code out still lists them, so that its scenario
 * remains valid.
 */
export const listAskedKindsIn = (code: string): string[] =>
  [...askedKinds].filter((kind) => isQuotedIn(code, kind)).sort();

/** The kinds that a program may print. `ownTexts` are the contents of the program's files outside of packages. */
export function printedKindsOf({ bundle, options }: Program, ownTexts: readonly string[]): PrintedKinds {
  const others = isImage(bundle) ? Object.values(bundle.packages).map((file) => file?.text ?? '') : [bundle.code];
  const code = [...ownTexts, ...others.flatMap((text) => text.match(kindFieldPattern) ?? [])].join('\n');
  const { kinds = [], args = [], env = {} } = options;
  const given = [...kinds, ...(bundle.withheld?.kinds ?? []), ...args, ...Object.values(env)].map(String);
  // The answers are cached, because a hunt resolves its scenario again for each seed.
  const answers = new Map<string, boolean>();
  return {
    has(kind) {
      if (!answers.has(kind)) {
        askedKinds.add(kind);
        answers.set(kind, !isReservedKind(kind) && (given.includes(kind) || isQuotedIn(code, kind)));
      }
      return answers.get(kind)!;
    },
    near: (kind) =>
      [...new Set([...given, ...(code.match(quotedWordPattern) ?? [])])].filter((word) => mayMean(kind, word)),
  };
}
