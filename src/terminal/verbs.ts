/** How a system declares its verbs to the command line. */
import type { Command } from 'commander';
import type { Surroundings } from './surroundings.ts';

/** Adds one verb to the program. `inFull` is false if the command needs only the verb's name and description. */
export type AddVerb = (
  program: Command,
  surroundings: Surroundings,
  end: (exitCode: number) => void,
  inFull: boolean,
) => void;

/**
 * What each commands.ts or command.ts below src/apps exports as `verbs`: top-level verbs by name. `npm run reference`
 * finds these files. Every command loads them, so they must import little.
 *
 * A name of two words, such as `node training`, is a subcommand: its function gets that verb in place of the program.
 */
export type Verbs = Readonly<Record<string, AddVerb>>;
