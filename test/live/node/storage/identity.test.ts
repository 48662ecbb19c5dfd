/** A node's key is made once, for its owner alone, and never written over. */
import { generateKeyPairSync } from 'node:crypto';
import { chmodSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ed25519Pure } from '../../../../src/crypto/ed25519.ts';
import { identityFileName, openIdentity, pemOfSecret } from '../../../../src/live/node/storage/identity.ts';
import { checkWith, skipWithout } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const secret = new Uint8Array(32).fill(7);
const { publicKey } = ed25519Pure.signerOf(secret);
const otherKey = ed25519Pure.signerOf(new Uint8Array(32).fill(8)).publicKey;

const refusal = (...words: string[]) =>
  expect.objectContaining({
    name: 'IdentityRefused',
    message: expect.stringMatching(new RegExp(words.join('.*'), 'su')),
  });

/** A folder whose key file holds some text. */
function folderWith(text: string | Uint8Array, mode = 0o600): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, identityFileName), text, { mode });
  return folder;
}

describe('the key of a node', () => {
  it('is made at first, for its owner alone, and is the same from then on', () => {
    const folder = temporaryFolder();
    const made = openIdentity(folder, {}, { hasLived: false });
    expect(made).toHaveLength(32);
    expect(readdirSync(folder)).toEqual([identityFileName]);
    checkWith('fileModes', () => expect(statSync(join(folder, identityFileName)).mode & 0o777).toBe(0o600));
    expect(readFileSync(join(folder, identityFileName), 'utf8')).toMatch(/^-----BEGIN PRIVATE KEY-----\n/u);
    expect(openIdentity(folder, {}, { hasLived: true })).toEqual(made);
    expect(openIdentity(temporaryFolder(), {}, { hasLived: false })).not.toEqual(made);
  });

  it('comes from the secret of a supervisor, and is held to it and to what others know', () => {
    const folder = temporaryFolder();
    expect(openIdentity(folder, { secret, publicKey }, { hasLived: false })).toEqual(secret);
    expect(openIdentity(folder, { publicKey }, { hasLived: true })).toEqual(secret);
    const before = readFileSync(join(folder, identityFileName));
    expect(() => openIdentity(folder, { publicKey: otherKey }, { hasLived: true })).toThrow(
      refusal('others know this node by', 'nothing was changed'),
    );
    expect(() => openIdentity(folder, { secret: new Uint8Array(32) }, { hasLived: true })).toThrow(
      refusal('a different key from the secret'),
    );
    expect(() => openIdentity(temporaryFolder(), { secret, publicKey: otherKey }, { hasLived: false })).toThrow(
      refusal('the secret that was given has'),
    );
    expect(readFileSync(join(folder, identityFileName))).toEqual(before);
  });

  it('is not made anew where the node is known already', () => {
    const folder = temporaryFolder();
    expect(() => openIdentity(folder, { publicKey }, { hasLived: false })).toThrow(
      refusal('is missing, but others know', 'restore the file'),
    );
    expect(() => openIdentity(folder, {}, { hasLived: true })).toThrow(
      refusal('is missing, but the node has run here before'),
    );
    expect(readdirSync(folder)).toEqual([]);
  });

  it('is refused where others can read it, with the command that mends it', () => {
    skipWithout('fileModes');
    const folder = temporaryFolder();
    const made = openIdentity(folder, {}, { hasLived: false });
    const path = join(folder, identityFileName);
    for (const mode of [0o640, 0o604, 0o620]) {
      chmodSync(path, mode);
      expect(() => openIdentity(folder, {}, { hasLived: true })).toThrow(
        refusal(`mode ${mode.toString(8)}`, `chmod 600 ${path}`),
      );
    }
    chmodSync(path, 0o400);
    expect(openIdentity(folder, {}, { hasLived: true })).toEqual(made);
  });

  const pem = pemOfSecret(secret);
  it.each([
    ['with the line ends of Windows', pem.replaceAll('\n', '\r\n')],
    ['with carriage returns as line ends', pem.replaceAll('\n', '\r')],
    ['on one line', pem.replaceAll('\n', ' ')],
    ['indented below a note', `Recovery key:\n\n${pem.replaceAll(/^/gmu, '    ')}`],
    ['as UTF-16', Buffer.from(`\uFEFF${pem}`, 'utf16le')],
  ])('is read from a copy that was saved %s', (_, text) => {
    expect(openIdentity(folderWith(text), {}, { hasLived: true })).toEqual(secret);
  });

  it('is refused where the file is no such key, and the file stays as it is', () => {
    const { privateKey } = generateKeyPairSync('x25519');
    const ofAnotherKind = privateKey.export({ format: 'pem', type: 'pkcs8' }) as string;
    for (const text of ['', 'no key', ofAnotherKind, ' '.repeat(5_000)]) {
      const folder = folderWith(text);
      expect(() => openIdentity(folder, { secret }, { hasLived: false })).toThrow(refusal('holds no Ed25519 key'));
      expect(readFileSync(join(folder, identityFileName), 'utf8')).toBe(text);
    }
  });

  it('is made where a process was killed while it made one', () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, `${identityFileName}.unfinished`), '-----BEGIN');
    openIdentity(folder, { secret }, { hasLived: false });
    expect(readdirSync(folder)).toEqual([identityFileName]);
  });
});
