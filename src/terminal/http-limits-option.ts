/** The flag `--http-limits` of the verbs that serve HTTP. */
import { InvalidArgumentError, Option } from 'commander';
import { readHttpSettings } from '../platform/http/limits.ts';

export const httpLimitsOption = (): Option =>
  new Option(
    '--http-limits <limits>',
    'standard (default), published or off, then changes: "published, jobs=4"',
  ).argParser((text) => {
    const read = readHttpSettings(text);
    if (typeof read === 'string') throw new InvalidArgumentError(`${read}.`);
    return read;
  });
