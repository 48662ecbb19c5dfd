/** Declares the verb `completion`, which prints scripts for the completion of `orrery` commands in a shell. */
import { Argument, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import { exitCodes } from '../terminal/exit-codes.ts';
import type { Surroundings } from '../terminal/surroundings.ts';

export function addCompletion(program: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('completion')
    .description('print a tab-completion script for a shell')
    .addArgument(new Argument('<shell>', 'the target shell').choices(['bash', 'zsh', 'fish']))
    .addHelpText(
      'after',
      examples(
        ['print the script for bash; load it with source <(orrery completion bash)', 'orrery completion bash'],
        ['print the script for fish', 'orrery completion fish'],
      ),
    )
    .action(async (shell: 'bash' | 'zsh' | 'fish') => {
      const { completionScript } = await import('./verbs/installation/completion.ts');
      terminal.result(completionScript(program, shell));
      end(exitCodes.pass);
    });
}
