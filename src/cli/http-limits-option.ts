/** The flag `--http-limits` of the verbs that serve HTTP. */
import { InvalidArgumentError, Option } from 'commander';
import { readDoorSettings } from '../platform/doors/limits.ts';

export const httpLimitsOption = (): Option =>
  new Option('--http-limits <limits>', 'standard (default), published or off, then changes: "published, jobs=4"').argParser((text) => {
    const read = readDoorSettings(text);
    if (typeof read === 'string') throw new InvalidArgumentError(`${read}.`);
    return read;
  });
