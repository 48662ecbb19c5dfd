/** Wallets: the Ed25519 key of one account, in a file that only its owner may read. */
import { createPrivateKey, randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { signaturesOf } from '../../../live/node/host/node-vault.ts';
import { readSecret } from '../../../live/service/configuration/secret-file.ts';
import { keyFileOf, readKeyFile } from '../../../live/service/network/key-files.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { primitivesNode } from '../../../platform/primitives.ts';
import { readTextFile } from '../../../platform/text-file.ts';
import { deployedSecret, type KeyUse } from '../../../protocols/chain/acts.ts';
import { problemText } from '../../../scenario/problems.ts';
import { nodeAt, parseSource, plainValue } from '../../../scenario/text/source.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { parseFile, writeNewFile } from './files.ts';
import { folderOf, isDigest, isName, walletFileOf, type Call } from './flags.ts';
import type { Shown } from './outcomes.ts';

export interface Wallet {
  readonly account: string;
  readonly secret: Uint8Array;
  readonly sign: (bytes: Uint8Array) => Uint8Array;
}

/** The wallet of an Ed25519 secret key. Its account is the public key in hex. */
export function walletWith(secret: Uint8Array): Wallet {
  const signer = ed25519Node.signerOf(secret);
  return { account: toHex(signer.publicKey), secret, sign: (bytes) => signer.sign(bytes) };
}

export function readWallet(file: string): Wallet {
  const read = readSecret(file);
  if (read.kind === 'refused') throw new CommandRefused(problemText(read.problem));
  const { account, secret } = parseFile('wallet', file, read.text);
  const wallet = walletWith(fromHex(secret));
  if (wallet.account !== account) {
    throw new CommandRefused(`${file} is damaged: its secret is not its account's. Restore it`);
  }
  return wallet;
}

/** The seed of a node's key. */
export function identityIn(keysFolder: string, node: NodeId): Uint8Array {
  const file = join(keysFolder, keyFileOf(node));
  if (typeof readKeyFile(file) === 'string') throw new CommandRefused(`${file} holds no readable key: restore it`);
  const { d } = createPrivateKey(readFileSync(file)).export({ format: 'jwk' });
  return new Uint8Array(Buffer.from(d!, 'base64url'));
}

/** The secret that a deployed node derives from its identity. */
export function derivedSecret(node: NodeId, identity: Uint8Array, use: KeyUse): Uint8Array {
  const signer = ed25519Node.signerOf(identity);
  const signatures = signaturesOf(node, { sign: (_, bytes) => signer.sign(bytes), verify: () => false });
  return deployedSecret(primitivesNode, signatures, use);
}

/** For a node that shares its account with its owner and has no wallet file: the secret, from the folder `keys`. */
export function nodeSecretOf(name: string, call: Call): Uint8Array | undefined {
  const role = parseNodeId(name)?.role ?? '';
  const keysFolder = join(folderOf(call), 'keys');
  if (!call.views.some(({ sharingRoles }) => sharingRoles.includes(role))) return undefined;
  if (existsSync(walletFileOf(name, call)) || !existsSync(join(keysFolder, keyFileOf(name)))) return undefined;
  return derivedSecret(name, identityIn(keysFolder, name), 'account');
}

/** The wallet that a name or a file stands for. */
export function walletOf(text: string, call: Call): Wallet {
  const secret = nodeSecretOf(text, call);
  return secret === undefined ? readWallet(walletFileOf(text, call)) : walletWith(secret);
}

/** Returns the account. */
export function makeWallet(file: string, secret: Uint8Array = new Uint8Array(randomBytes(32))): string {
  const { account } = walletWith(secret);
  writeNewFile('wallet', file, { account, secret: toHex(secret) });
  return account;
}

/** The account that an argument names: by its digits, by the name of a wallet, or by a wallet's file. */
export function accountOf(text: string, call: Call): string {
  if (isDigest(text)) return text.toLowerCase();
  const file = walletFileOf(text, call);
  if (existsSync(file) || nodeSecretOf(text, call) !== undefined) return walletOf(text, call).account;
  throw new CommandRefused(
    `${printable(text)} is not an account of 64 hex digits, and the wallet ${printable(file)} does not exist`,
  );
}

/**
 * A verb that only reads also takes a name of `ledger.keys` in the network's scenario, such as that of a node without a
 * wallet.
 */
export function accountToRead(text: string, call: Call): string {
  const file = join(folderOf(call), 'chain.yaml');
  const wallet = walletFileOf(text, call);
  if (!isName(text) || existsSync(wallet) || !existsSync(file)) return accountOf(text, call);
  const parsed = parseSource(readTextFile(file), file);
  if (parsed.kind === 'broken') throw new CommandRefused(problemText(parsed.problem));
  const given = nodeAt(parsed.root, ['ledger', 'keys', text, 'account']);
  const account = given && plainValue(given);
  if (typeof account === 'string' && isDigest(account)) return account.toLowerCase();
  throw new CommandRefused(
    `${text} is not a name of \`ledger.keys\` in ${file}, and the wallet ${wallet} does not exist`,
  );
}

export function newKey(call: Call, wallet: string): Shown {
  if (!isName(wallet) && !wallet.endsWith('.wallet')) {
    throw new CommandRefused('a wallet has a name in lower case, such as alice, or a file that ends in .wallet');
  }
  const file = walletFileOf(wallet, call);
  const account = makeWallet(file);
  call.terminal.words(`${file} holds the secret. Back it up: it cannot be made again.`);
  return { json: { account, file }, lines: [account] };
}

export function showKey(call: Call, wallet: string): Shown {
  const file = walletFileOf(wallet, call);
  const { account } = readWallet(file);
  return { json: { account, file }, lines: [account] };
}
