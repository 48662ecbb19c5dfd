/** Declares the verb `export`; verbs/results/export.ts has the implementation, which is imported when it is needed. */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { ExportFlags, Surroundings } from '../terminal/surroundings.ts';

const formats = ['perfetto', 'shiviz', 'otel', 'jsonl', 'csv', 'tensorboard', 'jepsen'];
const jepsenModels = ['rw-register', 'list-append', 'cas-register', 'set', 'counter', 'queue', 'calls'];

/** The latest date that all export formats can hold, in milliseconds since 1970: in the year 2262. */
const dateMsMax = 9_223_372_036_854;

function parseDate(text: string): number {
  const dateMs = Date.parse(text);
  const isValid = /^\d{4}-\d\d-\d\d(?:T.*)?$/u.test(text) && dateMs > 0 && dateMs <= dateMsMax;
  if (!isValid) {
    throw new InvalidArgumentError('expected a date after 1970, such as 2026-12-17 or 2026-12-17T08:30:00Z.');
  }
  return dateMs;
}

const beginOption = (): Option =>
  new Option('--begin <date>', 'otel and tensorboard: the start date of the run')
    .argParser(parseDate)
    .default(Date.UTC(2_000, 0), '2000-01-01');

export function addExport(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('export')
    .description('export a finished run for another tool')
    .argument('[run]', 'a run folder, or "latest"', 'latest')
    .addOption(new Option('--format <name>', 'the output format').choices(formats).default('perfetto'))
    .option(
      '--out <file>',
      'the file, or - for standard output (default: SCENARIO-SEED with the extension of the format)',
    )
    .addOption(beginOption())
    .addOption(new Option('--model <name>', 'jepsen: the model to write for (default: inferred)').choices(jepsenModels))
    .addOption(
      new Option(
        '--with <name=value>',
        'jepsen: name an operation or a field, as under `with`; may be repeated',
      ).argParser((pair: string, earlier: string[] = []) => [...earlier, pair]),
    )
    .option('--key <key>', 'jepsen: export only the calls on this key')
    .addHelpText(
      'after',
      examples(
        ['export the latest run for Perfetto', 'orrery export'],
        ['print a run as JSON lines', 'orrery export runs/calm/1 --format jsonl --out -'],
      ),
    )
    .action(async (run: string, flags: ExportFlags, command: Command) => {
      if (flags.format !== 'jepsen' && [flags.model, flags.with, flags.key].some((given) => given !== undefined)) {
        command.error('error: --model, --with and --key need --format jepsen');
      }
      const { exportStoredRun } = await import('./verbs/results/export.ts');
      end(await exportStoredRun(run, flags, surroundings));
    });
}
