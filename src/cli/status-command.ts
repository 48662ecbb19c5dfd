/**
 * Declares the verb `status` and its flags; verbs/node/status has the implementation, which is imported when it is
 * needed.
 */
import { Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { StatusFlags, Surroundings } from '../terminal/surroundings.ts';

/** Declares `orrery status`. */
export function addStatus(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('status')
    .description('show the status of live nodes, one per line')
    .argument('[places...]', 'control addresses, or the folder of a deployment (default: 127.0.0.1:7070)')
    .option('--token-file <path>', 'the file with the token of nodes on other machines')
    .addOption(new Option('--json', 'print each line as JSON'))
    .addHelpText(
      'after',
      examples(
        ['show the node on this machine', 'orrery status'],
        ['show all nodes of a deployment as JSON', 'orrery status deployment --json'],
      ),
    )
    .action(async (places: readonly string[], flags: StatusFlags) => {
      const { status } = await import('./verbs/node/status.ts');
      end(await status(places, flags, surroundings));
    });
}
