/**
 * Orrery installed by npm into an empty folder, as users do it, and the steps of docs/start/getting-started.md there:
 * from a tarball on the oldest supported Node, and from a git address on the newest. Each is installed once, and its
 * tests share the project. The tarball is that of `npm run release`, and the tests of docs/project/releases.md share
 * it.
 *
 * What npm's cache holds is not fetched again; the rest comes from the registry that npm is configured with.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import {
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
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Manifest } from '../src/platform/release/manifest.ts';
import { verifyRelease } from '../src/platform/release/verify.ts';
import { exitCodes } from '../src/terminal/exit-codes.ts';
import { followProgramReadme } from './support/guided-pages.ts';
import { testSeed } from './support/seed.ts';
import { hasSshKeygen, makeSshKey, writeFiles } from './support/signed-release.ts';
import { repositoryRoot } from './tidy/sources.ts';

/** What npm and git are told: nothing of the npm or the git hook that may have started this test, but whom to trust. */
const ofCallers = /^(?:npm_|GIT_|VITEST|NODE_(?!EXTRA_CA_CERTS))/u;
const environment = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !ofCallers.test(name))),
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  NO_COLOR: '1',
};

const execute = (folder: string, command: string, ...words: string[]) =>
  execFileSync(command, words, {
    cwd: folder,
    env: environment,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    maxBuffer: Infinity,
  });

const scratch = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-install-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }), 300_000);

const [repository, release, secretFile] = [join(scratch, 'orrery'), join(scratch, 'release'), join(scratch, 'key')];
const keyFile = `${secretFile}.pub`;
const tarballIn = (folder: string): string =>
  join(
    folder,
    readdirSync(folder).find((name) => name.endsWith('.tgz'))!,
  );

/** The tests of a template let fast-check choose its seed. */
function seedTestsOf(project: string): void {
  for (const name of readdirSync(join(project, 'test'))) {
    const file = join(project, 'test', name);
    const seeding = `$&\nfc.configureGlobal({ seed: ${testSeed} });`;
    writeFileSync(file, readFileSync(file, 'utf8').replace("import * as fc from 'fast-check';", seeding));
  }
}

/** A repository of the files as they are now, committed or not. */
function gitAddress(): string {
  if (!existsSync(repository)) {
    const listed = execute(repositoryRoot, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard');
    for (const path of new Set(listed.split('\0').filter((name) => name !== ''))) {
      cpSync(join(repositoryRoot, path), join(repository, path), { errorOnExist: false });
    }
    execute(repository, 'git', 'init', '--quiet');
    execute(repository, 'git', 'add', '--all');
    execute(
      repository,
      'git',
      '-c',
      'user.name=test',
      '-c',
      'user.email=test@localhost',
      'commit',
      '--quiet',
      '-m',
      'Everything',
    );
    symlinkSync(join(repositoryRoot, 'node_modules'), join(repository, 'node_modules'));
  }
  return `git+file://${repository}`;
}

/** That of a release; without ssh-keygen, that of `npm pack`. */
function tarball(): string {
  if (existsSync(release)) return tarballIn(release);
  if (hasSshKeygen) {
    gitAddress();
    if (!existsSync(keyFile)) makeSshKey(secretFile);
    writeFiles(repository, { 'docs/untracked.md': 'This must not be packed.' });
    execute(repository, 'npm', 'run', 'release', '--', '--key', secretFile, '--out', release);
  } else {
    mkdirSync(release);
    execute(repositoryRoot, 'npm', 'pack', '--silent', '--pack-destination', release);
  }
  return tarballIn(release);
}

const nodes = {
  oldest: '20.19.0',
  oldestWithoutWarnings: '22.12.0',
  bundled: process.versions.node,
  newest: '26.10.0',
};
const nodeFolders = new Map([[nodes.bundled, dirname(process.execPath)]]);

/** The environment of a machine with this Node. */
function environmentWith(version: string): NodeJS.ProcessEnv {
  if (!nodeFolders.has(version)) {
    const folder = join(scratch, `node-${version}`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'package.json'), '{ "allowScripts": { "node": true } }\n');
    execute(folder, 'npm', 'install', `node@${version}`);
    nodeFolders.set(version, join(folder, 'node_modules', '.bin'));
  }
  const others = process.env['PATH']!.split(delimiter).filter((folder) => !folder.startsWith(repositoryRoot));
  return { ...environment, PATH: [nodeFolders.get(version), ...others].join(delimiter) };
}

/** Gives a function that runs a command line, checks its exit code, and returns all that it printed. */
const shellIn =
  (cwd: string, version: string) =>
  (line: string, exitCode = 0): string => {
    const { status, stdout, stderr } = spawnSync(line, {
      shell: true,
      cwd,
      env: environmentWith(version),
      encoding: 'utf8',
    });
    expect(status, `${line}\n${stderr}${stdout}`).toBe(exitCode);
    return `${stderr}${stdout}`;
  };

/** Unlike npx, which prefers the Node that Orrery brings, this starts on the machine's Node. */
const launcher = 'node_modules/.bin/orrery';

async function expectExplorer(cwd: string, version: string): Promise<void> {
  const ui = spawn(join(cwd, launcher), ['ui', '--port', '0'], {
    cwd,
    env: environmentWith(version),
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const ended = once(ui, 'exit');
  try {
    const [line] = await Promise.race([once(createInterface(ui.stdout), 'line'), ended]);
    expect(line).toMatch(/^ui=http:/u);
    const address = String(line).slice('ui='.length);
    expect(await (await fetch(address)).text()).toContain('<script');
    const headers = { authorization: `Bearer ${/token=([\w-]+)/u.exec(address)?.[1]}` };
    expect(await (await fetch(new URL('/api/runs', address), { headers })).text()).toContain('"fail"');
  } finally {
    ui.kill('SIGTERM');
    await ended;
  }
}

const failed = exitCodes.fail;
const guide = readFileSync(join(repositoryRoot, 'docs/start/getting-started.md'), 'utf8');
const blocksOf = (language: string): string[] =>
  Array.from(guide.matchAll(/^```(\w+)\n(.*?)^```/gmsu))
    .filter((block) => block[1] === language)
    .map((block) => block[2]!);

/**
 * Runs the command of a `console` block of the guide, and looks for each line that it shows; `…` stands for any text.
 */
function expectAsShown(block: string, shell: ReturnType<typeof shellIn>): void {
  const [command, ...lines] = block.trimEnd().split('\n');
  const printed = shell(command!.slice('$ '.length), /^(?:verdict=fail|hunt=found)/mu.test(block) ? failed : 0);
  for (const part of lines.flatMap((line) => line.split('…'))) expect(printed).toContain(part.trim());
}

function applyFixOfGuide(path: string): void {
  const lines = blocksOf('diff')[0]!.trimEnd().split('\n');
  const without = (sign: string): string =>
    lines
      .filter((line) => !line.startsWith(sign))
      .map((line) => line.slice(1))
      .join('\n');
  writeFileSync(path, readFileSync(path, 'utf8').replace(without('+'), without('-')));
}

describe.each([
  ['a tarball', nodes.oldest, tarball, { template: 'learning', name: 'averaging', cause: 'Update' }],
  ['a git address', nodes.newest, gitAddress, { template: 'raft', name: 'bank', cause: 'Deposit' }],
])('from %s on Node %s', (_, version, source, { template, name, cause }) => {
  const project = join(scratch, `project-${version}`);
  const shell = shellIn(project, version);
  let [installed, tested] = ['', ''];

  beforeAll(() => {
    mkdirSync(project);
    // Without --prefix, npm would install into a folder above that happens to have a package.json or node_modules.
    installed = shell(`npm install --prefix . "${source()}"`);
    shell('npx --no-install orrery init --with-bug');
    shell('npm install');
    // Else npm's scripts and npx would run on the Node that Orrery brings.
    if (version === nodes.newest) rmSync(join(project, 'node_modules', '.bin', 'node'));
    seedTestsOf(project);
    tested = shell('npm run check && npm test');
  }, 1_200_000);

  test('install and init make a project that passes its type check and its tests', () => {
    expect(shell('node --version')).toBe(`v${version}\n`);
    expect(installed.includes('EBADENGINE')).toBe(version === nodes.oldest);
    expect(tested).toContain('pass 2');
  });

  test('run, hunt, shrink, why and ui show the bug as the guide does, and its fix ends it', async () => {
    const blocks = blocksOf('console');
    expect(blocks.map((block) => block.split(/\s/u)[3])).toEqual(['run', 'hunt', 'shrink', 'run', 'why', 'hunt']);
    for (const block of blocks.slice(0, -1)) expectAsShown(block, shell);
    await expectExplorer(project, version);
    applyFixOfGuide(join(project, 'src', 'ids.ts'));
    expectAsShown(blocks.at(-1)!, shell);
  });

  test(`the template ${template} is clean, and its bug is found, shrunk and explained`, () => {
    const [clean, buggy] = [shellIn(join(project, 'clean'), version), shellIn(join(project, 'buggy'), version)];
    shell(`${launcher} init clean --template ${template} && ${launcher} init buggy --template ${template} --with-bug`);
    seedTestsOf(join(project, 'clean'));
    expect(clean('npm run check && npm test && npm run hunt -- --runs 100')).toContain('hunt=clean');
    expect(buggy('npm run check && npm start')).toContain('verdict=pass');
    const [find] = /hunts\/\S+\.yaml/u.exec(buggy('npm run hunt -- --first --runs 100000 --jobs 1', failed))!;
    expect(find).toContain(`hunts/${name}/found/`);
    const shrunk = buggy(`../${launcher} shrink ${find} --out small.yaml`);
    expect(shrunk).toMatch(/shrink=minimal \S+ faults=\d+\.\.\d nodes=5\.\.\d /u);
    expect(buggy(`../${launcher} why small.yaml`)).toContain(cause);
  });

  test('the template program leads to its lost write, and to the fix', async () => {
    const folder = join(project, 'store');
    shell(`${launcher} init store --template program`);
    expect(shellIn(folder, version)('npm run check && npm test')).toContain('pass 2');
    await followProgramReadme(folder, (words) => {
      const options = { cwd: folder, env: environmentWith(version), encoding: 'utf8' } as const;
      const { stdout, stderr } = spawnSync(join(project, launcher), words, options);
      return stdout + stderr;
    });
  });

  test.each([nodes.oldestWithoutWarnings, nodes.bundled])(
    'on Node %s npm accepts all engines, and the main job runs',
    (other) => {
      const there = shellIn(project, other);
      there('npm ci --dry-run --engine-strict');
      const printed = there(`${launcher} run node_modules/orrery/scenarios/kill-five-workers.yaml --quiet`);
      expect(printed).toMatch(/^verdict=pass scenario=kill-five-workers /u);
    },
  );

  test('that check of engines does refuse the oldest Node', () => {
    expect(shellIn(project, nodes.oldest)('npm ci --dry-run --engine-strict', 1)).toContain('EBADENGINE');
  });

  test.skipIf(!hasSshKeygen)('the installed files are those of the release (needs ssh-keygen)', () => {
    tarball();
    expect(shell(`${launcher} verify ${release} --key ${keyFile} --installed`)).toContain('verify=intact');
  });

  test('a copy of an example runs', () => {
    cpSync(join(project, 'node_modules', 'orrery', 'dist', 'examples', 'ring'), join(project, 'ring'), {
      recursive: true,
    });
    expect(shell('npx --no-install orrery run ring/lossy-ring.yaml --quiet')).toMatch(
      /^verdict=pass scenario=lossy-ring /u,
    );
  });
});

/** Root packs as the user 65534, if that user can reach the dependencies and the tools. */
function otherUser(tools: string): { readonly uid?: number; readonly gid?: number } {
  const user = { uid: 65_534, gid: 65_534 };
  const files = [join(repositoryRoot, 'node_modules', 'vite', 'package.json'), join(tools, 'package.json')];
  return files.every((file) => spawnSync('test', ['-r', file], user).status === 0) ? user : {};
}

/**
 * `npm pack` in a clone that shares as little with the release's as one machine allows. Gives the folder of the
 * tarball.
 */
function packElsewhere(): string {
  const [home, tools] = [join(scratch, 'another höme'), join(scratch, 'npm-10')];
  const clone = join(home, 'deep', 'er');
  writeFiles(tools, { 'package.json': '{}' });
  execute(tools, 'npm', 'install', 'npm@10.9.4');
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
  chmodSync(scratch, 0o755);
  const user = otherUser(tools);
  if (user.uid !== undefined) execute(scratch, 'chown', '-hR', `${user.uid}:${user.gid}`, home);
  const env = {
    PATH: [join(tools, 'node_modules', '.bin'), environmentWith(nodes.newest)['PATH']].join(delimiter),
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
  beforeAll(() => void tarball(), 1_200_000);
  const manifest = (): Manifest => JSON.parse(readFileSync(join(release, 'manifest.json'), 'utf8')) as Manifest;

  test('npm pack gives the same digest with another path, user, umask, zone, locale, Node and npm', () => {
    const folder = packElsewhere();
    execute(folder, 'tar', '-xzf', tarballIn(folder));
    // From the inside out, so that a failure names the file or the layer.
    expect(verifyRelease({ release, keyFile, installed: join(folder, 'package') })).toMatchObject({ differences: [] });
    const bytes = readFileSync(tarballIn(folder));
    expect(hash('sha256', gunzipSync(bytes))).toBe(manifest().predicate.tar.sha256);
    expect(hash('sha256', bytes)).toBe(hash('sha256', readFileSync(tarball())));
  });

  test('OpenSSH and sha256sum verify it by the commands of the manual', () => {
    const folder = join(scratch, 'downloads');
    cpSync(release, join(folder, 'orrery-0.1.0'), { recursive: true });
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
    const shell = shellIn(folder, nodes.bundled);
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
