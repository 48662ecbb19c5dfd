/** The options and the parsers of flags that several verbs share. */
import { InvalidArgumentError, Option } from 'commander';

const isPort = (text: string): boolean => /^\d{1,5}$/u.test(text) && Number(text) <= 65_535;

/** A port to listen on, where 0 means any free one. */
export function parsePort(text: string): number {
  if (isPort(text)) return Number(text);
  throw new InvalidArgumentError('expected a port from 0, which means any free one, to 65535.');
}

/** A port that others must know in advance. */
export function parseFixedPort(text: string): number {
  if (isPort(text) && Number(text) > 0) return Number(text);
  throw new InvalidArgumentError('a port is a whole number from 1 to 65535.');
}

/** Parses the value of `--seed`. */
export function parseSeed(text: string): number {
  const seed = Number(text);
  if (/^\d+$/u.test(text) && Number.isSafeInteger(seed)) return seed;
  throw new InvalidArgumentError('a seed is an integer from 0 to 2^53 − 1.');
}

/** A parser of whole numbers from `min` to `max`. It refuses any other text with the sentence `refusal`. */
export function wholeNumberParser(min: number, max: number, refusal: string): (text: string) => number {
  return (text) => {
    const number = Number(text);
    if (/^\d+$/u.test(text) && number >= min && number <= max) return number;
    throw new InvalidArgumentError(refusal);
  };
}

/** Collects the values of an option that may be repeated. */
export const collect = (value: string, values: readonly string[] = []): readonly string[] => [...values, value];

/** The option `--seed` of a verb that makes one run. */
export const seedOption = (): Option =>
  new Option('--seed <n>', 'seed of the run, unless the scenario sets one (default: 1)').argParser(parseSeed);

/** The option `--set` of a verb that reads a scenario. */
export const setOption = (): Option =>
  new Option('--set <path=value>', 'replace one value of the scenario; may be repeated')
    .argParser(collect)
    .default([], 'none');
