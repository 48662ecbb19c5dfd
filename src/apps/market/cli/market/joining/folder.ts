/**
 * Creates and inspects the folder of a node that joins an open market with `orrery market join`.
 *
 * node.yaml is written last, so repeating the command completes a folder that an interrupted one has left.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { ValueMap } from '../../../../../kernel/codec.ts';
import { equalBytes } from '../../../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../../../kernel/ids.ts';
import { newStrangerKey, strangerWithKey } from '../../../../../live/node/open/stranger-keys.ts';
import { identityFileName, openIdentity } from '../../../../../live/node/storage/identity.ts';
import { lockFolder } from '../../../../../live/node/storage/open-node-folder.ts';
import { readVaultFile, writeVaultFile } from '../../../../../live/node/storage/vault-file.ts';
import { makeTokenFile, saveKeyFiles, tokenFile } from '../../../../../live/service/network/key-files.ts';
import { rosterText } from '../../../../../live/service/network/roster.ts';
import { ed25519Node } from '../../../../../platform/ed25519.ts';
import { gitIgnoreName } from '../../../../../platform/git-ignore.ts';
import { orRefuse } from '../../../../../platform/refused.ts';
import { isDraft, replaceFile } from '../../../../../platform/whole-file.ts';
import { givenAccountHandle } from '../../../../../protocols/chain/acts.ts';
import { yamlText } from '../../../../../scenario/text/yaml-text.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { keepSecretsOutOfGit } from '../../../../../terminal/deployment-folder.ts';
import { readFile, replaceFile as replaceChainFile } from '../../../../chain/cli/files.ts';
import { asOpenGenesis, nodeWordsIn, type OpenGenesis } from '../../../../chain/cli/gateway.ts';
import { foundersOf } from '../../../../chain/cli/open-genesis.ts';
import { derivedSecret, makeWallet, readWallet, walletWith, type Wallet } from '../../../../chain/cli/wallets.ts';
import { joiningRoles } from './verbs.ts';

const otherFolder = 'name a new folder with --net';

function identityAt(data: string): { readonly id: NodeId; readonly secret: Uint8Array } | undefined {
  if (!existsSync(join(data, identityFileName))) return undefined;
  const secret = openIdentity(data, {}, { hasLived: true });
  const id = strangerWithKey(joiningRoles, ed25519Node.signerOf(secret).publicKey);
  if (id === undefined) throw new CommandRefused(`${data} is the folder of another kind of node: ${otherFolder}`);
  return { id, secret };
}

/** The node and the settings that the folder has. Throws `CommandRefused` if it is not for a stranger of this chain. */
export async function inspectFolder(folder: string, chain: string): Promise<{ id?: NodeId; before: ValueMap }> {
  const names = existsSync(folder) ? orRefuse('read', folder, () => readdirSync(folder)) : [];
  const hasGenesis = names.includes('genesis.json');
  if (hasGenesis && (await readFile('checkpoint', join(folder, 'genesis.json'))).chain !== chain) {
    throw new CommandRefused(`${folder} belongs to another chain, and stays as it is: ${otherFolder}`);
  }
  const identity = hasGenesis ? identityAt(join(folder, 'data')) : undefined;
  const hasSettings = names.includes('node.yaml');
  if (identity !== undefined) {
    return { id: identity.id, before: hasSettings ? nodeWordsIn(join(folder, 'node.yaml')) : {} };
  }
  if (hasGenesis && hasSettings) {
    const advice = 'run `orrery restore`, or get the stake back with `orrery market leave`';
    throw new CommandRefused(`${join(folder, 'data', identityFileName)} is missing: ${advice}`);
  }
  const harmless = new Set(['wallets', gitIgnoreName, ...(hasGenesis ? ['genesis.json', 'data'] : [])]);
  const other = names.find((name) => !harmless.has(name) && !isDraft(name));
  if (other === undefined) return { before: {} };
  throw new CommandRefused(`${folder} holds something else (${other}): ${otherFolder}`);
}

/** The founders whom the folder knows by another key. A chain's digest does not cover the keys of nodes. */
export async function foundersWithNewKeys(folder: string, { network }: OpenGenesis): Promise<NodeId[]> {
  const file = join(folder, 'genesis.json');
  if (!existsSync(file)) return [];
  const { founders } = asOpenGenesis(await readFile('checkpoint', file), file).network;
  const known = new Map(founders.map(({ id, publicKey }) => [id, publicKey]));
  return network.founders
    .filter(({ id, publicKey }) => known.has(id) && known.get(id) !== publicKey)
    .map(({ id }) => id);
}

export interface Contents {
  readonly role: string;
  readonly genesis: OpenGenesis;
  readonly scenarioText: string;
  /** The wallet that `--wallet` names. */
  readonly wallet: Wallet | undefined;
}

/** Makes the node sign for the account of its wallet. Either of them brings the other back if it is lost. */
function shareWallet(folder: string, derived: Uint8Array, { role, wallet: given }: Contents): Wallet {
  const data = join(folder, 'data');
  const file = join(folder, 'wallets', `${role}.wallet`);
  const entries = readVaultFile(data);
  const inVault = entries.find(({ handle }) => handle === givenAccountHandle)?.value;
  const kept = [
    ...(inVault instanceof Uint8Array ? [walletWith(inVault)] : []),
    ...(existsSync(file) ? [readWallet(file)] : []),
  ];
  const [wallet = walletWith(derived), ...others] = [...kept, ...(given ? [given] : [])];
  if (others.some(({ secret }) => !equalBytes(secret, wallet.secret))) {
    throw new CommandRefused(`the node of ${folder} keeps its account ${wallet.account}. For another, ${otherFolder}`);
  }
  if (!existsSync(file)) makeWallet(file, wallet.secret);
  if (inVault !== undefined) return wallet;
  const failure = writeVaultFile(data, [
    ...entries,
    { handle: givenAccountHandle, value: wallet.secret, keep: 'disk' },
  ]);
  if (failure !== undefined) throw new CommandRefused(`the vault in ${data} cannot be written: make room on the disk`);
  return wallet;
}

/** Writes all but the settings. Throws `NodeFolderRefused` if the node runs. */
export async function fillFolder(folder: string, contents: Contents): Promise<{ id: NodeId; account: string }> {
  const { role, genesis, scenarioText } = contents;
  const data = join(folder, 'data');
  keepSecretsOutOfGit(folder);
  const genesisFile = join(folder, 'genesis.json');
  // The genesis marks a new folder as a stranger's, so it comes before `data`.
  if (!existsSync(genesisFile)) await replaceChainFile('checkpoint', genesisFile, genesis);
  orRefuse('make', data, () => mkdirSync(data, { recursive: true, mode: 0o700 }));
  const unlock = lockFolder(data);
  try {
    await replaceChainFile('checkpoint', genesisFile, genesis);
    const { id, secret } = identityAt(data) ?? newStrangerKey(role);
    openIdentity(data, { secret }, { hasLived: false });
    const { account } = shareWallet(folder, derivedSecret(id, secret, 'account'), contents);
    orRefuse('write', folder, () => saveKeyFiles(join(folder, 'keys'), new Map()));
    makeTokenFile(join(folder, 'keys'));
    replaceFile(join(folder, 'chain.yaml'), scenarioText);
    replaceFile(join(folder, 'roster.json'), rosterText(foundersOf(genesis.network)));
    return { id, account };
  } finally {
    unlock();
  }
}

/** The earlier address of the control server, unless another program has taken its port on loopback. */
async function controlAddress(before: unknown): Promise<string> {
  const [, earlier] = /^127\.0\.0\.1:(\d{1,5})$/u.exec(String(before)) ?? [];
  if (typeof before === 'string' && before !== 'off' && earlier === undefined) return before;
  const server = createServer().listen(Number(earlier ?? 0), '127.0.0.1');
  try {
    await once(server, 'listening');
  } catch (error) {
    if (earlier === undefined) throw error;
    return controlAddress(undefined);
  }
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return `127.0.0.1:${port}`;
}

export async function writeSettings(folder: string, id: NodeId, words: ValueMap): Promise<void> {
  const files = { scenario: 'chain.yaml', roster: 'roster.json', data: 'data', tokenFile: `keys/${tokenFile}` };
  const control = await controlAddress(words['control']);
  replaceFile(join(folder, 'node.yaml'), yamlText({ id, ...files, logLevel: 'warn', ...words, control }), {
    flush: true,
  });
}
