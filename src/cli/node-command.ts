/** Declares the verb `node` and its flags; verbs/node has the implementation, which is imported when it is needed. */
import type { Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import { addNodeOptions } from '../terminal/node-options.ts';
import type { NodeVerbFlags, Surroundings } from '../terminal/surroundings.ts';
import { addRosterCommands } from './roster-commands.ts';

/** Declares `orrery node`. */
export function addNode(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  const verb = program
    .command('node')
    .description('run one node of a live network until it finishes or is interrupted');
  addNodeOptions(verb)
    .addHelpText(
      'after',
      examples(
        ['start a node from a configuration file', 'orrery node --config node.yaml'],
        [
          'start another node from the same file, with JSON logs',
          'orrery node --config node.yaml --id worker-03 --log json',
        ],
      ),
    )
    .action(async (flags: NodeVerbFlags) => {
      const { node } = await import('./verbs/node.ts');
      end(await node(flags, surroundings));
    });
  addRosterCommands(verb, surroundings, end);
}
