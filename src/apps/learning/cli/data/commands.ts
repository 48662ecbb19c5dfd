/** Declares `orrery data`. Each subcommand imports its implementation when it runs. */
import { Option, type Command } from 'commander';
import { examples } from '../../../../terminal/examples.ts';
import { collect } from '../../../../terminal/shared-options.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import type { Verbs } from '../../../../terminal/verbs.ts';
import type { DataFetchFlags, DataPredictFlags, DataShowFlags } from './flags.ts';

const partitionOption = (): Option =>
  new Option('--partition <name>', 'how samples are divided among workers')
    .choices(['iid', 'dirichlet', 'similarity', 'sorted', 'column', 'files'])
    .default('iid');

/** The options that declare the columns of consent in a table. `privacy` and `market` have them too. */
export const declarationOptions = (): Option[] =>
  [
    new Option('--means-yes <column=answer>', 'an answer with which a person consents; may be repeated'),
    new Option('--means-no <column=answer>', 'an answer with which a person does not consent; may be repeated'),
    new Option(
      '--ignore-column <name>',
      'a column that says nothing about this consent, so that its refusals leave out nobody; may be repeated',
    ),
  ].map((option) => option.argParser(collect));

export const verbs: Verbs = { data: addData };

function addData(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  const data = program
    .command('data')
    .description('list, inspect and download data sets, and predict from a table')
    .helpCommand(false);
  data.addHelpText(
    'after',
    examples(['list the data sets', 'orrery data list'], ['download MNIST', 'orrery data fetch mnist']),
  );
  addList(data, surroundings, end);
  addShow(data, surroundings, end);
  addFetch(data, surroundings, end);
  addPredict(data, surroundings, end);
}

function addList(data: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  data
    .command('list')
    .description('list the data sets and whether their files are present')
    .addHelpText(
      'after',
      examples(
        ['show which data sets are on this machine', 'orrery data list'],
        ['show only those that have not been downloaded', 'orrery data list | grep absent'],
      ),
    )
    .action(async () => {
      const { listData } = await import('./data.ts');
      end(await listData(surroundings));
    });
}

function addShow(data: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  const show = data
    .command('show')
    .description('show how a data set is parsed, and how its samples are divided among workers')
    .argument(
      '<name>',
      'a data set, a file or folder, or csv:FILE, parquet:FILE, jsonl:FILE, numpy:FILE, safetensors:FILE, images:FOLDER',
    )
    .option('--workers <n>', 'number of workers (default: 10, or one per client in the data)')
    .addOption(partitionOption())
    .option('--alpha <number>', 'concentration of the dirichlet partition', '0.5')
    .option('--gamma <number>', 'fraction of samples that the similarity partition assigns at random', '0.5')
    .option('--seed <n>', 'the training seed', '1')
    .option('--label <column>', 'the column, array or .npy file to predict; may be repeated for regression', collect)
    .option(
      '--ignore <column>',
      'a column to exclude from the features, whose refusals of consent still count; may be repeated',
      collect,
      [],
    )
    .option('--text <column>', 'tables: a column of free text for a trainer; may be repeated', collect)
    .option('--person <column>', 'tables: the column that names the person of each row, or off')
    .option('--categories <column>', 'tables: a categorical column; may be repeated', collect, [])
    .option('--verbatim <column>', 'CSV: a column of codes, such as NA or 250.10; may be repeated', collect, [])
    .addOption(new Option('--decimal <mark>', 'CSV: the decimal separator').choices(['point', 'comma']))
    .addOption(
      new Option('--missing <way>', 'how to handle incomplete samples and damaged images').choices([
        'skip',
        'refuse',
        'fill',
      ]),
    )
    .addOption(
      new Option('--predict <what>', 'classification, regression, or the text itself').choices([
        'classes',
        'numbers',
        'text',
      ]),
    )
    .addOption(new Option('--targets <way>', 'how regression targets are scaled').choices(['standardised', 'raw']))
    .addOption(new Option('--features <way>', 'how features are scaled').choices(['standardised', 'raw', 'tokens']))
    .option('--partition-by <column>', 'the column, array or .npy file that names the client of each sample')
    .option('--test-data <path>', 'a file or folder of test data')
    .option('--test-label <array>', 'arrays: the array or .npy file with the labels of the test data')
    .option('--inputs <array>', 'arrays: the array that holds the samples')
    .addOption(new Option('--channels <place>', 'arrays: the position of the channel axis').choices(['first', 'last']))
    .option('--image-size <size>', 'images: resize to this side length, or to HEIGHTxWIDTH')
    .addOption(new Option('--colour <mode>', 'images: one channel or three').choices(['grey', 'rgb']))
    .option('--sites', "print the data's shape as a scenario with dataset: sites declares it")
    .addOption(new Option('--json', 'print the result as one line of JSON'))
    .addHelpText(
      'after',
      examples(
        [
          'show a non-IID partition among 20 workers',
          'orrery data show digits --workers 20 --partition dirichlet --alpha 0.1',
        ],
        ['show how a CSV file is read', 'orrery data show patients.csv --label diagnosis --ignore id'],
      ),
    )
    .action(async (name: string, flags: DataShowFlags) => {
      const { showData } = await import('./data-show.ts');
      end(await showData(name, flags, surroundings));
    });
  for (const option of declarationOptions()) show.addOption(option);
}

function addPredict(data: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  data
    .command('predict')
    .description("print a trained model's prediction for each row of a table or each image, as CSV")
    .argument('<model>', 'a model.safetensors that was trained on a table or on images')
    .argument('<data...>', 'a CSV or Parquet file, or a folder of them; or images, or folders of them')
    .option('--keep <column>', 'a column to copy into the result, such as an id; may be repeated', collect, [])
    .addOption(new Option('--decimal <mark>', 'CSV: the decimal separator').choices(['point', 'comma']))
    .addOption(
      new Option(
        '--missing <way>',
        'for an unknown value, an unfilled gap or a damaged image: leave the prediction empty, or refuse',
      )
        .choices(['skip', 'refuse'])
        .default('skip'),
    )
    .option(
      '--same-unit <column>',
      "a column that has the model's unit, although it seems not to; may be repeated",
      collect,
      [],
    )
    .option('--site <name>', 'the site of all rows, for a model that takes the site as a feature')
    .option('--encode', "print the model's inputs before their scaling, in place of predictions")
    .addHelpText(
      'after',
      examples(
        ['predict with the model of the last run', 'orrery data predict runs/latest/model.safetensors new.csv'],
        ['keep the ids of a partitioned table', 'orrery data predict model.safetensors visits --keep patient_id'],
      ),
    )
    .action(async (model: string, paths: readonly string[], flags: DataPredictFlags) => {
      const { predictTable } = await import('./data-predict.ts');
      end(await predictTable(model, paths, flags, surroundings));
    });
}

function addFetch(data: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  data
    .command('fetch')
    .description('fetch the files of data sets, checked against their published checksums')
    .argument('<names...>', 'names of data sets')
    .option('--from <url>', 'download from this mirror, which must use the same file names')
    .option('--to <dir>', "the download folder (default: orrery/data in the user's cache folder)")
    .addHelpText(
      'after',
      examples(
        ['download MNIST into the cache folder', 'orrery data fetch mnist'],
        ['download it into a folder of the project', 'orrery data fetch mnist --to data'],
      ),
    )
    .action(async (names: readonly string[], flags: DataFetchFlags) => {
      const { fetchData } = await import('./data.ts');
      end(await fetchData(names, flags, surroundings));
    });
}
