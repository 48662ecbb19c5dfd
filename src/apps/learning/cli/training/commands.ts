/** Declares `orrery node training` and its subcommands. */
import type { Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import { asksRegistrar } from '../../../../terminal/node-options.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';

type Name = 'submit' | 'list' | 'wait' | 'stop' | 'fetch';
type Example = readonly [about: string, rest: string];

const asJson = ['--json', 'one line of JSON for each training'] as const;

export const verbs: Verbs = { 'node training': addTrainingCommands };

function addTrainingCommands(node: Command, { terminal }: Surroundings, end: (exitCode: number) => void): void {
  const group = node
    .command('training')
    .description('submit, list, stop and fetch the trainings of a running network, or approve one at a site')
    .addHelpText(
      'after',
      examples(
        ['queue a training', 'orrery node training submit next.yaml --config deployment'],
        ['show all trainings', 'orrery node training list --config deployment'],
      ),
    );
  const declare = (name: Name, first: Example, second: Example): Command => {
    const command = asksRegistrar(group.command(name));
    const line = (rest: string): `orrery ${string}` =>
      `orrery node training ${`${name} ${rest}`.trim()} --config deployment`;
    command.addHelpText('after', examples([first[0], line(first[1])], [second[0], line(second[1])]));
    return command.action(async () => {
      const { withRegistrar } = await import('../../../../terminal/registrar-client.ts');
      const { trainingQueueOperations } = await import('../../../../protocols/learning/training-operations.ts');
      const run = (await import('./requests.ts'))[name];
      const flags = command.optsWithGlobals();
      const argument = command.args[0];
      end(
        await withRegistrar(trainingQueueOperations, flags, terminal.environment, (client) =>
          run({ client, argument, flags, terminal }),
        ),
      );
    });
  };
  declare('submit', ['queue a training', 'next.yaml'], ['and wait for its end', 'next.yaml --wait'])
    .description('prepare a scenario here, and queue it with its code as the next training')
    .argument('<scenario>', 'a scenario file; the roster takes the place of its nodes')
    .option('--set <path=value>', 'replaces one value of the scenario; may be repeated')
    .option('--with-attackers', 'submit it although it makes nodes misbehave, for a drill')
    .option('--without-code', 'send no files of code, because every node has them installed')
    .option('--wait', 'wait until it has ended')
    .option(...asJson);
  declare('list', ['show all trainings', ''], ['the same for a program', '--json'])
    .description('show each training, and which nodes declined it and why')
    .option(...asJson);
  declare('wait', ['wait until the queue is empty', ''], ['wait for the deployed scenario', '1'])
    .description('wait for the end of a training; the exit code is 20 if it fails, or stops without a model')
    .argument('[training]', 'its number or name; by default the last')
    .option(...asJson);
  declare('stop', ['stop the current training', ''], ['take one out of the queue', '3'])
    .description('stop a training after its current round, or take it out of the queue')
    .argument('[training]', 'its number or name; by default the current one')
    .option('--force', 'end it at once, without a model')
    .option(...asJson);
  declare('fetch', ['get the newest model', ''], ['get that of the first training', '1 --out first'])
    .description('copy the model of a training, with its metrics, into a folder')
    .argument('[training]', 'its number or name; by default the last with a model')
    .option('--out <folder>', 'the folder to write (default: models/NAME)');
  addAnswer(group, 'approve', terminal, end).description(
    'at a site: show the training that waits for its owner, or approve it',
  );
  addAnswer(group, 'decline', terminal, end).description(
    'at a site: show the training that waits for its owner, or decline it',
  );
}

function addAnswer(
  group: Command,
  name: 'approve' | 'decline',
  terminal: Terminal,
  end: (exitCode: number) => void,
): Command {
  return group
    .command(name)
    .argument('[training]', 'its number or name; without it, the training is only shown')
    .option('--config <file>', "the site's configuration (default: node.yaml)")
    .addHelpText(
      'after',
      examples(
        ['see what the site is asked to do', `orrery node training ${name}`],
        [`${name} it`, `orrery node training ${name} 2 --config node.yaml`],
      ),
    )
    .action(async (training: string | undefined, _flags: object, command: Command) => {
      const { answerTraining } = await import('./answer.ts');
      end(await answerTraining(training, name === 'approve', command.optsWithGlobals(), terminal));
    });
}
