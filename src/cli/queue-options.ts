/** The flags for the queue of a hunt and its time limits; shared by `hunt` and `hunt-worker`. */
import { InvalidArgumentError, Option } from 'commander';
import { dimensions, readQuantity } from '../kernel/text/units.ts';

/** Parses a duration such as 20s into milliseconds. */
export function parseDuration(text: string): number {
  const us = readQuantity(text, dimensions.duration);
  if (us === undefined) throw new InvalidArgumentError(`expected ${dimensions.duration.form}.`);
  return us / 1_000;
}

/** Limits for the time after which a silent worker counts as gone. pg-boss allows no heartbeat below the minimum. */
const takeOverMs = { min: 10_000, max: 3_600_000 } as const;

function parseTakeOver(text: string): number {
  const ms = parseDuration(text);
  const isValid = ms >= takeOverMs.min && ms <= takeOverMs.max && ms % 1_000 === 0;
  if (!isValid) throw new InvalidArgumentError('expected whole seconds, from 10s to 1h.');
  return ms;
}

export const queueOption = (): Option =>
  new Option(
    '--queue <address>',
    'distribute runs through a queue: postgres://… or pglite:FOLDER (default: the variable ORRERY_QUEUE)',
  );
export const connectOption = (): Option =>
  new Option('--connect-within <duration>', 'timeout for the first connection to the queue')
    .argParser(parseDuration)
    .default(10_000, '10s');
export const takeOverOption = (): Option =>
  new Option('--take-over-after <duration>', 'how long a worker may be silent before others take its work')
    .argParser(parseTakeOver)
    .default(20_000, '20s');
