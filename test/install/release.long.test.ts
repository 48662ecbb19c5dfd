/**
 * What docs/project/releases.md says of a release, and that an install from a git address has the same files.
 *
 * The shell steps of the job that releases a tag make the release. They run in surroundings that share as little with
 * those of the install from git as one machine allows, so these two builds also show that the build is reproducible.
 * test/tools/release/image.long.test.ts has the steps for the image.
 */
import { spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import {
  appendFileSync,
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Manifest } from '../../src/platform/release/manifest.ts';
import { version } from '../../src/platform/version.ts';
import { hasSshKeygen, makeSshKey, writeFiles } from '../support/releases/signed-release.ts';
import { sampled } from '../support/sampled.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { imageStep, Runner, steps } from '../tools/release/workflow.ts';
import { execute, launcher, managers, nodes, shellIn } from './machines.ts';

const scratch = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-install-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }), 300_000);

const repository = join(scratch, 'orrery');
const runner = new Runner(repository, `v${version()}`, scratch);
/** The job leaves these: its public key, its installation, and the release without the signature. */
const [keyFile, installation] = [join(runner.temporary, 'key.pub'), join(runner.temporary, 'installed')];
const artifact = (): string => join(repository, runner.variables['RELEASE']!);
/** The release with the job's signature, as `npm run release` has written it. */
const release = join(scratch, 'release');
const tarball = `orrery-${version()}.tgz`;
const page = readFileSync(join(repositoryRoot, 'docs/project/releases.md'), 'utf8');

/** Commits the files as they are now, with a wrong mode and a remnant of a build, which the build must undo. */
function makeRepository(): void {
  const listed = execute(repositoryRoot, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard');
  for (const path of listed.split('\0').filter((name) => name !== '' && existsSync(join(repositoryRoot, name)))) {
    cpSync(join(repositoryRoot, path), join(repository, path));
  }
  chmodSync(join(repository, 'README.md'), 0o700);
  writeFiles(repository, { 'dist/stale.js': '' });
  execute(repository, 'git', 'init', '--quiet');
  execute(repository, 'git', 'add', '--all', '--force');
  execute(repository, 'git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '-qm', 'Everything');
  writeFiles(repository, { 'docs/untracked.md': 'This must not be packed.' });
}

/** npm keeps its settings and its cache, so that it fetches nothing again. */
function makeOddSurroundings(): Record<string, string> {
  const home = join(scratch, 'another höme');
  mkdirSync(home);
  return {
    HOME: home,
    TMPDIR: home,
    TZ: 'Pacific/Kiritimati',
    LC_ALL: 'tr_TR.UTF-8',
    NODE_ENV: 'development',
    GIT_CONFIG_COUNT: '1',
    GIT_CONFIG_KEY_0: 'core.autocrlf',
    GIT_CONFIG_VALUE_0: 'true',
    npm_config_userconfig: join(homedir(), '.npmrc'),
    npm_config_cache: execute(scratch, 'npm', 'config', 'get', 'cache').trim(),
  };
}

/** In a user namespace, a step has the name and number of another user, and still reaches this user's files. */
const asOtherUser = 'unshare --map-user=65534 --map-group=65534';
const canChangeUser = spawnSync('sh', ['-c', `${asOtherUser} true`]).status === 0;
const stepInVariable = `umask 077; ${canChangeUser ? asOtherUser : ''} bash -eo pipefail -c "$STEP"`;

/** Gives what the steps have printed. */
function runJob(): string {
  const surroundings = makeOddSurroundings();
  let printed = '';
  for (const script of steps.filter((step) => step !== imageStep).flatMap(({ run }) => run ?? [])) {
    // This command has already run in the checkout of the tests.
    if (script === 'npm ci') symlinkSync(join(repositoryRoot, 'node_modules'), join(repository, 'node_modules'));
    else {
      const { status, stdout, stderr } = runner.run(stepInVariable, { ...surroundings, STEP: script });
      expect(status, `${script}\n${stdout}\n${stderr}`).toBe(0);
      printed += stdout;
    }
  }
  return printed;
}

describe.skipIf(!hasSshKeygen)('a release (needs ssh-keygen)', () => {
  const manifest = (): Manifest => JSON.parse(readFileSync(join(release, 'manifest.json'), 'utf8')) as Manifest;
  let printedByJob = '';

  beforeAll(() => {
    makeRepository();
    printedByJob = runJob();
    cpSync(artifact(), release, { recursive: true });
    cpSync(join(installation, 'manifest.json.sig'), join(release, 'manifest.json.sig'));
  }, 1_800_000);

  test('the job leaves a release that verifies once it is signed', () => {
    expect(printedByJob.match(/^(?:verify|sbom)=\w+/gmu)).toEqual(['verify=intact', 'verify=intact', 'sbom=matches']);
    const uploaded = ['manifest.json', tarball, 'package-lock.json', 'package.json', 'sbom.cdx.json'];
    expect(readdirSync(artifact()).sort()).toEqual(uploaded);

    const [download, secret] = [temporaryFolder(), join(temporaryFolder(), 'publisher')];
    cpSync(artifact(), download, { recursive: true });
    const verify = `node bin/orrery.mjs verify ${download} --key ${makeSshKey(secret)}`;
    const sign = /^ssh-keygen -Y sign .*$/mu.exec(page)![0].replace('~/.ssh/orrery-release', secret);
    expect(runner.run(sign.replace('orrery-VERSION', download)).status).toBe(0);
    expect(runner.run(verify).stdout).toContain('verify=intact');
    appendFileSync(join(download, 'sbom.cdx.json'), '\n');
    expect(runner.run(verify)).toMatchObject({ status: 20, stdout: expect.stringContaining('sbom.cdx.json') });
  });

  test('its files, with the usual modes, give the same digest under another Node and npm', () => {
    const folder = temporaryFolder();
    const files = join(folder, 'package');
    execute(folder, 'tar', '-xzf', join(release, tarball));
    expect(['dist/stale.js', 'docs/untracked.md'].filter((path) => existsSync(join(files, path)))).toEqual([]);
    execute(files, 'sh', '-c', 'find . -type f -exec chmod 644 {} + && chmod 755 bin/*');
    // The files are built already, and npm 10 runs `prepare` in spite of the flag.
    writeFiles(files, { 'build.mjs': '' });
    shellIn(files, { node: nodes.current, manager: managers.npm10 })(
      'npm pack --silent --ignore-scripts --pack-destination ..',
    );
    // From the inside out, so that a failure names the file or the layer.
    const listOf = (place: string): string[] => execute(place, 'tar', '-tvzf', tarball).split('\n');
    expect(listOf(release)).toEqual(listOf(folder));
    const bytes = readFileSync(join(folder, tarball));
    expect(hash('sha256', gunzipSync(bytes))).toBe(manifest().predicate.tar.sha256);
    expect(hash('sha256', bytes)).toBe(hash('sha256', readFileSync(join(release, tarball))));
  });

  const gitInstalls = [
    { node: nodes.current, manager: managers.npm10, command: 'npm install URL' },
    { node: nodes.current, manager: managers.npm12, command: 'echo allow-git=root >> .npmrc && npm install URL' },
    { node: nodes.current, manager: managers.pnpm, command: 'pnpm add --allow-build=orrery@URL URL' },
  ];

  test.for(sampled(gitInstalls, 1))(
    '$manager builds the same files from a git address, with another path, user, home, umask, zone and locale',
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
    const [, script] = /```sh\n(echo "publisher .*?)```/su.exec(page)!;
    expect(execute(folder, 'sh', '-ec', script!)).toMatch(
      /^Good "orrery-release" signature.*\.tgz: OK.*sbom\.cdx\.json: OK\nintact\n$/su,
    );
    expect(manifest().predicate.commit).toBe(execute(repository, 'git', 'rev-parse', 'HEAD').trim());
  });

  test('npm ci in its folder installs what the SBOM lists for this platform, and nothing else', () => {
    const shell = shellIn(installation, { node: nodes.current, manager: managers.npm11 });
    expect(
      shell(`${launcher} verify . --key ${keyFile} && ${launcher} verify . --key ${keyFile} --installed --locked`),
    ).toMatch(/^(?:verify=intact .*\n){2}$/u);

    type Component = {
      readonly purl: string;
      readonly properties: readonly { readonly name: string; readonly value: string }[];
    };
    const { components } = JSON.parse(readFileSync(join(installation, 'sbom.cdx.json'), 'utf8')) as {
      readonly components: Component[];
    };
    const purlsWith = (name: string, value?: string): string[] =>
      components
        .filter(({ properties }) =>
          properties.some((one) => one.name === `orrery:${name}` && one.value === (value ?? one.value)),
        )
        .map(({ purl }) => decodeURIComponent(purl));
    const packages = JSON.parse(execute(installation, 'npm', 'query', '#orrery *')) as {
      readonly name: string;
      readonly version: string;
    }[];
    const found = new Set(packages.map((one) => `pkg:npm/${one.name}@${one.version}`));
    const listed = purlsWith('installed', 'true').filter((purl) => found.has(purl) || !purlsWith('os').includes(purl));
    expect([...found].sort()).toEqual(listed.sort());

    // The explorer has xstate only in its worker, which is a bundle of its own.
    const notices = readFileSync(
      join(installation, 'node_modules', 'orrery', 'dist', 'THIRD-PARTY-NOTICES.txt'),
      'utf8',
    );
    expect(purlsWith('bundled-in', 'dist/page').join()).toMatch(/@preact\/signals@.*xstate@/u);
    for (const purl of purlsWith('bundled-in')) expect(notices).toContain(purl.slice('pkg:npm/'.length));
  });
});
