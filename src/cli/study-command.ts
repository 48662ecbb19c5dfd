/** Declares the verb `study` and its flags; verbs/study has the implementation, which is imported when it is needed. */
import { Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import { collect, wholeNumberParser } from '../terminal/shared-options.ts';
import type { StudyFlags, Surroundings } from '../terminal/surroundings.ts';

/** More processes than any expected machine has processors. */
const jobsMax = 256;

const parseJobs = wholeNumberParser(1, jobsMax, `jobs are a whole number from 1 to ${jobsMax}.`);

/** Declares `orrery study`. */
export function addStudy(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('study')
    .description('run a parameter sweep over several seeds, and plot the results')
    .argument('[files...]', 'study files (.yaml)')
    .option('--out <dir>', 'folder of the results (default: studies/<name>)')
    .addOption(new Option('--jobs <n>', 'number of worker processes (default: one per processor)').argParser(parseJobs))
    .option('--seeds <seeds>', 'override the seeds of the file, such as 1..3')
    .addOption(
      new Option('--set <path=value>', 'replace one value of the study file; may be repeated')
        .argParser(collect)
        .default([], 'none'),
    )
    .addOption(
      new Option('--grid <grid>', 'all values, or only those under "small"').choices(['full', 'small']).default('full'),
    )
    .addOption(
      new Option('--world <world>', 'where the runs take place; direct: federated rounds without a network').choices([
        'sim',
        'direct',
      ]),
    )
    .option('--ledger <file>', 'the database of finished runs', 'studies/ledger.sqlite')
    .option('--resume', 'reuse the runs of the last study, although a trainer, project or package may have changed')
    .option('--again', 'repeat runs that are already in the ledger, and compare their traces')
    .option('--gallery <dir>', 'run both grids, and write tables and charts for version control')
    .option('--measures', 'list what a study can measure')
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText(
      'after',
      examples(
        ['try a study on its small grid', 'orrery study sims/cost-against-workers.yaml --grid small'],
        ['list the available measures', 'orrery study --measures'],
      ),
    )
    .action(async (files: readonly string[], flags: StudyFlags) => {
      const { study } = await import('./verbs/study.ts');
      const { orShippedExample } = await import('../terminal/scenario-names.ts');
      end(await study(files.map(orShippedExample), flags, surroundings));
    });
}
