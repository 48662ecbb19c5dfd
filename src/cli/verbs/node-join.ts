/**
 * `orrery node join`: makes the site's key, redeems its invitation, and writes roster.json and node.yaml.
 *
 * The key is on the disk before the registrar hears of it, and the registrar answers the same key again. So the command
 * can be repeated after a kill at any point. It receives no code and no scenario.
 */
import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { toHex } from '../../kernel/bytes.ts';
import { shellWord } from '../../kernel/plain-words.ts';
import { identityFileName, openIdentity } from '../../live/node/storage/identity.ts';
import { nodeFileNames } from '../../live/node/storage/node-folder.ts';
import { NodeFolderRefused } from '../../live/node/storage/refused.ts';
import { transportOptionsOf } from '../../live/service/load-node.ts';
import { parseInvitation, type Invitation } from '../../live/service/membership/invitation.ts';
import { InvitationSpent, redeem } from '../../live/service/membership/redeem.ts';
import { networkKeyOf, parseSignedRoster, signedRosterText } from '../../live/service/membership/signed-roster.ts';
import { readNodeConfiguration, type NodeConfiguration } from '../../live/service/node-configuration.ts';
import { flagOf, nodeKeyNames, nodeKeys } from '../../live/service/node-keys.ts';
import type { NodeFlags } from '../../live/service/node-layers.ts';
import { NodeRefused } from '../../live/service/node-refused.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { gitIgnoreName, keepFolderOutOfGit } from '../../platform/git-ignore.ts';
import { orRefuse } from '../../platform/refused.ts';
import { createFile, replaceFile } from '../../platform/whole-file.ts';
import { readText } from '../../scenario/load.ts';
import type { Problem } from '../../scenario/problems.ts';
import { yamlText } from '../../scenario/yaml-text.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { contentOf } from '../../terminal/deployment-record.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { NodeVerbFlags } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import { refusalOfProblems } from './registrar-client.ts';

export async function joinNetwork(
  file: string,
  { config = 'node.yaml', ...given }: NodeVerbFlags,
  terminal: Terminal,
): Promise<number> {
  const invitation = await readInvitation(file);
  checkFlags(given);
  const folder = dirname(config);
  const { node: id } = invitation;
  // A site listens on no port unless it is told to, so several can share a machine. `data` may be a folder of its own.
  const flags = {
    id,
    roster: join(folder, 'roster.json'),
    data: join(folder, id),
    listen: [],
    control: 'off',
    ...given,
  };
  const read = await readNodeConfiguration({ flags, environment: {}, hostname: '' });
  if (read.kind === 'refused') throw refusalOfProblems(read.problems);
  const configuration = { ...read.configuration, ...(given.listen === undefined && { listen: [] }) };
  const settings = settingsText(flags, folder);
  const found = contentOf(config);
  if (found !== undefined && String(found) !== settings) {
    const advice = 'edit it if this site has joined already, and join in another folder otherwise';
    throw new CommandRefused(`${config} exists with other settings, and stays as it is: ${advice}`);
  }
  const hadFolder = existsSync(resolve(configuration.data));
  const publicKey = await enter(invitation, configuration, terminal).catch((error: unknown) => {
    if (error instanceof InvitationSpent && !hadFolder) removeUnusedKey(configuration.data);
    throw error instanceof NodeRefused || error instanceof NodeFolderRefused
      ? new CommandRefused(error.message)
      : error;
  });
  if (found === undefined) createFile(config, settings, { flush: true });
  terminal.result(`${id} has joined with the public key ${publicKey}.`);
  terminal.words(`Its secret key stays in ${configuration.data}. Start it:`);
  terminal.words(`  npx orrery node --config ${shellWord(config)}`);
  return exitCodes.pass;
}

function removeUnusedKey(folder: string): void {
  const hasOnlyKey = readdirSync(folder).every((name) => name === identityFileName || name === gitIgnoreName);
  if (hasOnlyKey) rmSync(folder, { recursive: true });
}

async function readInvitation(file: string): Promise<Invitation> {
  const read = await readText(file, 'invitation');
  if (read.kind === 'refused') throw refusalOfProblems(read.problems);
  const invitation = parseInvitation(read.text);
  if (typeof invitation !== 'string') return invitation;
  throw new CommandRefused(`${file} ${invitation}: ask the coordinator for the invitation again`);
}

/** Finds mistakes before the invitation is spent. */
function checkFlags(flags: NodeFlags): void {
  for (const name of nodeKeyNames) {
    const value = flags[name];
    if (value === undefined) continue;
    if (['id', 'role', 'index'].includes(name)) {
      throw new CommandRefused(`the invitation names the node: leave out --${name}`);
    }
    const isInput = nodeKeys[name].form === 'path' && name !== 'data' && name !== 'roster';
    if (isInput && !existsSync(String(value))) {
      throw new CommandRefused(`--${flagOf(name)} ${String(value)} does not exist`);
    }
  }
}

/** The flags as a configuration file in `folder`. */
function settingsText(flags: NodeFlags, folder: string): string {
  const settings = nodeKeyNames.flatMap((name): [string, unknown][] => {
    const value = flags[name];
    if (typeof value !== 'string') return value === undefined ? [] : [[name, value]];
    const { form } = nodeKeys[name];
    if (form === 'path' && !isAbsolute(value)) return [[name, relative(folder, value) || '.']];
    return [[name, form === 'number' && Number.isFinite(Number(value)) ? Number(value) : value]];
  });
  return yamlText(Object.fromEntries(settings));
}

const isWildcard = (address: string): boolean => /^\/ip[46]\/(?:0\.0\.0\.0|::)\/|\/tcp\/0$/u.test(address);

/** Gives the site's public key, once it is in the roster's file. */
async function enter(invitation: Invitation, configuration: NodeConfiguration, terminal: Terminal): Promise<string> {
  const { data, roster: file, listen, announce, relay } = configuration;
  const earlierVersion = versionAt(file, invitation);
  const problems: Problem[] = [];
  const { proxy, networkKey } = transportOptionsOf(configuration, problems);
  if (problems.length > 0) throw refusalOfProblems(problems);
  if (announce.length > 0 && listen.length === 0) throw new CommandRefused('--announce needs --listen');
  orRefuse('make', data, () => mkdirSync(data, { recursive: true, mode: 0o700 }));
  keepFolderOutOfGit(data, nodeFileNames);
  const signer = ed25519Node.signerOf(openIdentity(data, {}, false));
  // A node behind a proxy must not show where it listens.
  const dialable = proxy === undefined ? listen.filter((address) => !isWildcard(address)) : [];
  const roster = await redeem(invitation, {
    signer,
    signal: terminal.interrupted,
    warn: (line) => terminal.words(`warning: ${line}`),
    hasScenario: configuration.scenario !== '',
    addresses: announce.length > 0 ? announce : dialable,
    usesRelay: relay === 'use',
    route: { ...(proxy && { proxy }), ...(networkKey && { networkKey }) },
  });
  if (roster.version > earlierVersion) replaceFile(file, signedRosterText(roster), { flush: true });
  return toHex(signer.publicKey);
}

/** 0 where there is no file. Only a roster of the same network may be replaced. */
function versionAt(file: string, { registrar }: Invitation): number {
  const content = contentOf(file);
  if (content === undefined) return 0;
  const roster = parseSignedRoster(String(content));
  if (typeof roster !== 'string' && networkKeyOf(roster) === registrar.publicKey) return roster.version;
  throw new CommandRefused(`${file} is no roster of this network, and stays as it is: join in another folder`);
}
