/** Checks the parameters of a request one by one; an error names the parameter. */
import { RequestRefused } from './request-refused.ts';

export interface NumberBounds {
  readonly max?: number;
  /** The value where the parameter is left out. */
  readonly otherwise?: number;
}

export class Query {
  readonly #parameters: URLSearchParams;

  constructor(parameters: URLSearchParams) {
    this.#parameters = parameters;
  }

  text(name: string): string | undefined {
    return this.#parameters.get(name) ?? undefined;
  }

  choice<Word extends string>(name: string, words: readonly Word[]): Word {
    const text = this.#parameters.get(name);
    const word = words.find((one) => one === text);
    if (word === undefined) throw new RequestRefused(400, `${name} is one of ${words.join(', ')}`);
    return word;
  }

  /** A whole number from 0 on, or undefined where it is left out. */
  optionalNumber(name: string, max = Number.MAX_SAFE_INTEGER): number | undefined {
    const text = this.#parameters.get(name);
    return text === null ? undefined : wholeNumber(name, text, max);
  }

  number(name: string, { max = Number.MAX_SAFE_INTEGER, otherwise }: NumberBounds = {}): number {
    const value = this.optionalNumber(name, max) ?? otherwise;
    if (value === undefined) throw new RequestRefused(400, `${name} is missing`);
    return value;
  }
}

export function wholeNumber(name: string, text: string, max = Number.MAX_SAFE_INTEGER): number {
  const value = Number(text);
  if (/^\d+$/u.test(text) && value <= max) return value;
  throw new RequestRefused(
    400,
    `${name} is a whole number from 0 to ${max}, and not ${JSON.stringify(text.slice(0, 40))}`,
  );
}
