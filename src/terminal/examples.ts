/** The two examples at the end of every `--help`. A test parses each of them with the program. */

/** What a command does, and the command as a shell takes it. */
export type Example = readonly [purpose: string, command: `orrery ${string}`];

/** The text for `command.addHelpText('after', …)`. */
export function examples(first: Example, second: Example): string {
  return ['', 'Examples:', ...[first, second].flatMap(([purpose, command]) => [`  # ${purpose}`, `  ${command}`])].join(
    '\n',
  );
}
