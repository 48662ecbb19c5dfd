/** Declares the verb `privacy`; verbs/privacy.ts has the implementation, which is imported when it is needed. */
import { Option } from 'commander';
import type { Command } from 'commander';
import { examples } from './examples.ts';
import type { Surroundings } from './surroundings.ts';
import type { PlanFlags } from './verbs/privacy.ts';

const planExamples = examples(
  ['the cost of 60 epochs of DP-SGD on MNIST', 'orrery privacy plan --samples 60000 --batch 256 --epochs 60 --noise 1.1'],
  ['the noise for 100 rounds with a quarter of the workers', 'orrery privacy plan --sampling-rate 0.25 --steps 100 --epsilon 8'],
);

/** Declares `orrery privacy`. */
export function addPrivacy(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('privacy')
    .description('account for differential privacy')
    .helpCommand(false)
    .addHelpText('after', planExamples)
    .command('plan')
    .description('compute the ε of a planned training, or the noise that keeps it within a budget')
    .option('--samples <n>', 'number of records in the data set')
    .option('--batch <n>', 'expected number of records in a step')
    .addOption(new Option('--sampling-rate <q>', 'probability that a step uses a record; replaces --batch').conflicts('batch'))
    .option('--epochs <number>', 'expected number of times that a record is used')
    .addOption(new Option('--steps <n>', 'number of noisy steps or rounds; replaces --epochs').conflicts('epochs'))
    .option('--noise <number>', 'noise multiplier: the deviation of the noise, divided by the clipping norm')
    .addOption(new Option('--epsilon <number>', 'a budget for which to find the noise').conflicts('noise'))
    .option('--delta <number>', 'δ of the guarantee', '1e-5')
    .addOption(new Option('--accountant <name>', 'privacy loss distribution or Rényi divergences').choices(['pld', 'rdp']).default('pld'))
    .option('--json', 'print the plan as one line of JSON')
    .addHelpText('after', planExamples)
    .action(async (flags: PlanFlags) => {
      const { plan } = await import('./verbs/privacy.ts');
      end(plan(flags, surroundings));
    });
}
