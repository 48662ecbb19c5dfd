/** Reads the value of a flag that names a port. */
import { InvalidArgumentError } from 'commander';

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
