/** Declares the verb `why` and its flags; verbs/why has the implementation, which is imported when it is needed. */
import { InvalidArgumentError, Option } from 'commander';
import type { Command } from 'commander';
import { examples } from './examples.ts';
import type { Surroundings, WhyFlags } from './surroundings.ts';

/** An option whose value is a whole number from 1 to `max`. */
function countOption(flags: string, about: string, max: number, standard?: number): Option {
  const option = new Option(flags, about).argParser((text) => {
    const value = Number(text);
    if (/^\d+$/u.test(text) && value >= 1 && value <= max) return value;
    throw new InvalidArgumentError(`expected a whole number from 1 to ${max}.`);
  });
  return standard === undefined ? option : option.default(standard);
}

function parseSeed(text: string): number {
  const seed = Number(text);
  if (/^\d+$/u.test(text) && Number.isSafeInteger(seed)) return seed;
  throw new InvalidArgumentError('a seed is an integer from 0 to 2^53 − 1.');
}

const collect = (value: string, values: readonly string[]): readonly string[] => [...values, value];

const setOption = (): Option =>
  new Option('--set <path=value>', 'replace one value of the scenario; may be repeated')
    .argParser(collect)
    .default([], 'none');

/** Declares `orrery why`. */
export function addWhy(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('why')
    .description('say what led to a failure, and from when on it was certain')
    .argument('[run]', 'a run folder, a scenario file or name, or "latest" (default: the failure of the latest run or hunt)')
    .addOption(new Option('--seed <n>', 'seed of the run, where the scenario names none (default: 1)').argParser(parseSeed))
    .addOption(setOption())
    .option('--property <name>', 'the broken property to explain (default: the weightiest finding)')
    .addOption(countOption('--depth <n>', 'follow causes back until so many in a row have nothing in common with the failure', 1_000, 4))
    .option('--svg <file>', 'draw what mattered: a line a node, an arrow a message')
    .option('--out <dir>', 'write why.json, why.svg and, with --inevitable, inevitable.svg into a folder')
    .option('--inevitable', 'draw later chance anew at moments of the run, to find from when on the failure was certain')
    .addOption(countOption('--moments <n>', 'moments at which chance is drawn anew', 10_000, 16))
    .addOption(countOption('--redraws <n>', 'runs a moment', 10_000, 20))
    .addOption(countOption('--jobs <n>', 'processes that make these runs (default: one a processor)', 256))
    .addOption(new Option('--json', 'print the graph of causes as one line of JSON'))
    .addOption(new Option('--quiet', 'no progress on standard error'))
    .addHelpText('after', examples(
      ['explain the failure of the latest run or hunt', 'orrery why'],
      ['also find the event that made a failure inevitable', 'orrery why runs/lease/17 --inevitable'],
    ))
    .action(async (run: string | undefined, flags: WhyFlags) => {
      const { why } = await import('./verbs/why.ts');
      const { subjectOf } = await import('./latest-failure.ts');
      end(await why(...await subjectOf('why', run, flags, surroundings.terminal), surroundings));
    });
}
