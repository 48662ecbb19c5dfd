/** Declares `orrery market lease`, and what data leases add to `orrery privacy verify`. */
import { Option, type Command } from 'commander';
import type { Surroundings } from '../../../../../terminal/surroundings.ts';
import { repeated, type Verb } from '../../../../chain/cli/commands.ts';
import { partyFlags } from '../party-flags.ts';
import type { LeaseVerifyFlags } from './verify.ts';

const leaseFlags = (): Option[] => [
  new Option('--model <name>', 'softmax, mlp, cnn, or a model that the owner has installed (default: softmax)'),
  new Option('--layers <layers>', 'your own layers, such as "dense 16, relu, dense 2"').conflicts('model'),
  new Option('--loss <name>', 'with --layers: cross-entropy, mse, mae or huber (default: by the data)'),
  new Option('--hidden <n>', 'with --model mlp: the width of its hidden layer (default: 32)'),
  new Option('--start <file>', 'a .safetensors file with the first weights').conflicts('seed'),
  new Option('--require-private', 'lease nothing if the model would not be private (default)'),
  new Option('--no-require-private', 'lease although --start has learned from personal rows'),
  new Option('--seed <n>', 'the seed of the first weights (default: 1)'),
  new Option('--rounds <n>', 'the rounds, each of which is paid by itself (default: 10)'),
  new Option(
    '--local-epochs <n>',
    'the epochs of a round (default: 1; ε/2, up to 20, for a linear model at the default rates)',
  ),
  new Option('--optimizer <name>', 'the optimiser (default: sgd)'),
  new Option(
    '--rate <rate>',
    'the learning rate (default: 0.5; for a linear regression, divided by the default epochs)',
  ),
  new Option('--momentum <share>', 'the momentum of sgd (default: 0)'),
  new Option('--epsilon <epsilon>', "what all rounds together take of each person's budget (default: 2)"),
  new Option('--delta <delta>', 'δ of the guarantee (default: 0.00001)'),
  new Option('--clip <norm>', "the largest norm of a row's gradient (default: 1)"),
  new Option('--sampling-rate <share>', 'the chance that a step takes a person (default: 0.1)'),
  new Option('--name <name>', 'a name for `model` and `cancel`; a new one leases on the same terms once more'),
  new Option('--price-max <amount>', 'the most that a round may cost at one owner (default: any price)'),
  new Option('--timeout <seconds>', 'how long to wait until the owner accepts').default('120'),
  ...partyFlags(),
];

export const leaseVerbs = (): Verb[] => [
  {
    usage: 'lease <products...>',
    about: 'have one model trained privately on data that stays with its owners',
    example: 'vitals --rounds 10 --epsilon 2 --price-max 100',
    flags: leaseFlags,
    load: async () => (await import('./lease.ts')).lease,
  },
];

const subcommand = (parent: Command | undefined, name: string): Command | undefined =>
  parent?.commands.find((command) => command.name() === name);

/** The market builds on learning, so it extends that system's verb. Its action replaces the verb's, and includes it. */
export function extendVerify(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  subcommand(subcommand(program, 'privacy'), 'verify')
    ?.option('--checkpoint <file>', 'follow an artifact, or the folder of `orrery market model`, to its data lease')
    .addOption(repeated('--consent <file>', 'with --checkpoint: check that these manifests are among those of a lease'))
    .action(async (path: string, flags: LeaseVerifyFlags) => {
      end(await (await import('./verify.ts')).verify(path, flags, surroundings));
    });
}
