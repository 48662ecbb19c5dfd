/**
 * Declares the verbs `backup` and `restore`; recovery/ has the implementations, which are imported when they are
 * needed.
 */
import { Option, type Command } from 'commander';
import { examples } from '../terminal/examples.ts';
import type { Surroundings } from '../terminal/surroundings.ts';

export interface BackupFlags {
  readonly out?: string;
  readonly unencrypted?: boolean;
  readonly verify?: string;
  readonly node?: readonly string[];
  readonly json?: boolean;
}

export interface RestoreFlags extends Pick<BackupFlags, 'node' | 'json'> {
  readonly rewind?: boolean;
}

const placesWords = 'folders of deployments, or configuration files of nodes (default: the variables ORRERY_NODE_…)';
const passphraseWords = 'ORRERY_BACKUP_KEY_FILE or ORRERY_BACKUP_PASSPHRASE';
const nodeOption = (): Option =>
  new Option('--node <id>', 'only this node; may be repeated').argParser((id, ids: readonly string[] = []) => [
    ...ids,
    id,
  ]);

export function addRecovery(program: Command, surroundings: Surroundings, end: (exitCode: number) => void): void {
  program
    .command('backup')
    .description('copy the keys, records and vaults of live nodes while they run')
    .argument('[places...]', placesWords)
    .option(
      '--out <folder>',
      `the new folder of the backup; it is encrypted with ${passphraseWords}, or else with a file backup.key`,
    )
    .option('--unencrypted', 'write the secret keys without encryption')
    .addOption(nodeOption())
    .addOption(
      new Option('--verify <folder>', 'check every digest of a backup instead, and show its age').conflicts([
        'out',
        'node',
        'unencrypted',
      ]),
    )
    .option('--json', 'print each line as JSON')
    .addHelpText(
      'after',
      examples(
        ['back up the nodes of a deployment that run on this machine', 'orrery backup deployment --out backups/monday'],
        ['check a backup', 'orrery backup --verify backups/monday'],
      ),
    )
    .action(async (places: readonly string[], flags: BackupFlags) => {
      const { backup } = await import('./recovery/backup.ts');
      end(await backup(places, flags, surroundings));
    });
  program
    .command('restore')
    .description('fill the empty folders of stopped nodes from a backup')
    .argument('<backup>', `the folder of the backup; it needs its backup.key, or ${passphraseWords}`)
    .argument('[places...]', placesWords)
    .addOption(nodeOption())
    .addOption(
      new Option(
        '--rewind',
        'restore a whole committee or chain, and give up what it decided after the backup',
      ).conflicts('node'),
    )
    .option('--json', 'print each line as JSON')
    .addHelpText(
      'after',
      examples(
        ['restore one validator while the others run', 'orrery restore backups/monday deployment --node validator-02'],
        ['restore a network that has lost all its disks', 'orrery restore backups/monday deployment --rewind'],
      ),
    )
    .action(async (folder: string, places: readonly string[], flags: RestoreFlags) => {
      const { restore } = await import('./recovery/restore.ts');
      end(await restore(folder, places, flags, surroundings));
    });
}
