/** What docs/project/releases.md says of a release, and that an install from a git address has the same files. */
import { execFileSync, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Manifest } from '../../src/platform/release/manifest.ts';
import { verifyRelease } from '../../src/platform/release/verify.ts';
import { hasSshKeygen, makeSshKey, writeFiles } from '../support/releases/signed-release.ts';
import { sampled } from '../support/sampled.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { environmentOf, execute, launcher, managers, nodes, shellIn } from './machines.ts';

const scratch = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-install-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }), 300_000);

const [repository, release, secretFile] = [join(scratch, 'orrery'), join(scratch, 'release'), join(scratch, 'key')];
const keyFile = `${secretFile}.pub`;
const tarballIn = (folder: string): string =>
  join(
    folder,
    readdirSync(folder).find((name) => name.endsWith('.tgz'))!,
  );

/** Releases the files as they are now, committed or not. */
function makeRelease(): void {
  const listed = execute(repositoryRoot, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard');
  for (const path of listed.split('\0').filter((name) => name !== '' && existsSync(join(repositoryRoot, name)))) {
    cpSync(join(repositoryRoot, path), join(repository, path));
  }
  execute(repository, 'git', 'init', '--quiet');
  execute(repository, 'git', 'add', '--all');
  execute(repository, 'git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-qm', 'Everything');
  symlinkSync(join(repositoryRoot, 'node_modules'), join(repository, 'node_modules'));
  makeSshKey(secretFile);
  writeFiles(repository, { 'docs/untracked.md': 'This must not be packed.' });
  execute(repository, 'npm', 'run', 'release', '--', '--key', secretFile, '--out', release);
}

/** Root packs as the user 65534, if that user can reach the dependencies and the tools. */
function otherUser(tools: string): { readonly uid?: number; readonly gid?: number } {
  const user = { uid: 65_534, gid: 65_534 };
  const files = [join(repositoryRoot, 'node_modules', 'vite', 'package.json'), tools];
  return files.every((file) => spawnSync('test', ['-r', file], user).status === 0) ? user : {};
}

/**
 * `npm pack` in a clone that shares as little with the release's as one machine allows. Gives the folder of the
 * tarball.
 */
function packElsewhere(): string {
  const home = join(scratch, 'another höme');
  const { PATH } = environmentOf({ node: nodes[26], manager: managers.npm10 });
  const clone = join(home, 'deep', 'er');
  execute(
    scratch,
    'sh',
    '-c',
    'umask 077 && git clone --quiet --no-hardlinks --config core.autocrlf=true "$0" "$1"',
    repository,
    clone,
  );
  writeFiles(clone, { 'dist/stale.js': '' });
  chmodSync(join(clone, 'README.md'), 0o700);
  symlinkSync(join(repositoryRoot, 'node_modules'), join(clone, 'node_modules'));
  for (const folder of [scratch, process.env['ORRERY_TEST_SHARED']!]) chmodSync(folder, 0o755);
  const user = otherUser(PATH!.split(delimiter)[0]!);
  if (user.uid !== undefined) execute(scratch, 'chown', '-hR', `${user.uid}:${user.gid}`, home);
  const env = {
    PATH,
    HOME: home,
    TZ: 'Pacific/Kiritimati',
    LC_ALL: 'tr_TR.UTF-8',
    NODE_ENV: 'development',
    npm_config_update_notifier: 'false',
  };
  execFileSync('sh', ['-c', 'umask 077 && npm pack --silent --pack-destination "$HOME"'], {
    cwd: clone,
    env,
    stdio: 'pipe',
    ...user,
  });
  return home;
}

describe.skipIf(!hasSshKeygen)('a release (needs ssh-keygen)', () => {
  beforeAll(makeRelease, 1_200_000);
  const manifest = (): Manifest => JSON.parse(readFileSync(join(release, 'manifest.json'), 'utf8')) as Manifest;

  test('npm pack gives the same digest with another path, user, umask, zone, locale, Node and npm', () => {
    const folder = packElsewhere();
    execute(folder, 'tar', '-xzf', tarballIn(folder));
    // From the inside out, so that a failure names the file or the layer.
    expect(verifyRelease({ release, keyFile, installed: join(folder, 'package') })).toMatchObject({ differences: [] });
    const bytes = readFileSync(tarballIn(folder));
    expect(hash('sha256', gunzipSync(bytes))).toBe(manifest().predicate.tar.sha256);
    expect(hash('sha256', bytes)).toBe(hash('sha256', readFileSync(tarballIn(release))));
  });

  const gitInstalls = [
    { node: nodes[20], manager: managers.npm10, command: 'npm install URL' },
    { node: nodes[22], manager: managers.npm12, command: 'echo allow-git=root >> .npmrc && npm install URL' },
    { node: nodes[24], manager: managers.pnpm, command: 'pnpm add --allow-build=orrery@URL URL' },
  ];

  test.for(sampled(gitInstalls, 1))(
    '$manager installs the same files from a git address',
    ({ command, ...machine }) => {
      expect(readFileSync(join(repositoryRoot, 'docs/start/installing.md'), 'utf8')).toContain(command);
      const folder = temporaryFolder();
      writeFiles(folder, { 'package.json': '{}' });
      const shell = shellIn(folder, machine);
      expect(shell(command.replaceAll('URL', `git+file://${repository}`))).not.toContain('EBADENGINE');
      expect(shell(`${launcher} verify ${release} --key ${keyFile} --installed`)).toContain('verify=intact');
      expect(shell(`${launcher} init && ${launcher} run ids`)).toContain('verdict=pass');
    },
  );

  test('OpenSSH and sha256sum verify it by the commands of the manual', () => {
    const folder = join(scratch, 'downloads');
    cpSync(release, join(folder, 'orrery-VERSION'), { recursive: true });
    cpSync(keyFile, join(folder, 'publisher.pub'));
    const [, script] = /```sh\n(echo "publisher .*?)```/su.exec(
      readFileSync(join(repositoryRoot, 'docs/project/releases.md'), 'utf8'),
    )!;
    expect(execute(folder, 'sh', '-ec', script!)).toMatch(
      /^Good "orrery-release" signature.*\.tgz: OK.*sbom\.cdx\.json: OK\nintact\n$/su,
    );
    expect(manifest().predicate.commit).toBe(execute(repository, 'git', 'rev-parse', 'HEAD').trim());
  });

  test('npm ci in its folder installs what the SBOM lists for this platform, and nothing else', () => {
    const folder = join(scratch, 'pinned');
    cpSync(release, folder, { recursive: true });
    const shell = shellIn(folder, { node: nodes[24], manager: managers.npm11 });
    shell('npm ci --ignore-scripts');
    expect(
      shell(`${launcher} verify . --key ${keyFile} && ${launcher} verify . --key ${keyFile} --installed --locked`),
    ).toMatch(/^(?:verify=intact .*\n){2}$/u);

    type Component = {
      readonly purl: string;
      readonly properties: readonly { readonly name: string; readonly value: string }[];
    };
    const { components } = JSON.parse(readFileSync(join(folder, 'sbom.cdx.json'), 'utf8')) as {
      readonly components: Component[];
    };
    const purlsWith = (name: string, value?: string): string[] =>
      components
        .filter(({ properties }) =>
          properties.some((one) => one.name === `orrery:${name}` && one.value === (value ?? one.value)),
        )
        .map(({ purl }) => decodeURIComponent(purl));
    const packages = JSON.parse(execute(folder, 'npm', 'query', '#orrery *')) as {
      readonly name: string;
      readonly version: string;
    }[];
    const found = new Set(packages.map(({ name, version }) => `pkg:npm/${name}@${version}`));
    const listed = purlsWith('installed', 'true').filter((purl) => found.has(purl) || !purlsWith('os').includes(purl));
    expect([...found].sort()).toEqual(listed.sort());

    // The explorer has xstate only in its worker, which is a bundle of its own.
    const notices = readFileSync(join(folder, 'node_modules', 'orrery', 'dist', 'THIRD-PARTY-NOTICES.txt'), 'utf8');
    expect(purlsWith('bundled-in', 'dist/page').join()).toMatch(/@preact\/signals@.*xstate@/u);
    for (const purl of purlsWith('bundled-in')) expect(notices).toContain(purl.slice('pkg:npm/'.length));
  });
});
