/** The file of a live vault. */
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { vault as command } from '../../../../src/authoring/actors/define.ts';
import { forgetEntries } from '../../../../src/crypto/acts.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { openLiveVault } from '../../../../src/live/node/host/node-vault.ts';
import { readVaultFile } from '../../../../src/live/node/storage/vault-file.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { lease, planted, speaker } from '../../../support/actors/whispers.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const leasing = command(0, lease.call({ peer: 'peer-00' }));

function written() {
  const folder = temporaryFolder();
  const vault = openLiveVault(speaker, folder, new BlobStore(sha256Node));
  vault.run(leasing);
  return { folder, vault, path: join(folder, 'vault') };
}

test('only its owner can read it, and a forgotten entry is in no file', () => {
  const { folder, vault, path } = written();
  checkWith('fileModes', () => expect(statSync(path).mode & 0o777).toBe(0o600));
  expect(readFileSync(path).includes(Buffer.from(planted.key))).toBe(true);
  vault.run(command(0, forgetEntries.call({ handles: ['key'] })));
  expect(readdirSync(folder)).toEqual(['vault']);
  expect(readFileSync(path, 'hex')).toMatch(/^6f72727661756c7401000000.{8}818267636f756e7465721903e8$/u);
  checkWith('fileModes', () => {
    chmodSync(path, 0o640);
    expect(() => readVaultFile(folder)).toThrow(`run chmod 600 ${path}`);
  });
});

test('a write that was cut short is removed, and one that fails changes nothing', () => {
  const { folder, vault, path } = written();
  const [entries, bytes] = [vault.entries(), readFileSync(path)];
  writeFileSync(`${path}.new`, 'half');
  expect([readVaultFile(folder), readdirSync(folder)]).toEqual([vault.entries('disk'), ['vault']]);
  mkdirSync(`${path}.new`);
  expect(vault.run(leasing)).toMatchObject({ type: 'vaultRefused', call: -1, reason: 'damaged' });
  expect([vault.entries(), readFileSync(path)]).toEqual([entries, bytes]);
});

test('a file that is cut or changed anywhere is refused', () => {
  const { folder, path } = written();
  const bytes = readFileSync(path);
  for (let at = 0; at < bytes.length; at += 1) {
    writeFileSync(path, bytes.subarray(0, at));
    expect(() => readVaultFile(folder)).toThrow(`${path} is damaged`);
    writeFileSync(path, bytes.with(at, bytes[at]! ^ 2));
    expect(() => readVaultFile(folder)).toThrow(
      at >= 8 && at < 12 ? 'this Orrery reads versions 1 and 2' : 'move it away',
    );
  }
});
