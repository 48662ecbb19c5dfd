/**
 * Declares the verb `init` and its flags; verbs/init/init has the implementation, which is imported when it is needed.
 */
import { Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { Surroundings } from '../terminal/surroundings.ts';
import type { InitFlags } from './verbs/init/init.ts';

/** Folders of `assets/templates`. */
export const templateNames: readonly string[] = ['protocol', 'learning', 'raft'];
/** Projects in Python, which have no roles of their own. */
const trainerTemplateNames = ['lora'];

/** Declares `orrery init`. */
export function addInit(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('init')
    .description('write a new project, or draft the scenario of an existing service; overwrites nothing')
    .argument('[dir]', 'the folder of the project', '.')
    .addOption(
      new Option('--template <name>', "what to start from; `service` in a service's folder")
        .choices([...templateNames, 'program', 'service', ...trainerTemplateNames])
        .default('protocol'),
    )
    .option('--with-bug', 'plant a bug that a plain run misses and a hunt finds')
    .addHelpText(
      'after',
      examples(
        ['start here, with a bug to find', 'orrery init --with-bug'],
        ['find a lost write in an ordinary HTTP service', 'orrery init store --template program'],
      ),
    )
    .action(async (folder: string, flags: InitFlags, command: Command) => {
      const { init } = await import('./verbs/init/init.ts');
      const isDefault = command.getOptionValueSource('template') === 'default';
      end(init(folder, { ...flags, isDefault }, surroundings));
    });
}
