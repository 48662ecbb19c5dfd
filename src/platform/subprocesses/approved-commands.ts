/**
 * Holds a command to the files that a site's owner has approved. A node may start the command again hours after it has
 * checked them, so each start repeats the check.
 */
import { resolve } from 'node:path';

/** Says why a command must not start now; undefined if it may. */
type CommandCheck = () => string | undefined;

const checks = new Map<string, CommandCheck>();

const keyOf = (command: string, folder: string): string => JSON.stringify([command, resolve(folder)]);

/** From now on, the command starts in this folder only if the check allows it. */
export function holdCommand(command: string, folder: string, check: CommandCheck): void {
  checks.set(keyOf(command, folder), check);
}

/** Why a command must not start now; undefined if it may, or needs no approval. */
export const whyNotStarted = (command: string, folder: string): string | undefined =>
  checks.get(keyOf(command, folder))?.();
