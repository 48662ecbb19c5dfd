/**
 * `orrery node join`: makes the site's key, redeems its invitation, and writes roster.json and node.yaml.
 *
 * The key is on the disk before the registrar hears of it, and the registrar answers the same key again. So the command
 * can be repeated after a kill at any point. It receives no code and no scenario. In the folder of a former member it
 * replaces the key and the id, and keeps the rest (membership/rejoin.ts).
 */
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { withSettings } from '../../deploy/kept-settings.ts';
import { toHex } from '../../kernel/bytes.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { shellWord } from '../../kernel/plain-words.ts';
import type { RecoveryRule } from '../../kernel/recovery.ts';
import { identityFileName, openIdentity } from '../../live/node/storage/identity.ts';
import { nodeFileNames } from '../../live/node/storage/node-folder.ts';
import { lockFolder, refuseHalfRestored } from '../../live/node/storage/open-node-folder.ts';
import { NodeFolderRefused } from '../../live/node/storage/refused.ts';
import { peekVaultFile } from '../../live/node/storage/vault-file.ts';
import { transportOptionsOf } from '../../live/service/load-node.ts';
import { parseInvitation, type Invitation } from '../../live/service/membership/invitation.ts';
import { InvitationSpent, isStillMember, redeem, type Applicant } from '../../live/service/membership/redeem.ts';
import { findEarlierMembership, Rejoining, type EarlierMembership } from '../../live/service/membership/rejoin.ts';
import {
  networkKeyOf,
  parseSignedRoster,
  signedRosterText,
  type SignedRoster,
} from '../../live/service/membership/signed-roster.ts';
import { readNodeConfiguration, type NodeConfiguration } from '../../live/service/node-configuration.ts';
import { flagOf, nodeKeyNames, nodeKeys } from '../../live/service/node-keys.ts';
import type { NodeFlags } from '../../live/service/node-layers.ts';
import { NodeRefused } from '../../live/service/node-refused.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { gitIgnoreName, keepFileOutOfGit, keepFolderOutOfGit } from '../../platform/git-ignore.ts';
import { orRefuse } from '../../platform/refused.ts';
import { createFile, replaceFile } from '../../platform/whole-file.ts';
import { readText } from '../../scenario/load.ts';
import type { Problem } from '../../scenario/problems.ts';
import { systemsOnDemand } from '../../scenario/systems-on-demand.ts';
import { yamlText } from '../../scenario/yaml-text.ts';
import { CommandRefused } from '../../terminal/command-refused.ts';
import { contentOf } from '../../terminal/deployment-record.ts';
import { exitCodes } from '../../terminal/exit-codes.ts';
import type { NodeVerbFlags } from '../../terminal/surroundings.ts';
import type { Terminal } from '../../terminal/terminal.ts';
import { refusalOfProblems } from './registrar-client.ts';

/** What one call of the command works with. */
interface Joining {
  readonly invitation: Invitation;
  readonly configuration: NodeConfiguration;
  readonly terminal: Terminal;
  /** Writes node.yaml. */
  readonly saveSettings: () => void;
}

export async function joinNetwork(file: string, flags: NodeVerbFlags, terminal: Terminal): Promise<number> {
  const { config = 'node.yaml', ...given } = flags;
  const invitation = await readInvitation(file);
  checkFlags(given);
  ignoreInvitation(file, terminal);

  try {
    const { earlier, ...settings } = await planSettings(config, given, invitation);
    const joining = { ...settings, invitation, terminal };
    const secret = await (earlier === undefined ? joinFirst(joining) : joinAgain(joining, earlier));
    terminal.result(
      `${invitation.node} has joined with the public key ${toHex(ed25519Node.signerOf(secret).publicKey)}.`,
    );
    terminal.words(`Its secret key stays in ${settings.configuration.data}. Start it:`);
  } catch (error) {
    const isRefusal = error instanceof NodeRefused || error instanceof NodeFolderRefused;
    throw isRefusal ? new CommandRefused(error.message) : error;
  }
  terminal.words(`  npx orrery node --config ${shellWord(config)}`);
  return exitCodes.pass;
}

/** An invitation is a secret until it is used. One from a pipe has no file. */
function ignoreInvitation(file: string, terminal: Terminal): void {
  try {
    if (statSync(file).isFile()) keepFileOutOfGit(realpathSync(file));
  } catch {
    terminal.words(`warning: no ${gitIgnoreName} can be written beside ${file}: keep that file out of git.`);
  }
}

type Planned = Pick<Joining, 'configuration' | 'saveSettings'> & { readonly earlier: EarlierMembership | undefined };

async function configurationOf(flags: NodeFlags, file?: string): Promise<NodeConfiguration> {
  const read = await readNodeConfiguration({ file, flags, environment: {}, hostname: '' });
  if (read.kind === 'refused') throw refusalOfProblems(read.problems);
  return read.configuration;
}

/** Decides what node.yaml will say. An existing one changes only if its node joins again. */
async function planSettings(config: string, given: NodeFlags, invitation: Invitation): Promise<Planned> {
  const { node: id } = invitation;
  const folder = dirname(config);
  const roster = join(folder, 'roster.json');
  const found = contentOf(config)?.toString();
  if (found === undefined) {
    // A site listens on no port unless it is told to, so several can share a machine. `data` may be a folder of its own.
    const flags = { id, roster, data: join(folder, id), listen: [], control: 'off', ...given };
    const configuration = { ...(await configurationOf(flags)), ...(given.listen === undefined && { listen: [] }) };
    const saveSettings = (): void => createFile(config, yamlText(settingsOf(flags, folder)), { flush: true });
    return { configuration, saveSettings, earlier: findEarlierMembership(configuration, invitation) };
  }

  const advice = `edit it if this site has joined already. ${secondSiteAdvice}`;
  const refusal = new CommandRefused(`${config} exists with other settings, and stays as it is: ${advice}`);
  const read = await readNodeConfiguration({ file: config, flags: {}, environment: {}, hostname: '' });
  if (read.kind === 'refused') throw refusal;
  const { data } = read.configuration;
  if (resolve(String(given.data ?? data)) !== resolve(data)) throw refusal;

  const earlier = findEarlierMembership(read.configuration, invitation);
  // Other nodes of the earlier network may share its roster's file.
  const flags = { id, ...(earlier && { data }), ...(earlier?.changesNetwork === true && { roster }), ...given };
  const text = withSettings(found, settingsOf(flags, folder));
  if (earlier === undefined && text !== found) throw refusal;

  const saveSettings = (): void => {
    if (text !== found) replaceFile(config, text, { flush: true });
  };
  return { configuration: await configurationOf(flags, config), saveSettings, earlier };
}

const secondSiteAdvice = 'A second node, with other data, joins with --config FOLDER/node.yaml';

/** Gives the site's secret key, once its public one is in the roster's file. */
async function joinFirst(joining: Joining): Promise<Uint8Array> {
  const { invitation, configuration } = joining;
  const { data, roster: file } = configuration;
  const earlierVersion = versionAt(file, invitation, false);
  const applicant = applicantOf(joining);

  const hadFolder = existsSync(resolve(data));
  orRefuse('make', data, () => mkdirSync(data, { recursive: true, mode: 0o700 }));
  keepFolderOutOfGit(data, nodeFileNames);
  const secret = openIdentity(data, {}, false);
  const roster = await redeem(invitation, { ...applicant, secret }).catch((error: unknown) => {
    if (error instanceof InvitationSpent && !hadFolder) removeUnusedKey(data);
    throw error;
  });

  saveRoster(file, roster, earlierVersion);
  joining.saveSettings();
  return secret;
}

/** The same in the folder of a former member. Its key and files stay in use until the registrar has taken the new key. */
async function joinAgain(joining: Joining, earlier: EarlierMembership): Promise<Uint8Array> {
  const { invitation, configuration, terminal } = joining;
  const { data, roster: file } = configuration;
  const applicant = applicantOf(joining);
  const rule = await recoveryRuleOf(invitation.node);
  await refuseNeededMember(joining, earlier, applicant);

  const unlock = lockFolder(data);
  try {
    // What could fail later must fail before the invitation is spent.
    refuseHalfRestored(data);
    versionAt(file, invitation, earlier.changesNetwork);
    if (earlier.changesNetwork) peekVaultFile(data);

    const rejoining = new Rejoining(data, invitation);
    rejoining.begin();
    const secret = openIdentity(rejoining.keyFolder, {}, false);
    const roster = await redeem(invitation, { ...applicant, secret });

    rejoining.setAside(earlier, rule);
    saveRoster(file, roster, versionAt(file, invitation, earlier.changesNetwork));
    joining.saveSettings();
    rejoining.finish();
    terminal.words(
      `The site keeps its settings and its privacy account. Its earlier files are in ${rejoining.archive}.`,
    );
    return secret;
  } finally {
    unlock();
  }
}

/** An invitation that was meant for a further node must not end the membership of this one. */
async function refuseNeededMember(
  { invitation, configuration: { data } }: Joining,
  { member, changesNetwork }: EarlierMembership,
  applicant: Omit<Applicant, 'secret'>,
): Promise<void> {
  if (member === undefined) return;

  const owner = `${data} is the folder of ${member.id}`;
  if (member.isRegistrar || roleOf(member.id) !== roleOf(invitation.node)) {
    throw new CommandRefused(`${owner}, which cannot become ${invitation.node}. ${secondSiteAdvice}`);
  }
  if (!changesNetwork && (await isStillMember(invitation, { ...applicant, secret: member.secret }))) {
    throw new CommandRefused(`${owner}, which is still a member: have it removed first. ${secondSiteAdvice}`);
  }
}

const roleOf = (id: NodeId): string => parseNodeId(id)!.role;

/** Undefined for a user's role, whose code `join` does not load. */
async function recoveryRuleOf(id: NodeId): Promise<RecoveryRule | undefined> {
  const system = await systemsOnDemand.find(({ roleNames }) => roleNames.includes(roleOf(id)))?.load();
  return system?.roles.find(({ name }) => name === roleOf(id))?.recovery;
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

/** The flags as the settings of a configuration file in `folder`. */
function settingsOf(flags: NodeFlags, folder: string): Record<string, unknown> {
  const settings = nodeKeyNames.flatMap((name): [string, unknown][] => {
    const value = flags[name];
    if (typeof value !== 'string') return value === undefined ? [] : [[name, value]];
    const { form } = nodeKeys[name];
    if (form === 'path' && !isAbsolute(value)) return [[name, relative(folder, value) || '.']];
    return [[name, form === 'number' && Number.isFinite(Number(value)) ? Number(value) : value]];
  });
  return Object.fromEntries(settings);
}

const isWildcard = (address: string): boolean => /^\/ip[46]\/(?:0\.0\.0\.0|::)\/|\/tcp\/0$/u.test(address);

/** What the site tells the registrar, and how it reaches it. */
function applicantOf({ configuration, terminal }: Joining): Omit<Applicant, 'secret'> {
  const { listen, announce, relay } = configuration;
  const problems: Problem[] = [];
  const { proxy, networkKey } = transportOptionsOf(configuration, problems);
  if (problems.length > 0) throw refusalOfProblems(problems);
  if (announce.length > 0 && listen.length === 0) throw new CommandRefused('--announce needs --listen');

  // A node behind a proxy must not show where it listens.
  const dialable = proxy === undefined ? listen.filter((address) => !isWildcard(address)) : [];
  return {
    signal: terminal.interrupted,
    warn: (line) => terminal.words(`warning: ${line}`),
    hasScenario: configuration.scenario !== '',
    addresses: announce.length > 0 ? announce : dialable,
    usesRelay: relay === 'use',
    route: { ...(proxy && { proxy }), ...(networkKey && { networkKey }) },
  };
}

function saveRoster(file: string, roster: SignedRoster, earlierVersion: number): void {
  if (roster.version > earlierVersion) replaceFile(file, signedRosterText(roster), { flush: true });
}

/** 0 where there is no file. A roster of another network is replaced only for a node that leaves that network. */
function versionAt(file: string, { registrar }: Invitation, changesNetwork: boolean): number {
  const content = contentOf(file);
  if (content === undefined) return 0;

  const roster = parseSignedRoster(String(content));
  if (typeof roster !== 'string' && networkKeyOf(roster) === registrar.publicKey) return roster.version;
  if (typeof roster !== 'string' && changesNetwork) return 0;
  const advice = 'name another file with --roster, and the folder of a site that has joined before with --data';
  throw new CommandRefused(`${file} is no roster of this network, and stays as it is: ${advice}`);
}
