/** The error for a language model, or a text for it, that cannot be used. */
import { printable } from '../../kernel/text/plain-words.ts';
import { ModelRefused } from '../models/model-refused.ts';

/** A language model cannot be used. The message says what is wrong and what to do. */
export class LanguageModelRefused extends ModelRefused {
  static override readonly name = 'LanguageModelRefused';
  override readonly name = 'LanguageModelRefused';

  constructor(message: string) {
    super(message, []);
  }
}

export function refuse(reason: string): never {
  throw new LanguageModelRefused(reason);
}

/** Longer messages of a library are truncated, because they may quote a model's files. */
const reasonMax = 300;

/** Runs a library on a model's files. Its errors become refusals that begin with `what`. */
export function refusingAs<Result>(what: string, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    if (error instanceof LanguageModelRefused) throw error;
    return refuse(`${what}: ${printable((error as Error).message.slice(0, reasonMax).replaceAll(/\s+/gu, ' '))}`);
  }
}
