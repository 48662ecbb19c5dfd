/** Tar against the system's `tar`, the STIM container, and bundles between peers. */
import { execFileSync } from 'node:child_process';
import { chmodSync, linkSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ActRefused } from '../../../../src/crypto/acts.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { primitivesNode as primitives } from '../../../../src/platform/primitives.ts';
import { openBox, openStim, sealStim } from '../../../../src/protocols/peers/bundles/stim.ts';
import { readTar, writeTar, type BundleFile } from '../../../../src/protocols/peers/bundles/tar.ts';
import { exportedKey } from '../../../../src/protocols/peers/handshake/acts.ts';
import { session, WorkNetwork } from '../../../support/networks/work-network.ts';
import { skipWithout } from '../../../support/platform.ts';
import { randomBytes } from '../../../support/random.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { readVectors } from '../../../support/values/vectors.ts';

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const file = (path: string, text = 'content'): BundleFile => ({ path, bytes: utf8(text) });
const files = [
  file('a.txt'),
  file(`${'d'.repeat(90)}/${'e'.repeat(60)}`, 'x'.repeat(512)),
  file('empty', ''),
  file('größe/b'),
];
const sealer = { primitives, random: (bytes: number) => randomBytes(bytes) };

function packed(options: readonly string[], prepare: (folder: string) => void = () => {}): Uint8Array {
  skipWithout('linux'); // Other systems' tar lacks the format gnu, and adds entries of its own.
  const folder = temporaryFolder();
  for (const { path, bytes } of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
  prepare(folder);
  return new Uint8Array(execFileSync('tar', ['-cf', '-', ...options, '-C', folder, '.']));
}

/** An archive of one file with a changed header and a correct checksum. */
function patched(offset: number, text: string, content?: string): Uint8Array {
  const archive = writeTar([file('a', content)]).fill(0x20, 148, 156);
  archive.set(utf8(text), offset);
  archive.set(
    utf8(
      archive
        .subarray(0, 512)
        .reduce((a, b) => a + b)
        .toString(8),
    ),
    148,
  );
  return archive;
}

describe('tar', () => {
  test.each(['gnu', 'ustar', 'pax'])('reads what tar writes as %s', (format) => {
    expect(readTar(packed([`--format=${format}`]))).toEqual(files);
  });

  test('writes what tar reads', () => {
    const folder = temporaryFolder();
    execFileSync('tar', ['-xf', '-', '-C', folder], { input: writeTar(files) });
    expect(files.map(({ path }) => ({ path, bytes: new Uint8Array(readFileSync(join(folder, path))) }))).toEqual(files);
  });

  test.each<[string, () => Uint8Array]>([
    ['climbingPath', () => writeTar([file('a/../../b')])],
    ['climbingPath', () => writeTar([file('/b')])],
    ['climbingPath', () => writeTar([file(`${'a'.repeat(120)}/../../b`)])],
    ['climbingPath', () => patched(345, '..')],
    ['invalidPath', () => writeTar([file('..\\b')])],
    ['invalidPath', () => writeTar([file('.')])],
    ['invalidPath', () => writeTar([file('a'.repeat(256))])],
    ['duplicatePath', () => writeTar([file('a'), file('./a')])],
    ['duplicatePath', () => writeTar([file('a'), file('a/b')])],
    ['linkEntry', () => packed([], (folder) => symlinkSync('a.txt', join(folder, 'link')))],
    ['linkEntry', () => packed([], (folder) => linkSync(join(folder, 'a.txt'), join(folder, 'link')))],
    [
      'setuidEntry',
      () => {
        skipWithout('fileModes');
        return packed([], (folder) => chmodSync(join(folder, 'a.txt'), 0o4644));
      },
    ],
    ['setuidEntry', () => patched(100, '0002755')],
    ...['3', '4', '6', 'S'].map((type): [string, () => Uint8Array] => ['specialEntry', () => patched(156, type)]),
    ['specialEntry', () => patched(156, 'x', '10 size=1\n')],
    ['oversizeBundle', () => patched(124, '77777777777')],
    ['oversizeBundle', () => writeTar([file('a', 'x'.repeat(300_000)), file('b', 'x'.repeat(300_000))])],
    ['tooManyEntries', () => writeTar(Array.from({ length: 257 }, (_, index) => file(String(index))))],
    ['damagedArchive', () => patched(156, 'x', '0 path=a\n')],
    ['damagedArchive', () => patched(124, '-1')],
    ['damagedArchive', () => writeTar(files).fill(0x62, 0, 1)],
  ])('refuses with %s (%#)', (reason, make) => {
    const archive = make();
    expect(() => readTar(archive)).toThrow(new ActRefused(reason));
  });

  test('refuses an archive that is cut off', () => {
    const archive = writeTar(files);
    for (let end = 0; end < archive.length; end += 64) {
      expect(() => readTar(archive.subarray(0, end))).toThrow(ActRefused);
    }
  });
});

describe('STIM', () => {
  const vectors = readVectors('stmf.json') as
    | { private_key: string; encrypted_b64: string; expected_fields: object }[]
    | undefined;

  test.skipIf(vectors === undefined)(
    'opens the boxes of the published STMF vectors (needs files of ORRERY_DATA)',
    () => {
      expect(vectors).toHaveLength(5);
      for (const vector of vectors!) {
        const bytes = Buffer.from(vector.encrypted_b64, 'base64');
        const end = 9 + bytes.readUInt32BE(5);
        const ephemeral = Buffer.from(JSON.parse(bytes.toString('utf8', 9, end)).ephemeral_pk, 'base64');
        const key = primitives.hash('SHA256', primitives.agree(Buffer.from(vector.private_key, 'base64'), ephemeral)!);
        const form = JSON.parse(new TextDecoder().decode(openBox(primitives, key, bytes.subarray(end))));
        const fields = (form.fields as { name: string; value: string }[]).map(({ name, value }) => [name, value]);
        expect(Object.fromEntries(fields)).toMatchObject(vector.expected_fields);
      }
    },
  );

  test('opens only with its key, whole and unchanged', () => {
    const [key, content] = [randomBytes(32), { config: utf8('{}'), archive: utf8('x'.repeat(70)) }];
    const sealed = sealStim(sealer, key, content);
    expect(openStim(primitives, key, sealed)).toEqual(content);
    expect(() => openStim(primitives, randomBytes(32), sealed)).toThrow('forgedBundle');
    expect(() => openStim(primitives, key, new Uint8Array(600_000))).toThrow('oversizeBundle');
    for (const [at, byte] of sealed.entries()) {
      expect(() => openStim(primitives, key, sealed.with(at, byte ^ 1))).toThrow(ActRefused);
      expect(() => openStim(primitives, key, sealed.subarray(0, at))).toThrow(ActRefused);
    }
  });
});

describe('between peers', () => {
  const send = (network: WorkNetwork, content: readonly BundleFile[], name = 'notes') =>
    network.ask('ann', 'bundle.send', { peer: 'bob', name, tar: network.blobs.write(writeTar(content)) });

  test('a bundle is kept across a restart, and its root depends on paths and contents only', () => {
    const network = new WorkNetwork('ann', ['bob']);
    const roots = [[file('a')], [file('b')], [file('a', 'other')], files.toReversed(), files].map(
      (one) => send(network, one)['root'],
    );
    expect(new Set(roots).size).toBe(4);
    network.start('bob');
    const { root, tar } = network.ask('bob', 'bundle.get', { peer: 'ann', name: 'notes' });
    expect([root, readTar(network.blobs.read(tar as BlobRef))]).toEqual([roots[3], files]);
    network.ask('bob', 'bundle.remove', { peer: 'ann', name: 'notes' });
    expect(() => network.ask('bob', 'bundle.get', { peer: 'ann', name: 'notes' })).toThrow('there is no bundle');
  });

  test.each([
    ['contains ".."', 'notes', '../a'],
    ['Merkle root', 'notes', 'other'],
    ['valid manifest', '../notes', 'a'],
  ])('the receiver does not rely on the checks of the sender: %s', (words, name, path) => {
    const network = new WorkNetwork('ann', ['bob']);
    const key = network.vault.transact((vault) => exportedKey(vault, session.link, session.id, 'bundles'));
    network.alter = (message) => {
      const content = {
        config: utf8(JSON.stringify({ format: 1, name, root: message['root'] })),
        archive: writeTar([file(path)]),
      };
      return message.kind === 'Deploy'
        ? { ...message, bundle: network.blobs.write(sealStim(sealer, key, content)) }
        : message;
    };
    expect(() => send(network, [file('a')])).toThrow(words);
    expect([network.rejected, network.ask('bob', 'work.status')['bundles']]).toEqual([['invalidBundle'], []]);
  });

  test('a peer can store 32 bundles', () => {
    const network = new WorkNetwork('ann', ['bob']);
    for (let index = 0; index < 33; index += 1) send(network, [], String(index % 32));
    expect(() => send(network, [])).toThrow('too many bundles');
  });
});
