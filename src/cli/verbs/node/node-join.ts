/**
 * `orrery node join`: makes the site's key, redeems its invitation, and writes roster.json and node.yaml.
 *
 * The key is on the disk before the registrar hears of it, and the registrar answers the same key again. So the command
 * can be repeated after a kill at any point. It receives no code and no scenario. In the folder of a former member it
 * replaces the key and the id, and keeps the rest (membership/rejoin.ts).
 */
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import {
  isInvitationTo,
  parseRosterInvitation,
  type RosterInvitation,
} from '../../../authoring/protocols/roster/invitation.ts';
import { parseRoute, routeFileOf, routeText } from '../../../authoring/protocols/roster/route.ts';
import { signedRosterText, type SignedRoster } from '../../../authoring/protocols/roster/signed-roster.ts';
import { withSettings } from '../../../deploy/kept-settings.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { RecoveryRule } from '../../../kernel/storage/recovery.ts';
import { identityFileName, openIdentity, readKey } from '../../../live/node/storage/identity.ts';
import { guardName, lockFolder, refuseHalfRestored } from '../../../live/node/storage/open-node-folder.ts';
import { NodeFolderInUse, NodeFolderRefused } from '../../../live/node/storage/refused.ts';
import { peekVaultFile } from '../../../live/node/storage/vault-file.ts';
import {
  readNodeConfiguration,
  type NodeConfiguration,
} from '../../../live/service/configuration/node-configuration.ts';
import { flagOf, nodeKeyNames, nodeKeys } from '../../../live/service/configuration/node-keys.ts';
import type { NodeFlags } from '../../../live/service/configuration/node-layers.ts';
import { InvitationSpent, askStanding, redeem, type Applicant } from '../../../live/service/membership/redeem.ts';
import {
  findEarlierMembership,
  findRosterWith,
  Rejoining,
  withPresentKey,
  type EarlierMembership,
} from '../../../live/service/membership/rejoin.ts';
import { parseRosterText } from '../../../live/service/membership/roster-store.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { transportOptionsOf } from '../../../live/service/start/load-node.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { gitIgnoreName, keepFileOutOfGit } from '../../../platform/git-ignore.ts';
import { orRefuse } from '../../../platform/refused.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { createFile, replaceFile } from '../../../platform/whole-file.ts';
import type { Problem } from '../../../scenario/problems.ts';
import { readText } from '../../../scenario/read-text.ts';
import { systemsOnDemand } from '../../../scenario/systems-on-demand.ts';
import { yamlText } from '../../../scenario/text/yaml-text.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { contentOf } from '../../../terminal/deployment-record.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { refusalOfProblems } from '../../../terminal/registrar-client.ts';
import type { NodeVerbFlags } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

export interface JoinFlags extends NodeVerbFlags {
  /** Allows giving up a membership whose removal the registrar has not confirmed. */
  readonly leave?: boolean;
}

/** What one call of the command works with. */
interface Joining {
  readonly invitation: RosterInvitation;
  readonly configuration: NodeConfiguration;
  readonly terminal: Terminal;
  readonly mayLeave: boolean;
  /** Writes node.yaml, and the route if there is one. */
  readonly saveSettings: () => void;
}

export async function joinNetwork(file: string, flags: JoinFlags, terminal: Terminal): Promise<number> {
  const { config = 'node.yaml', leave = false, ...given } = flags;
  const invitation = await readInvitation(file);
  checkFlags(given);
  ignoreInvitation(file, terminal);

  try {
    const { earlier, ...settings } = await planSettings(config, given, invitation);
    const saveRoute = planRoute(invitation, settings.configuration, given);
    const saveSettings = (): void => {
      saveRoute();
      settings.saveSettings();
    };
    const joining = { ...settings, saveSettings, invitation, terminal, mayLeave: leave };
    const secret = await (earlier === undefined ? joinFirst(joining) : joinAgain(joining, earlier));
    terminal.result(
      `${invitation.node} has joined with the public key ${toHex(ed25519Node.signerOf(secret).publicKey)}.`,
    );
    terminal.words(`Its secret key stays in ${settings.configuration.data}. Start it:`);
  } catch (error) {
    const isRefusal = error instanceof NodeRefused || error instanceof NodeFolderRefused;
    throw isRefusal ? new CommandRefused(error.message, { cause: error }) : error;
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
async function planSettings(config: string, given: NodeFlags, invitation: RosterInvitation): Promise<Planned> {
  const { node: id } = invitation;
  const folder = dirname(config);
  const roster = join(folder, 'roster.json');
  // Other nodes of an earlier network may share its roster's file, so that file stays as it is.
  const rosterAfter = (earlier: EarlierMembership | undefined): NodeFlags =>
    earlier?.changesNetwork === true
      ? { roster: join(folder, `roster-${invitation.registrar.publicKey.slice(0, 8)}.json`) }
      : {};
  const found = contentOf(config)?.toString();
  if (found === undefined) {
    // A site listens on no port unless it is told to, so several can share a machine. `data` may be a folder of its own.
    const defaults = { id, roster, data: join(folder, id), listen: [], control: 'off' };
    const earlier = findEarlierMembership(await configurationOf({ ...defaults, ...given }), undefined, invitation);
    const flags = { ...defaults, ...rosterAfter(earlier), ...given };
    const configuration = { ...(await configurationOf(flags)), ...(given.listen === undefined && { listen: [] }) };
    const saveSettings = (): void => createFile(config, yamlText(settingsOf(flags, folder)), { flush: true });
    return { configuration, saveSettings, earlier };
  }

  const advice = `edit it if this site has joined already. ${secondSiteAdvice}`;
  const refusal = new CommandRefused(`${config} exists with other settings, and stays as it is: ${advice}`);
  const read = await readNodeConfiguration({ file: config, flags: {}, environment: {}, hostname: '' });
  if (read.kind === 'refused') throw refusal;
  const { data } = read.configuration;
  if (resolve(String(given.data ?? data)) !== resolve(data)) throw refusal;

  const earlier = findEarlierMembership(read.configuration, read.configuration.id, invitation);
  const flags = { id, ...(earlier && { data }), ...rosterAfter(earlier), ...given };
  const text = withSettings(found, settingsOf(flags, folder));
  if (earlier === undefined && text !== found) throw refusal;

  const saveSettings = (): void => {
    if (text !== found) replaceFile(config, text, { flush: true });
  };
  return { configuration: await configurationOf(flags, config), saveSettings, earlier };
}

/** Returns the function that writes the invitation's route beside the roster. */
function planRoute({ node, route }: RosterInvitation, { roster }: NodeConfiguration, given: NodeFlags): () => void {
  if (route === undefined) return () => {};
  const idle = (['listen', 'announce', 'bootstrap', 'relay'] as const).find((name) => given[name] !== undefined);
  if (idle !== undefined) throw new CommandRefused(`${node} talks only through its carrier: leave out --${idle}`);

  const file = routeFileOf(roster);
  const found = contentOf(file);
  if (found !== undefined && 'problem' in parseRoute(String(found))) {
    throw new CommandRefused(`${file} is no route, and stays as it is: move it away`);
  }
  return () => replaceFile(file, routeText(route), { flush: true });
}

const secondSiteAdvice = 'A second node, with other data, joins with --config FOLDER/node.yaml';

/** Gives the site's secret key, once its public one is in the roster's file. */
async function joinFirst(joining: Joining): Promise<Uint8Array> {
  const { invitation, configuration } = joining;
  const { data, roster: file } = configuration;
  const earlierVersion = versionAt(file, invitation);
  const applicant = applicantOf(joining);

  const hadFolder = existsSync(resolve(data));
  orRefuse('make', data, () => mkdirSync(data, { recursive: true, mode: 0o700 }));
  const unlock = tryLock(data);
  if (unlock === undefined) return repeatBesideNode(joining, earlierVersion);

  let isKeyUnused = false;
  try {
    const secret = openIdentity(data, {}, { hasLived: false });
    const redeemed = withPresentKey(secret, configuration, invitation);
    saveRoster(file, await redeem(redeemed, { ...applicant, secret }), earlierVersion);
    joining.saveSettings();
    return secret;
  } catch (error) {
    isKeyUnused = error instanceof InvitationSpent && !hadFolder;
    throw error;
  } finally {
    unlock();
    if (isKeyUnused) removeUnusedKey(data);
  }
}

/** A dial with the key of a running node would end its session at the registrar, so its own roster is used. */
function repeatBesideNode({ invitation, configuration, saveSettings }: Joining, earlierVersion: number): Uint8Array {
  const keyFile = join(configuration.data, identityFileName);
  if (!existsSync(keyFile)) throw inUse(configuration.data);

  const secret = readKey(keyFile);
  const roster = findRosterWith(secret, configuration, invitation);
  if (roster === undefined) throw inUse(configuration.data);

  saveRoster(configuration.roster, roster, earlierVersion);
  saveSettings();
  return secret;
}

/** Returns the function that unlocks the folder, or undefined if another process has the lock. */
function tryLock(data: string): (() => void) | undefined {
  try {
    return lockFolder(data);
  } catch (error) {
    if (error instanceof NodeFolderInUse) return undefined;
    throw error;
  }
}

const inUse = (data: string): CommandRefused =>
  new CommandRefused(`${data} is in use: stop its node first, if that node is to join again. ${secondSiteAdvice}`);

/** The same in the folder of a former member. Its key and files stay in use until the registrar has taken the new key. */
async function joinAgain(joining: Joining, earlier: EarlierMembership): Promise<Uint8Array> {
  const { invitation, configuration, terminal } = joining;
  const { data, roster: file } = configuration;
  const applicant = applicantOf(joining);
  const rule = await recoveryRuleOf(invitation.node);
  refuseOtherRole(joining, earlier);

  const unlock = tryLock(data);
  if (unlock === undefined) throw inUse(data);
  try {
    const rejoining = new Rejoining(data, invitation);
    if (!rejoining.isUnderWay) await refuseValidMembership(joining, earlier, applicant);

    // What could fail later must fail before the invitation is spent.
    refuseHalfRestored(data);
    versionAt(file, invitation);
    if (earlier.changesNetwork) peekVaultFile(data);

    rejoining.begin();
    const secret = openIdentity(rejoining.keyFolder, {}, { hasLived: false });
    const roster = await redeem(invitation, { ...applicant, secret });

    rejoining.setAside(earlier, rule);
    saveRoster(file, roster, versionAt(file, invitation));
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

function refuseOtherRole(
  { invitation, configuration: { data } }: Joining,
  { id, isRegistrar }: EarlierMembership,
): void {
  if (id === undefined) return;
  if (!isRegistrar && roleOf(id) === roleOf(invitation.node)) return;
  throw new CommandRefused(
    `${data} is the folder of ${id}, which cannot become ${invitation.node}. ${secondSiteAdvice}`,
  );
}

/** An invitation that was meant for a further node must not end the membership of this one. */
async function refuseValidMembership(
  { invitation, configuration: { data }, mayLeave }: Joining,
  { id, mate, secret, changesNetwork }: EarlierMembership,
  applicant: Omit<Applicant, 'secret'>,
): Promise<void> {
  // The registrar accepts the earlier key only over the earlier network, and a carrier also needs the earlier ids.
  const hadMate = mate !== undefined;
  const getsMates = invitation.mates !== undefined;
  const canAsk = secret !== undefined && !changesNetwork && hadMate === getsMates;
  const asEarlier = mate === undefined ? invitation : { ...invitation, node: id!, mates: [mate] };
  const standing = canAsk ? await askStanding(asEarlier, { ...applicant, secret }) : 'unknown';
  const owner = `${data} is the folder of ${id ?? 'a node'}`;
  if (standing === 'member') {
    throw new CommandRefused(`${owner}, which is still a member: have it removed first. ${secondSiteAdvice}`);
  }
  if (standing === 'removed' || mayLeave) return;

  let doubt = 'whose removal the registrar has not confirmed';
  if (secret === undefined) doubt = 'whose key is missing';
  if (changesNetwork) doubt = 'which has joined another network';
  const advice = 'add --leave to give up that membership and keep the privacy account';
  const warning = 'A new folder would give the same rows a new budget';
  throw new CommandRefused(`${owner}, ${doubt}: ${advice}. ${warning}. ${secondSiteAdvice}`);
}

const roleOf = (id: NodeId): string => parseNodeId(id)!.role;

/** Loads the recovery rule of a node's role. Returns undefined for a user's role, whose code `join` does not load. */
async function recoveryRuleOf(id: NodeId): Promise<RecoveryRule | undefined> {
  const system = await systemsOnDemand.find(({ roleNames }) => roleNames.includes(roleOf(id)))?.load();
  return system?.roles.find(({ name }) => name === roleOf(id))?.recovery;
}

function removeUnusedKey(folder: string): void {
  const hasOnlyKey = readdirSync(folder).every((name) => [identityFileName, gitIgnoreName, guardName].includes(name));
  if (hasOnlyKey) rmSync(folder, { recursive: true });
}

async function readInvitation(file: string): Promise<RosterInvitation> {
  const read = await readText(file, 'invitation');
  if (read.kind === 'refused') throw refusalOfProblems(read.problems);
  const invitation = parseRosterInvitation(read.text);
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
function applicantOf({ invitation, configuration, terminal }: Joining): Omit<Applicant, 'secret'> {
  const { listen, announce, relay } = configuration;
  const problems: Problem[] = [];
  const { proxy, networkKey } = transportOptionsOf(configuration, problems);
  if (problems.length > 0) throw refusalOfProblems(problems);
  if (announce.length > 0 && listen.length === 0) throw new CommandRefused('--announce needs --listen');

  // A node behind a proxy must not show where it listens.
  const dialable = proxy === undefined ? listen.filter((address) => !isWildcard(address)) : [];
  const addresses = announce.length > 0 ? announce : dialable;
  const warnings = new Set<string>();
  return {
    signal: terminal.interrupted,
    warn(line) {
      if (!warnings.has(line)) terminal.words(`warning: ${line}`);
      warnings.add(line);
    },
    hasScenario: configuration.scenario !== '',
    addresses: invitation.mates === undefined ? addresses : [],
    usesRelay: relay === 'use',
    route: { ...(proxy && { proxy }), ...(networkKey && { networkKey }) },
  };
}

function saveRoster(file: string, roster: SignedRoster, earlierVersion: number): void {
  if (roster.version > earlierVersion) replaceFile(file, signedRosterText(roster), { flush: true });
}

/** 0 where there is no file. Any file but a roster of this network is refused. */
function versionAt(file: string, invitation: RosterInvitation): number {
  const content = contentOf(file);
  if (content === undefined) return 0;

  const roster = parseRosterText(String(content));
  if (typeof roster !== 'string' && isInvitationTo(roster, invitation)) return roster.version;
  const advice = 'name another file with --roster, and the folder of a site that has joined before with --data';
  throw new CommandRefused(`${file} is no roster of this network, and stays as it is: ${advice}`);
}
