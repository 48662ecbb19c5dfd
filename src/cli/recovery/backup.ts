/** `orrery backup`: copies nodes one after another, each as it was at one instant, or verifies a backup. */
import { relative } from 'node:path';
import { fromHex } from '../../kernel/encoding/bytes.ts';
import { selectForBackup } from '../../kernel/storage/recovery.ts';
import { counted, printable, printableJson } from '../../kernel/text/plain-words.ts';
import { describeBackup, writeBackup, type BackedUpNode, type NodeToBackUp } from '../../live/node/storage/backup.ts';
import { copyNode, hasRecords } from '../../live/node/storage/node-copy.ts';
import { backedUpFiles } from '../../live/service/data/system-files.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { Surroundings } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import type { BackupFlags } from '../recovery-commands.ts';
import { chooseBackupKey } from './backup-key.ts';
import { configuredNodes, refusingFiles, withoutRule, type ConfiguredNode } from './configured-nodes.ts';
import { asFilesOfNode, folderFilesIn, namesOf, readFolderFiles, type FolderFiles } from './folder-files.ts';

function whyLeftOut({ rule, role, data }: ConfiguredNode): string | undefined {
  if (rule === undefined) return withoutRule(role);
  return hasRecords(data) ? undefined : `it has not run in ${data}`;
}

function* copiesOf(nodes: readonly ConfiguredNode[], folderFiles: FolderFiles): Generator<NodeToBackUp> {
  for (const { node, scenario, publicKey, data, rule } of nodes) {
    const takenAtMs = Date.now();
    const copy = copyNode(data, fromHex(publicKey), backedUpFiles);
    const carriesFolder = node === nodes[0]!.node && folderFiles.length > 0;
    const added = carriesFolder && { files: { ...copy.files, ...asFilesOfNode(folderFiles) } };
    yield {
      node,
      scenario,
      publicKey,
      takenAtMs,
      copy: { ...copy, ...added, stored: selectForBackup(rule!, copy.stored) },
    };
  }
}

export async function backup(
  places: readonly string[],
  flags: BackupFlags,
  { terminal }: Surroundings,
): Promise<number> {
  const { out, verify, json = false } = flags;
  if (verify !== undefined && places.length > 0) {
    throw new CommandRefused('--verify reads only the backup: leave out the other places');
  }
  if (verify !== undefined) return showBackup(verify, json, terminal);
  if (out === undefined) {
    throw new CommandRefused('give --out with a new folder for the backup, or --verify with an existing one');
  }
  const nodes = (await configuredNodes(places, flags.node, terminal.environment)).filter((node) => {
    const why = whyLeftOut(node);
    if (why !== undefined && flags.node !== undefined) {
      throw new CommandRefused(`${node.node} cannot be backed up: ${why}`);
    }
    if (why !== undefined) terminal.words(`${node.node} is left out: ${why}`);
    return why === undefined;
  });
  if (nodes.length === 0) throw new CommandRefused('there is no node to back up');
  const folderFiles = places.length === 1 && flags.node === undefined ? readFolderFiles(places[0]!, nodes) : [];
  const request = { place: places[0], holdsFolder: folderFiles.length > 0, isPlain: flags.unencrypted === true };
  await refusingFiles(() => writeBackup(out, copiesOf(nodes, folderFiles), chooseBackupKey(request)));
  if (folderFiles.length === 0 && nodes.some(({ rule }) => rule?.folderFiles !== undefined)) {
    terminal.words("The backup lacks the secrets of the network's folder. For those, name only that folder.");
  }
  return showBackup(out, json, terminal);
}

function describeEncryption({ isEncrypted, keyFile }: BackedUpNode): string {
  if (isEncrypted !== true) return 'It is not encrypted.';
  if (keyFile === undefined) return 'It is encrypted, and cannot be restored without its passphrase.';
  const key = printable(relative('.', keyFile));
  return `It is encrypted, and cannot be restored without ${key}. Keep a copy of that file on another machine.`;
}

/** Reads the backup from the disk, so a new one is verified too. */
function showBackup(folder: string, json: boolean, terminal: Terminal): number {
  const described = describeBackup(folder);
  if (described.kind === 'refused') throw new CommandRefused(described.words);
  const { nodes, ageMs, isPrivate } = described;
  for (const { node, scenario, takenAtMs } of nodes) {
    const takenAt = new Date(takenAtMs).toISOString();
    terminal.result(
      json ? printableJson({ node, scenario, takenAt }) : `${node.padEnd(14)}  ${printable(scenario)}  ${takenAt}`,
    );
  }
  terminal.words(
    `${folder} is intact: ${counted(nodes.length, 'node')}, ${Math.round(ageMs / 1_000)} s old. It holds their secret keys.`,
  );
  const folderFiles = folderFilesIn(folder, nodes);
  if (folderFiles.length > 0) {
    terminal.words(
      `It also holds ${counted(folderFiles.length, 'file')} of the network's folder: ${namesOf(folderFiles)}.`,
    );
  }
  terminal.words(describeEncryption(nodes[0]!));
  if (!isPrivate) terminal.words(`Other users have access to it: run chmod 700 ${folder}`);
  return exitCodes.pass;
}
