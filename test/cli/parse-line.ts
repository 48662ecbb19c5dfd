/** Parses a command with the command line's own parser, and runs no verb. */
import type { Command } from 'commander';
import { createProgram } from '../../src/cli/program.ts';
import type { Surroundings } from '../../src/terminal/surroundings.ts';

export const newProgram = (argv?: string[]): Command => createProgram({} as Surroundings, () => {}, argv);
export const commandsOf = (command: Command): Command[] => [command, ...command.commands.flatMap(commandsOf)];
export const pathOf = (command: Command): string[] =>
  command.parent === null ? [] : [...pathOf(command.parent), command.name()];

/** The verb that a line selects, and its arguments. Throws for a wrong verb, flag, value or number of arguments. */
export function parseLine(line: string): { verb: string[]; args: string[] } {
  const words = line
    .split(' | ')[0]!
    .match(/"[^"]*"|\S+/gu)!
    .slice(1);
  const program = newProgram(words);
  let selected = { verb: [] as string[], args: [] as string[] };
  for (const command of commandsOf(program)) {
    command.exitOverride().configureOutput({ writeErr: () => {} });
    const runsItself = command.commands.length === 0 || pathOf(command).join(' ') === 'node';
    if (runsItself) command.action(() => void (selected = { verb: pathOf(command), args: command.args }));
  }
  program.parse(words, { from: 'user' });
  return selected;
}
