/**
 * `orrery restore`: checks the backup and every folder, and only then fills the folders by the rules of the nodes'
 * roles.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fromHex } from '../../kernel/encoding/bytes.ts';
import { restoreStorage } from '../../kernel/storage/recovery.ts';
import { printable, printableJson } from '../../kernel/text/plain-words.ts';
import { describeBackup, manifestName, readBackedUp, type BackedUpNode } from '../../live/node/storage/backup.ts';
import { readPassphrase, variablesOf } from '../../live/node/storage/encryption.ts';
import { identityFileName, openIdentity } from '../../live/node/storage/identity.ts';
import {
  beginRestore,
  endRestore,
  fillFolder,
  hasRecords,
  lockEmptyFolder,
} from '../../live/node/storage/node-copy.ts';
import { backupTimeName } from '../../live/node/storage/node-folder.ts';
import { backedUpFiles } from '../../live/service/data/system-files.ts';
import { keptRosterName } from '../../live/service/membership/roster-store.ts';
import { createFile } from '../../platform/whole-file.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { Surroundings } from '../../terminal/surroundings.ts';
import type { RestoreFlags } from '../recovery-commands.ts';
import { configuredNodes, refusingFiles, withoutRule, type ConfiguredNode } from './configured-nodes.ts';
import { folderFilesIn, missingFolderFiles, namesOf, restoreFolderFiles, type FolderFiles } from './folder-files.ts';

type Chosen = ConfiguredNode & { readonly backedUp: BackedUpNode };

function whyRefused({ role, rule, scenario, publicKey, backedUp }: Chosen, nowMs: number): string | undefined {
  if (backedUp.publicKey !== publicKey) {
    return "the backup is of another network, or from before the node's key was replaced: its key is not the one in the roster";
  }
  if (backedUp.scenario !== scenario) {
    return `the backup is of the scenario ${printable(backedUp.scenario)}, not of ${scenario}`;
  }
  if (backedUp.takenAtMs > nowMs) return 'the clock of this machine is earlier than the backup: set it';
  return rule === undefined ? withoutRule(role) : undefined;
}

function check(chosen: readonly Chosen[], rewinds: boolean, nowMs: number): void {
  for (const one of chosen) {
    const why = whyRefused(one, nowMs);
    if (why !== undefined) throw new CommandRefused(`${one.node} cannot be restored: ${why}`);
  }
  if (rewinds) return;
  for (const [role, nodes] of Map.groupBy(chosen, (one) => one.role)) {
    const { rule, nodesOfRole } = nodes[0]!;
    const most = rule!.atOnceMax?.(nodesOfRole) ?? Infinity;
    if (nodes.length <= most) continue;
    if (nodesOfRole === 1) {
      throw new CommandRefused(`the only ${role} loses what it decided after the backup: add --rewind to accept that`);
    }
    const words = `${most} of ${nodesOfRole} nodes of the role ${role} can be restored at one time without loss`;
    const advice = 'choose fewer with --node, or restore all with --rewind and lose what they decided after the backup';
    throw new CommandRefused(`${words}, and these are ${nodes.length}: ${advice}`);
  }
}

/**
 * Refuses if one of the `configured` nodes would survive a rewind that needs them all. Gives warnings about those that
 * it cannot see.
 */
function checkRewind(configured: readonly ConfiguredNode[], chosen: readonly Chosen[]): string[] {
  return [...Map.groupBy(chosen, (one) => one.role)].flatMap(([role, nodes]) => {
    const { rule, nodesOfRole } = nodes[0]!;
    if (rule!.rewindsOnlyAll !== true || nodes.length === nodesOfRole) return [];
    const survivor = configured.find(
      (one) => one.role === role && hasRecords(one.data) && !nodes.some(({ node }) => node === one.node),
    );
    const danger = `a rewound ${role} can sign twice if another keeps its records`;
    const share = `${nodes.length} of ${nodesOfRole} nodes of the role ${role}`;
    if (survivor === undefined) return [`These are ${share}. Start none until all are rewound: ${danger}.`];
    const advice = 'leave out --rewind, or stop all nodes and rewind them from a backup of all';
    throw new CommandRefused(`${survivor.node} has records and is not in the backup, and ${danger}: ${advice}`);
  });
}

/**
 * Peers tell incarnations apart by their numbers, and the backup lacks those that came after it. A node starts less
 * than once a second, so it skips one number for each second since. A later restore of the same backup skips more.
 */
const livesAt = ({ lives, takenAtMs }: BackedUpNode, nowMs: number): number =>
  lives + 1 + Math.ceil((nowMs - takenAtMs) / 1_000);

const markOf = ({ takenAtMs }: BackedUpNode): Uint8Array =>
  new TextEncoder().encode(`${new Date(takenAtMs).toISOString()}\n`);

/** A joined site has its roster from the registrar, and no `deploy` can write it again, so the backup's copy serves. */
function restoreRoster(backup: string, nodes: readonly BackedUpNode[], node: string, file: string): void {
  const backedUp = nodes.find((one) => one.node === node);
  const bytes = backedUp && readBackedUp(backup, backedUp).files?.[keptRosterName];
  if (bytes !== undefined) createFile(file, bytes, { flush: true });
}

/** Writes what the checks need of a network's folder, and returns the files that wait for them. */
function prepareFolder(place: string, files: FolderFiles, tell: (words: string) => void): FolderFiles {
  const { beforeChecks, afterChecks, leftOut } = missingFolderFiles(place, files);
  if (leftOut.length > 0) {
    const why = `${place} does not have the backup's ${files[0]!.path}`;
    tell(`${why}, so files are left out: ${namesOf(leftOut)}. Restore into an empty folder to get them.`);
  }
  restoreFolderFiles(place, beforeChecks, tell);
  return afterChecks;
}

export async function restore(
  folder: string,
  places: readonly string[],
  flags: RestoreFlags,
  { terminal }: Surroundings,
): Promise<number> {
  const described = describeBackup(folder);
  if (described.kind === 'refused' && !existsSync(join(folder, manifestName))) {
    const order = 'Name the backup first, and then the nodes: orrery restore BACKUP DEPLOYMENT';
    throw new CommandRefused(`${folder} is no backup (${described.words}). ${order}`);
  }
  if (described.kind === 'refused') throw new CommandRefused(described.words);
  const isWhole = places.length === 1 && flags.node === undefined;
  const keys = isWhole ? prepareFolder(places[0]!, folderFilesIn(folder, described.nodes), terminal.words) : [];
  const configured = await configuredNodes(places, flags.node, terminal.environment, (node, file) =>
    restoreRoster(folder, described.nodes, node, file),
  );
  const chosen = configured.flatMap((node): Chosen[] => {
    const backedUp = described.nodes.find((one) => one.node === node.node);
    // A stranger's id follows from its key, so the backup of that id has the right one.
    if (backedUp !== undefined) return [{ ...node, publicKey: node.publicKey || backedUp.publicKey, backedUp }];
    if (flags.node !== undefined) throw new CommandRefused(`${folder} has no ${node.node}`);
    terminal.words(`${node.node} is left out: the backup does not have it`);
    return [];
  });
  if (chosen.length === 0) throw new CommandRefused(`${folder} has none of these nodes`);
  const nowMs = Date.now();
  const rewinds = flags.rewind === true;
  check(chosen, rewinds, nowMs);
  const warnings = rewinds ? checkRewind(configured, chosen) : [];
  const passphrase = await refusingFiles(() => readPassphrase('VAULT'));
  const unlocks: (() => void)[] = [];
  try {
    await refusingFiles(async () => {
      for (const { data, publicKey } of chosen) {
        unlocks.push(lockEmptyFolder(data, backedUpFiles));
        if (existsSync(join(data, identityFileName))) {
          openIdentity(data, { publicKey: fromHex(publicKey) }, { hasLived: true });
        }
      }
      if (isWhole) restoreFolderFiles(places[0]!, keys, terminal.words);
      for (const { data } of chosen) beginRestore(data, backedUpFiles);
      for (const { data, rule, publicKey, backedUp } of chosen) {
        const copy = readBackedUp(folder, backedUp);
        const stored = restoreStorage(rule!, copy.stored, { atUs: nowMs * 1_000, rewinds });
        // A node that was restored before, and has kept its mark, still lacks what followed that earlier backup.
        const files = { [backupTimeName]: markOf(backedUp), ...copy.files };
        await fillFolder(data, { ...copy, stored, files }, livesAt(backedUp, nowMs), backedUpFiles);
        // The key comes last: with a key and nothing else, a node would take itself for a new one.
        openIdentity(data, { secret: copy.secret, publicKey: fromHex(publicKey) }, { hasLived: false });
      }
      for (const { data } of chosen) endRestore(data);
      for (const { node, data, rule, backedUp } of chosen) {
        const takenAt = new Date(backedUp.takenAtMs).toISOString();
        const { about } = rule!;
        const words = `${node} is restored in ${data} as of ${takenAt}. It ${about}.`;
        terminal.result(flags.json === true ? printableJson({ node, data, takenAt, rewinds, about }) : words);
      }
    });
  } finally {
    for (const unlock of unlocks) unlock();
  }
  if (
    described.nodes.some(({ isEncrypted, keyFile }) => isEncrypted && keyFile === undefined) &&
    passphrase === undefined
  ) {
    warnings.push(
      `Restored vaults are not encrypted until their nodes start with ${variablesOf('VAULT').join(' or ')}.`,
    );
  }
  for (const { node, data } of chosen.filter(({ hasSite }) => hasSite)) {
    warnings.push(
      `${node} takes no part until you repeat its later erasures, and remove ${join(data, backupTimeName)}.`,
    );
  }
  for (const warning of warnings) terminal.words(warning);
  return exitCodes.pass;
}
