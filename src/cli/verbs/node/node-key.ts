/** `orrery node key prepare` and `replace`. authoring/protocols/roster/spare-keys.ts explains the design. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { derivePublicKey } from '../../../authoring/protocols/roster/invitation.ts';
import { OperationDeclined } from '../../../authoring/protocols/roster/operation-declined.ts';
import { rosterOperations } from '../../../authoring/protocols/roster/operations.ts';
import { isMember, registrarKeyOf, spareKeysOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import {
  deriveSpareKeys,
  replaceRegistrarKey,
  type ReplacedKey,
} from '../../../authoring/protocols/roster/spare-keys.ts';
import { secretBytes } from '../../../crypto/identity.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { pemOfSecret, readKey } from '../../../live/node/storage/identity.ts';
import { NodeFolderRefused } from '../../../live/node/storage/refused.ts';
import { configVariable } from '../../../live/service/configuration/node-keys.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { keepFileOutOfGit } from '../../../platform/git-ignore.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { createFile } from '../../../platform/whole-file.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { withRegistrar, type RegistrarFlags } from '../../../terminal/registrar-client.ts';
import type { Terminal } from '../../../terminal/terminal.ts';
import { findRegistrarFiles, installKey } from './registrar-files.ts';

/** Runs work whose refusals by a rule or a node's folder are meant for the user. */
function refusing<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (error instanceof OperationDeclined || error instanceof NodeFolderRefused) {
      throw new CommandRefused(error.message);
    }
    throw error;
  }
}

/** The file is on the disk before the roster depends on it, so a command that was killed can be repeated. */
function writeRecoveryKey(file: string): void {
  orRefuse('write', file, () => keepFileOutOfGit(file));
  createFile(file, pemOfSecret(randomBytes(secretBytes)), { mode: 0o600, flush: true });
}

export async function prepareKeys(file: string, flags: RegistrarFlags, terminal: Terminal): Promise<number> {
  const { version } = await withRegistrar(rosterOperations, flags, terminal.environment, async (client) => {
    const { registrar, registrarKeys, nodes } = await client.call('roster.list', {});
    if (!existsSync(file)) {
      if (registrarKeys === undefined) writeRecoveryKey(file);
      else {
        throw new CommandRefused(
          'the roster has spare keys already, and keeps them: name the file of their recovery key',
        );
      }
    }

    const recovery = refusing(() => readKey(file));
    const ownKey = derivePublicKey(recovery, ed25519Node);
    const holder = nodes.find(({ publicKey }) => publicKey === ownKey);
    if (holder !== undefined) {
      throw new CommandRefused(`${file} is the key of a node, and could be stolen with it: name a new file`);
    }

    const firstKey = registrarKeys?.[0] ?? nodes.find(({ id }) => id === registrar)?.publicKey ?? '';
    return client.call('roster.prepareKeys', { keys: deriveSpareKeys(recovery, firstKey, ed25519Node) });
  });
  terminal.result(`Version ${version} of the roster has the spare keys of ${file}.`);
  terminal.words(
    `Whoever holds ${file} can take over the network. Move it off the network's machines, and keep a copy.`,
  );
  terminal.words('Then make new backups: a node is protected only while its roster has the spare keys.');
  return exitCodes.pass;
}

interface ReplaceFlags {
  readonly config?: string | undefined;
  readonly from?: string | undefined;
}

export async function replaceKey(file: string, flags: ReplaceFlags, terminal: Terminal): Promise<number> {
  const place = flags.config ?? (terminal.environment[configVariable] || undefined);
  if (place === undefined) throw new CommandRefused("name the deployment's folder with --config");

  const recovery = refusing(() => readKey(file));
  const files = await findRegistrarFiles(place, { from: flags.from, recovery }, terminal);
  const spare = { recovery, number: files.keyNumber + 1 };
  const replaced = refusing(() => replaceRegistrarKey(files.trusted.roster, spare, ed25519Node));
  refusing(() => installKey(files, replaced));

  report(replaced, `version ${files.trusted.roster.version} in ${files.trusted.file}`, terminal);
  return exitCodes.pass;
}

function report({ roster, expired }: ReplacedKey, source: string, terminal: Terminal): void {
  const { registrar, version, nodes } = roster;
  terminal.result(`${registrar} has the key ${registrarKeyOf(roster)} from version ${version} of the roster.`);
  terminal.result(`The members are those of ${source}. Remove any that you did not admit:`);
  for (const { id, publicKey, addresses = [] } of nodes.filter(isMember)) {
    terminal.result(['', id.padEnd(14), publicKey, ...addresses].join('  '));
  }
  if (expired.length > 0) {
    terminal.words(
      `The open invitations of ${expired.join(', ')} have expired: orrery node invite NODE --out NEW-FILE replaces one.`,
    );
  }
  terminal.words(
    `Start ${registrar}, and the other nodes follow. It has ${counted(spareKeysOf(roster).length, 'spare key')} left.`,
  );
}
