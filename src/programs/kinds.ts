/** The kinds of observations that a program may print. It declares none, so its text has to show them. */
import type { PrintedKinds } from '../actors/role-definition.ts';
import { mayMean } from '../kernel/misspelt.ts';
import type { Program } from './program.ts';
import { isReservedKind } from './protocol.ts';

const quotes = ['"', "'", '`'];
const quotedWordPattern = /(?<=["'`])[\w.:/ -]{1,80}(?=\\?["'`])/gu;

function isQuotedIn(code: string, kind: string): boolean {
  const spellings = new Set([kind, JSON.stringify(kind).slice(1, -1)]);
  return [...spellings].some((word) =>
    quotes.some((quote) => code.includes(quote + word + quote) || code.includes(`${quote}${word}\\${quote}`)),
  );
}

export function printedKindsOf({ bundle: { code }, options }: Program): PrintedKinds {
  const { kinds = [], args = [], env = {} } = options;
  const given = [...kinds, ...args, ...Object.values(env)].map(String);
  // A hunt resolves its scenario for each seed.
  const answers = new Map<string, boolean>();
  return {
    has(kind) {
      if (!answers.has(kind)) {
        answers.set(kind, !isReservedKind(kind) && (given.includes(kind) || isQuotedIn(code, kind)));
      }
      return answers.get(kind)!;
    },
    near: (kind) =>
      [...new Set([...given, ...(code.match(quotedWordPattern) ?? [])])].filter((word) => mayMean(kind, word)),
  };
}
