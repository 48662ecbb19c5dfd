/** Revokes a consent, or deletes a person, at a node that is running, through its control server. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { ControlClient } from '../../../../live/client/control-client.ts';
import { Declined, NodeApiError } from '../../../../live/client/errors.ts';
import { membersPath } from '../../../../live/node/control/answers.ts';
import { ownerTokenName } from '../../../../live/node/storage/node-folder.ts';
import {
  readNodeConfiguration,
  type NodeConfiguration,
} from '../../../../live/service/configuration/node-configuration.ts';
import { readToken } from '../../../../live/service/configuration/secret-file.ts';
import { readControlAddresses } from '../../../../live/service/control/control-addresses.ts';
import { membersIn } from '../../../../live/service/machine/member-places.ts';
import {
  revocationOperations,
  revocationRefusals,
  siteNotErased,
  type Revocation,
  type RevocationInput,
} from '../../../../protocols/personal-data/revocation.ts';
import { problemText } from '../../../../scenario/problems.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';
import type { SiteLocation } from '../../node/erased-persons.ts';
import { findSiteOf } from '../../node/site-erasure.ts';
import { workerOf } from './worker-folder.ts';

export interface ControlFlags {
  readonly control?: string;
  readonly tokenFile?: string;
}

const otherwise = 'or stop the worker, repeat this command, and start the worker again';

async function configurationBeside(folder: string, { environment }: Terminal): Promise<NodeConfiguration | undefined> {
  const file = join(dirname(resolve(folder)), 'node.yaml');
  if (!existsSync(file)) return undefined;
  const read = await readNodeConfiguration({ file, flags: {}, environment, hostname: hostname() });
  return read.kind !== 'refused' && resolve(read.configuration.data) === resolve(folder)
    ? read.configuration
    : undefined;
}

/** The folder of the process that runs a node: that of its machine, or its own. */
function processFolderOf(folder: string): string {
  const parent = dirname(resolve(folder));
  const isMember = membersIn(parent).includes(basename(resolve(folder))) && existsSync(join(parent, 'node.lock'));
  return isMember ? parent : folder;
}

/** Where the node with this folder has its own data; undefined if it is no site. Throws `FolderRefused`. */
export async function siteOfFolder(folder: string, terminal: Terminal): Promise<SiteLocation | undefined> {
  return findSiteOf(folder, await configurationBeside(processFolderOf(folder), terminal));
}

async function clientOf(
  folder: string,
  flags: ControlFlags,
  terminal: Terminal,
): Promise<ControlClient<typeof revocationOperations>> {
  const processFolder = processFolderOf(folder);
  const isMember = processFolder !== folder;
  const node = await configurationBeside(processFolder, terminal);
  const { host, port } = node?.control ?? {};
  const address = flags.control ?? (host && `${host.includes(':') ? `[${host}]` : host}:${port}`);
  if (address === undefined) {
    throw new CommandRefused(`${folder} is in use, and stays as it is: give its node's --control, ${otherwise}`);
  }
  const read = readControlAddresses(address);
  if (read.kind === 'refused') throw new CommandRefused(read.words);
  const tokenFile = flags.tokenFile ?? node?.tokenFile ?? [join(processFolder, ownerTokenName)].find(existsSync);
  const token = tokenFile === undefined ? undefined : readToken(tokenFile);
  if (token?.kind === 'refused') throw new CommandRefused(problemText(token.problem));
  const url = read.nodes[0]!.address;
  const path = isMember && !url.includes(membersPath) ? membersPath + basename(resolve(folder)) : '';
  return new ControlClient(url + path, { operations: revocationOperations, token: token?.text });
}

/** Revokes consent through the control API of a running node. Throws `CommandRefused` unless the node confirms it. */
export async function revokeAtRunning(
  folder: string,
  input: RevocationInput,
  flags: ControlFlags,
  terminal: Terminal,
): Promise<readonly Revocation[]> {
  const client = await clientOf(folder, flags, terminal);
  try {
    // Another worker may know the same pseudonym, and would confirm a revocation that this one never got.
    const node = workerOf(folder, undefined);
    if ((await client.status()).node !== node) {
      throw new CommandRefused(`another node than ${node} answers at ${client.address}: correct --control`);
    }
    return await client.call('privacy.revoke', input, { signal: terminal.interrupted });
  } catch (error) {
    if (!(error instanceof NodeApiError)) throw error;
    if (error instanceof Declined && error.declined === siteNotErased) throw new CommandRefused(error.message);
    const why = error instanceof Declined ? revocationRefusals[error.declined ?? ''] : undefined;
    if (why !== undefined) throw new CommandRefused(`${folder} is unchanged, because ${why}`);
    throw new CommandRefused(`the revocation is not confirmed (${error.message}): try again, ${otherwise}`);
  }
}
