/** `orrery verify`, on releases that real OpenSSH signed. Skipped where there is no ssh-keygen. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { isSignedBy, publicKeyIn } from '../../../src/platform/release/ssh-signature.ts';
import { verifyRelease } from '../../../src/platform/release/verify.ts';
import { exitCodes } from '../../../src/terminal/exit-codes.ts';
import { signRelease } from '../../../tools/release/sign.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { skipWithout } from '../../support/platform.ts';
import { hasSshKeygen, makeSshKey, signedRelease, writeFiles } from '../../support/releases/signed-release.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const verify = (folder: string, ...flags: string[]) =>
  orreryHere(['verify', 'release', '--key', 'key.pub', ...flags], { folder });
const installedFlags = ['--installed', 'node_modules/orrery'];

function signAgain(release: string, secretFile: string, namespace: string, ...options: string[]): void {
  rmSync(join(release, 'manifest.json.sig'));
  execFileSync('ssh-keygen', [
    '-q',
    '-Y',
    'sign',
    '-n',
    namespace,
    '-f',
    secretFile,
    ...options,
    join(release, 'manifest.json'),
  ]);
}

test('a release of format 1 verifies', () => {
  const stored = join(repositoryRoot, 'test', 'compatibility', 'stored', 'release');
  const found = verifyRelease({ release: join(stored, 'release'), keyFile: join(stored, 'key.pub') });
  expect(found).toMatchObject({ verdict: 'intact', version: '1.0.0', files: 2 });
});

test('a signature or a key as large as a file may be is refused', () => {
  const long = `${'A'.repeat(16_000_000)}\u2003\n-`;
  expect(
    isSignedBy(new Uint8Array(32), 'orrery-release', new Uint8Array(), `-----BEGIN SSH SIGNATURE-----${long}`),
  ).toBe(false);
  expect(publicKeyIn(`ssh-ed25519 ${'A'.repeat(68)} ${long}`)).toBeUndefined();
});

describe.skipIf(!hasSshKeygen)('with ssh-keygen (needs ssh-keygen)', () => {
  test('an untouched release and its installation are intact, under the fingerprint that OpenSSH prints', async () => {
    const { folder, keyFile } = signedRelease();
    const key = execFileSync('ssh-keygen', ['-l', '-f', keyFile], { encoding: 'utf8' }).split(' ')[1];
    const stdout = `verify=intact version=1.0.0 commit=${'c'.repeat(40)} files=2 differences=0 key=${key}\n`;
    expect(await verify(folder)).toEqual({ exitCode: 0, stdout, stderr: '' });
    const installed = await verify(folder, ...installedFlags, '--locked', '--json');
    expect(JSON.parse(installed.stdout)).toMatchObject({ verdict: 'intact', files: 3, differences: [], unlisted: [] });
  });

  test('each changed, missing or added file of an installed package is named', async () => {
    const { folder, installed } = signedRelease();
    writeFiles(installed, { 'dist/index.js': 'codE', 'dist/node_modules/direct/index.js': '', 'x\nverify=intact': '' });
    rmSync(join(installed, 'bin'), { recursive: true });
    const { exitCode, stdout } = await verify(folder, ...installedFlags);
    expect(stdout.trimEnd().split('\n')).toEqual([
      'missing bin/orrery.mjs',
      'changed dist/index.js',
      'added dist/node_modules/direct/index.js',
      expect.stringMatching(/^added x/u),
      expect.stringMatching(/^verify=altered .* differences=4 /u),
    ]);
    expect(exitCode).toBe(exitCodes.fail);
  });

  test('a replaced tarball, a link in place of a file and a planted .npmrc are named', () => {
    const { folder, release, keyFile } = signedRelease();
    writeFiles(release, { 'orrery-1.0.0.tgz': 'other', '.npmrc': '' });
    renameSync(join(release, 'sbom.cdx.json'), join(folder, 'elsewhere'));
    symlinkSync(join(folder, 'elsewhere'), join(release, 'sbom.cdx.json'));
    const differences = [
      { kind: 'changed', path: 'orrery-1.0.0.tgz' },
      { kind: 'changed', path: 'sbom.cdx.json' },
      { kind: 'added', path: '.npmrc' },
    ];
    expect(verifyRelease({ release, keyFile })).toMatchObject({ verdict: 'altered', differences });
  });

  test.each<[string, Record<string, string>, boolean]>([
    ['nothing', {}, true],
    ['a replaced tarball', { 'orrery-0.1.0.tgz': 'other' }, false],
    ['a replaced manifest', { 'manifest.json': '{ "subject": [] }' }, false],
    ['an added .npmrc', { '.npmrc': '' }, false],
    ['an added lock file', { 'npm-shrinkwrap.json': '{}' }, false],
  ])('the commands of the manual, without Orrery, notice %s', (_, planted, isIntact) => {
    skipWithout('linux');
    const { folder, installed, keyFile, secretFile } = signedRelease();
    const release = join(folder, 'orrery-VERSION');
    writeFiles(release, {
      'orrery-0.1.0.tgz': 'packed',
      'sbom.cdx.json': '{}',
      'package.json': '{}',
      'package-lock.json': '{}',
    });
    signRelease(
      release,
      installed,
      { version: '0.1.0', commit: '', tar: { sha256: '' }, dependencies: [] },
      secretFile,
    );
    cpSync(keyFile, join(folder, 'publisher.pub'));
    writeFiles(release, planted);
    const [, script] = /```sh\n(echo "publisher .*?)```/su.exec(
      readFileSync(join(repositoryRoot, 'docs/project/releases.md'), 'utf8'),
    )!;
    const { status, stdout } = spawnSync('sh', ['-c', script!], { cwd: folder, encoding: 'utf8' });
    expect([status === 0, stdout.endsWith('\nintact\n')]).toEqual([isIntact, isIntact]);
  });

  test('a dependency of another version is named, and fails with --locked', async () => {
    const { folder } = signedRelease();
    const drifted = {
      name: 'deep',
      version: '2.0.1',
      dependencies: { gone: '1' },
      optionalDependencies: { native: '1' },
    };
    writeFiles(folder, { 'node_modules/direct/node_modules/deep/package.json': JSON.stringify(drifted) });
    const stdout = (verdict: string) =>
      expect.stringContaining(`unlisted deep@2.0.1\nunlisted gone (absent)\nverify=${verdict} `);
    expect(await verify(folder, ...installedFlags)).toMatchObject({ exitCode: 0, stdout: stdout('intact') });
    expect(await verify(folder, ...installedFlags, '--locked')).toMatchObject({
      exitCode: exitCodes.fail,
      stdout: stdout('unlocked'),
    });
  });
});

describe.skipIf(!hasSshKeygen)('signatures of ssh-keygen (needs ssh-keygen)', () => {
  test('a manifest is refused if it was edited, signed by another key or signed for another purpose', async () => {
    const { folder, release, keyFile, secretFile } = signedRelease();
    const verdict = (): string => verifyRelease({ release, keyFile }).verdict;
    makeSshKey(join(folder, 'other'));
    signAgain(release, join(folder, 'other'), 'orrery-release');
    expect(verdict()).toBe('not-signed');
    signAgain(release, secretFile, 'git');
    expect(verdict()).toBe('not-signed');
    signAgain(release, secretFile, 'orrery-release', '-O', 'hashalg=sha256');
    expect(verdict()).toBe('intact');
    const manifest = join(release, 'manifest.json');
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace('cccc', 'cccd'));
    expect(await verify(folder)).toMatchObject({
      exitCode: exitCodes.fail,
      stdout: expect.stringMatching(/^verify=not-signed /u),
    });
  });

  test('no signature with a changed, missing or added byte is accepted', async () => {
    const { release, keyFile } = signedRelease();
    const [key, message] = [publicKeyIn(readFileSync(keyFile, 'utf8'))!, readFileSync(join(release, 'manifest.json'))];
    const [begin, body, end] = readFileSync(join(release, 'manifest.json.sig'), 'utf8').split(/(?<=-)\n|\n(?=-)/u);
    const blob = [...Buffer.from(body!, 'base64')];
    const accepts = (bytes: number[]): boolean =>
      isSignedBy(key, 'orrery-release', message, `${begin}\n${Buffer.from(bytes).toString('base64')}\n${end}`);
    expect(accepts(blob)).toBe(true);
    await fc.assert(
      fc.property(
        fc.nat(blob.length - 1),
        fc.integer({ min: 1, max: 255 }),
        (at, bits) =>
          ![blob.with(at, blob[at]! ^ bits), blob.toSpliced(at, 1), blob.toSpliced(at + 1, 0, bits)].some(accepts),
      ),
    );
  });

  test('what cannot be verified ends with code 2 and says why', async () => {
    const { folder, release, secretFile } = signedRelease();
    const refused = (words: string) => ({
      exitCode: exitCodes.invalid,
      stdout: '',
      stderr: expect.stringContaining(words),
    });
    expect(await verify(folder, '--key', 'key')).toEqual(refused('key is not a public key'));
    expect(await verify(folder, '--key', makeSshKey(join(folder, 'curve'), 'ecdsa'))).toEqual(
      refused('is not a public key'),
    );
    expect(await verify(folder, '--installed', 'nowhere')).toEqual(refused('cannot read nowhere: it does not exist'));
    expect(await verify(folder, '--locked')).toEqual(refused('add --installed'));
    const manifest = join(release, 'manifest.json');
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace('release:1', 'release:2'));
    signAgain(release, secretFile, 'orrery-release');
    expect(await verify(folder)).toEqual(refused('is not of the format urn:orrery:release:1'));
  });
});
