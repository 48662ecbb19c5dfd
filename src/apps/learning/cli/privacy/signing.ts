/** `orrery privacy key` and `withdraw`, which a person runs, and the keys that signed consents name. */
import { generateKeyPairSync } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { toHex } from '../../../../kernel/encoding/bytes.ts';
import { identityFileName, readKey } from '../../../../live/node/storage/identity.ts';
import { primitivesNode } from '../../../../platform/primitives.ts';
import { signWithdrawal } from '../../../../protocols/personal-data/signatures.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { now, readOneConsent, writeLines, writePrivately } from './document-files.ts';
import { findWorkerFolder, refusalOf } from './worker-folder.ts';

/** The secret in a key file. Throws `CommandRefused`. */
export function readSecret(file: string): Uint8Array {
  try {
    return readKey(file);
  } catch (error) {
    throw refusalOf(error);
  }
}

const publicKeyIn = (file: string): string => toHex(primitivesNode.verifyingKey(readSecret(file)));

/** The public key of a site, which is given in hexadecimal or by its node's folder. Throws `CommandRefused`. */
export function siteKeyOf(given: string): string {
  if (/^[\da-f]{64}$/iu.test(given)) return given.toLowerCase();
  const file = join(findWorkerFolder(given, undefined, true), identityFileName);
  if (existsSync(file)) return publicKeyIn(file);
  throw new CommandRefused(`a signed consent names its node's key, and ${file} is missing: deploy or join first`);
}

/** Prints the public key of a key file, which it makes if there is none, or of a site. */
export function showKey(path: string, flags: { readonly site?: boolean }, { terminal }: Surroundings): number {
  if (flags.site !== true && !existsSync(path)) {
    writePrivately(path, generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' }).toString());
    terminal.words(`${path} is a new secret key: keep it to yourself. Its public key is:`);
  }
  terminal.result(flags.site === true ? siteKeyOf(path) : publicKeyIn(path));
  return exitCodes.pass;
}

/** Writes the signed withdrawal of the consent in a file. */
export function withdraw(file: string, flags: { key: string; out?: string }, { terminal }: Surroundings): number {
  const consent = readOneConsent(file);
  if (consent.signed?.key !== publicKeyIn(flags.key)) {
    throw new CommandRefused(`${file} was not signed with ${flags.key}: give its key, or ask the site to revoke it`);
  }
  const at = now() > consent.signed.at ? now() : consent.signed.at;
  writeLines([JSON.stringify(signWithdrawal(primitivesNode, readSecret(flags.key), consent, at))], flags.out, terminal);
  terminal.words('Send this withdrawal to the site. It takes effect by `orrery privacy revoke` or `delete` there.');
  return exitCodes.pass;
}
