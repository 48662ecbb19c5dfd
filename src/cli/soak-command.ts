/**
 * Declares the verb `soak` and its flags; verbs/run/soak has the implementation, which is imported when it is needed.
 */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { dimensions, readQuantity } from '../kernel/text/units.ts';
import type { Micros } from '../kernel/time.ts';
import { examples } from '../terminal/examples.ts';
import { parseSeed } from '../terminal/shared-options.ts';
import type { Surroundings } from '../terminal/surroundings.ts';

export interface SoakFlags {
  readonly for?: Micros;
  readonly faultEvery?: Micros | 'off';
  readonly seed?: number;
  readonly set: readonly string[];
  readonly work: readonly string[];
  readonly out?: string;
  readonly judge?: string;
  readonly json?: boolean;
  readonly quiet?: boolean;
}

function parseDuration(text: string): Micros {
  const us = readQuantity(text, dimensions.duration);
  if (us === undefined || us < 1_000_000 || us > 240 * 3_600_000_000) {
    throw new InvalidArgumentError('expected a duration from 1s to 240h, such as 90s, 30m or 2h.');
  }
  return us;
}

const repeatableOption = (flags: string, about: string): Option =>
  new Option(flags, about).argParser((value, values: readonly string[]) => [...values, value]).default([], 'none');

/** Declares `orrery soak`. */
export function addSoak(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('soak')
    .description('keep live networks under drawn faults for hours, and judge whether they stay flat')
    .argument(
      '[scenarios...]',
      'scenario files or names, run side by side (default: the shipped networks of all roles)',
    )
    .addOption(new Option('--for <duration>', 'how long the soak lasts (default: 2h)').argParser(parseDuration))
    .addOption(
      new Option(
        '--fault-every <duration>',
        'time between the drawn faults of a network, or "off" (default: 90s)',
      ).argParser((text) => (text === 'off' ? text : parseDuration(text))),
    )
    .addOption(new Option('--seed <n>', 'seed of the faults (default: a random one)').argParser(parseSeed))
    .addOption(repeatableOption('--set <path=value>', 'replace one value of the scenarios; may be repeated'))
    .addOption(repeatableOption('--work <kind>', 'an observation that must keep coming; may be repeated'))
    .option('--out <dir>', 'folder of the soak (default: runs/soak/<seed>)')
    .addOption(
      new Option('--judge <dir>', 'start nothing, and judge a finished, interrupted or running soak').conflicts([
        'for',
        'faultEvery',
        'seed',
        'set',
        'work',
        'out',
      ]),
    )
    .option('--json', 'print the verdict as one line of JSON')
    .option('--quiet', 'no progress on standard error')
    .addHelpText(
      'after',
      examples(
        ['soak all built-in roles for two hours', 'orrery soak'],
        ['soak a network of your own overnight', 'orrery soak scenarios/mine.yaml --for 8h --out runs/night'],
      ),
    )
    .action(async (scenarios: readonly string[], flags: SoakFlags) => {
      const { soak } = await import('./verbs/run/soak.ts');
      end(await soak(scenarios, flags, surroundings));
    });
}
