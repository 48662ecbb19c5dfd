/**
 * Declares the verbs that concern a deployment of any system: `ready`, `privacy inventory` and `privacy notice`. The
 * implementations are imported when they are needed.
 */
import { InvalidArgumentError, Option, type Command } from 'commander';
import { examples } from '../../terminal/examples.ts';
import { helpGroups } from '../../terminal/help-layout.ts';
import type { Surroundings } from '../../terminal/surroundings.ts';
import type { Verbs } from '../../terminal/verbs.ts';
import type { InventoryFlags } from './inventory.ts';
import type { NoticeFlags } from './notices.ts';
import type { ReadyFlags } from './ready.ts';

const repeatableOption = (flags: string, about: string): Option =>
  new Option(flags, `${about}; may be repeated`)
    .argParser((value: string, values: readonly string[]) => [...values, value])
    .default([], 'none');

const wholeFrom =
  (least: number) =>
  (text: string): number => {
    if (!/^\d{1,4}$/u.test(text) || Number(text) < least) {
      throw new InvalidArgumentError(`expected a whole number from ${least} to 9999.`);
    }
    return Number(text);
  };

function addReady(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('ready')
    .helpGroup(helpGroups.deploy)
    .description('run the checklist before a launch, and say go or no-go')
    .argument('<places...>', 'the folder of a deployment, or configuration files of nodes')
    .addOption(
      new Option('--faults <n>', 'how many nodes, and machines, may fail at once').argParser(wholeFrom(0)).default(1),
    )
    .addOption(repeatableOption('--control <address>', 'a further control address, such as a forwarded port'))
    .addOption(new Option('--seeds <n>', 'how many runs the simulator makes').argParser(wholeFrom(1)).default(3))
    .addOption(repeatableOption('--set <path=value>', 'replace one value of the scenario, only in the simulator'))
    .addOption(repeatableOption('--backup <folder>', 'a folder of `orrery backup`'))
    .option('--backup-age <time>', 'how old a backup may be', '24h')
    .option('--soak <folder>', 'a folder of `orrery soak`')
    .option('--soak-time <time>', 'how long the soak must have lasted', '2h')
    .option('--release <folder>', 'the signed release that this Orrery was installed from')
    .option('--key <file>', "the public key of the release's publisher")
    .option('--notices <folder>', 'a folder of `orrery privacy notice`')
    .addOption(repeatableOption('--waive <check=reason>', 'go although this check does not pass'))
    .option('--only <checks>', 'run only these checks, such as health,clocks; the verdict is then never go')
    .option('--json', 'print the verdict and all checks as one line of JSON')
    .addHelpText(
      'after',
      examples(
        ['see what a deployment still lacks', 'orrery ready deploy/calm'],
        [
          'accept one machine',
          'orrery ready deploy/calm --backup backups/today --waive "machines=a pilot on one machine"',
        ],
      ),
    )
    .action(async (places: string[], flags: ReadyFlags) =>
      end(await (await import('./ready.ts')).ready(places, flags, surroundings)),
    );
}

function addDisclosures(privacy: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  privacy
    .command('inventory')
    .description('list what nodes store, why, for how long, and how it is deleted')
    .argument('[network]', 'a scenario, or the folder of a deployment (default: all roles)')
    .addOption(repeatableOption('--set <path=value>', 'replace one value of the scenario'))
    .option('--json', 'print the inventory as one line of JSON')
    .addHelpText(
      'after',
      examples(
        ['of a deployment', 'orrery privacy inventory deploy/clinic'],
        ['of all roles, as JSON', 'orrery privacy inventory --json'],
      ),
    )
    .action(async (network: string | undefined, flags: InventoryFlags) => {
      end(await (await import('./inventory.ts')).inventory(network, flags, surroundings));
    });
  privacy
    .command('notice')
    .description('fill the templates of a privacy notice and of terms; they are not legal advice')
    .argument('<network>', 'a scenario, or the folder of a deployment')
    .option('--operator <file>', 'a YAML file with your details; those that it lacks are marked TO FILL')
    .option('--out <folder>', 'where to write privacy-notice.md and terms.md', 'notices')
    .option('--replace', 'replace these files if they exist')
    .addOption(repeatableOption('--set <path=value>', 'replace one value of the scenario'))
    .option('--json', 'print the files and the unfilled fields as one line of JSON')
    .addHelpText(
      'after',
      examples(
        ['for a deployment', 'orrery privacy notice deploy/clinic --operator operator.yaml'],
        ['see which details are needed', 'orrery privacy notice clinic.yaml --out draft'],
      ),
    )
    .action(async (network: string, flags: NoticeFlags) => {
      end(await (await import('./notices.ts')).notice(network, flags, surroundings));
    });
}

export const verbs: Verbs = {
  ready(program, surroundings, end) {
    addReady(program, surroundings, end);
    const privacy = program.commands.find((command) => command.name() === 'privacy');
    if (privacy !== undefined) addDisclosures(privacy, surroundings, end);
  },
};
