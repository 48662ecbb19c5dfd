/** The kinds of observations that a program may print. It declares none, so its text has to show them. */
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

/** Packages have many words in quotes, so theirs count only as the value of `kind`. */
const kindFieldPattern = /\bkind["']?:\s*["'`][^"'`\n]{1,80}["'`]/gu;

/** The kinds that the scenarios of this process have asked about. */
const askedKinds = new Set<string>();

/** Those of them that some code may print. A bundle that loses this code keeps them, so its scenario stays valid. */
export const listAskedKindsIn = (code: string): string[] =>
  [...askedKinds].filter((kind) => isQuotedIn(code, kind)).sort();

/** `ownTexts` are those of the program's files outside of packages. */
export function printedKindsOf({ bundle, options }: Program, ownTexts: readonly string[]): PrintedKinds {
  const others = isImage(bundle) ? Object.values(bundle.packages).map((file) => file?.text ?? '') : [bundle.code];
  const code = [...ownTexts, ...others.flatMap((text) => text.match(kindFieldPattern) ?? [])].join('\n');
  const { kinds = [], args = [], env = {} } = options;
  const given = [...kinds, ...(bundle.withheld?.kinds ?? []), ...args, ...Object.values(env)].map(String);
  // A hunt resolves its scenario for each seed.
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
