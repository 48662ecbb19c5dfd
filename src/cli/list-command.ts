/** Declares the verb `list`; verbs/list.ts has the implementation, which is imported when it is needed. */
import type { Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { ListFlags, Surroundings } from '../terminal/surroundings.ts';

/** Declares `orrery list`. */
export function addList(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('list')
    .description('list the scenarios of this folder and those that ship with Orrery')
    .argument('[text]', 'list only scenarios with this text in their name, path or description')
    .option('--json', 'print the list as one line of JSON')
    .addHelpText(
      'after',
      examples(
        ['list every scenario that can be run by name', 'orrery list'],
        ['list the scenarios about Byzantine nodes, for a script', 'orrery list byzantine --json'],
      ),
    )
    .action(async (text: string | undefined, flags: ListFlags) => {
      const { list } = await import('./verbs/list.ts');
      end(await list(text, flags, surroundings));
    });
}
