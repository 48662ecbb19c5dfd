/**
 * A store of images for one test, in which buildah finds a stand-in for the base image of Orrery's Dockerfiles.
 *
 * Tests pull no public image. The stand-in has what the public one has: a minimal Debian 12, Node 26 and npm 11 in
 * /usr/local, and the user `node`. It is made of Debian's and npm's packages, and also trusts the certificates that this
 * machine trusts, so that a build reaches the same package registries. A build also gets this machine's cache of npm,
 * which spares it the downloads and keeps them out of the image.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { baseImage, pythonImage } from '../../../src/deploy/image.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { makeOnce } from '../../tiers/made-once.ts';
import { skipWithout } from '../platform.ts';
import { python } from '../python.ts';
import { temporaryFolder } from '../temporary-folder.ts';

const localCertificates = '/usr/local/share/ca-certificates';
const trustedBundle = '/usr/local/share/trusted.pem';

/** Runs a program to its end, and returns its standard output. The error of a failure has all that it printed. */
export function execute(words: readonly string[], options: { cwd?: string; env?: NodeJS.ProcessEnv } = {}): string {
  const [program, ...rest] = words;
  const { status, stdout, stderr, error } = spawnSync(program!, rest, { ...options, encoding: 'utf8' });
  if (status !== 0) throw new Error(`${words.join(' ')} failed: ${error?.message ?? ''}\n${stdout}\n${stderr}`);
  return stdout.trim();
}

/** The mirror from which this machine installs Debian's packages; empty if there is none. */
function debianMirror(): string {
  const { stdout } = spawnSync('apt-get', ['indextargets', '--format', '$(REPO_URI)', 'Label: Debian']);
  return String(stdout ?? '').split('\n')[0]!;
}

/** Skips the test, with the reason, unless these programs exist and this user may make mounts and namespaces. */
export function needsContainers(context: TestContext, programs: readonly string[]): void {
  skipWithout('linux');
  const missing = ['buildah', 'mmdebstrap', ...programs].filter(
    (program) => spawnSync(program, ['--help']).error !== undefined,
  );
  context.skip(missing.length > 0, `needs ${missing.join(', ')}`);
  context.skip(process.getuid!() !== 0, 'needs root, to make containers');
  context.skip(debianMirror() === '', "needs Debian's lists of packages: run apt-get update");
  const { status, stderr } = spawnSync('unshare', [
    '--map-root-user',
    '--mount',
    '--net',
    '--pid',
    '--fork',
    '--mount-proc',
    'true',
  ]);
  context.skip(status !== 0, `needs the right to make namespaces: ${String(stderr).trim()}`);
}

function fillRoot(root: string): void {
  execute(['mmdebstrap', '--quiet', '--variant=apt', '--include=libatomic1', 'bookworm', root, debianMirror()]);
  cpSync(join(repositoryRoot, `node_modules/node-linux-${process.arch}/bin/node`), join(root, 'usr/local/bin/node'));
  execute(['npm', 'install', '--global', '--prefix', join(root, 'usr/local'), '--no-audit', 'npm@11']);
  appendFileSync(join(root, 'etc/passwd'), 'node:x:1000:1000::/home/node:/bin/bash\n');
  appendFileSync(join(root, 'etc/group'), 'node:x:1000:\n');
  mkdirSync(join(root, 'home/node'));
  execute(['chown', '1000:1000', join(root, 'home/node')]);
  if (existsSync(localCertificates)) cpSync(localCertificates, join(root, localCertificates), { recursive: true });
  cpSync('/etc/ssl/certs/ca-certificates.crt', join(root, trustedBundle));
}

/** The files of the stand-in. ORRERY_TEST_BASE_FILES names a folder that keeps them from one run to the next. */
function baseFiles(): string {
  const kept = process.env['ORRERY_TEST_BASE_FILES'];
  if (kept === undefined) return makeOnce('base-image', fillRoot);
  if (!existsSync(kept)) fillRoot(kept);
  return kept;
}

/** Writes the settings of a store in `folder`, and gives the variables that name them. */
function configureStore(folder: string, readOnlyStores: readonly string[] = []): Record<string, string> {
  const [storage, registries] = [join(folder, 'storage.conf'), join(folder, 'registries.conf')];
  const lines = [
    `[storage]\ndriver = "overlay"\ngraphroot = "${folder}/images"\nrunroot = "${folder}/run"`,
    `[storage.options]\nadditionalimagestores = ${JSON.stringify(readOnlyStores)}`,
    '[storage.options.overlay]\nskip_mount_home = "true"\n',
  ];
  writeFileSync(storage, lines.join('\n'));
  writeFileSync(registries, `[[registry]]\nlocation = "${baseImage.split('/')[0]}"\nblocked = true\n`);
  return { CONTAINERS_STORAGE_CONF: storage, CONTAINERS_REGISTRIES_CONF: registries };
}

/** Writes the machine's defaults for containers, with one more volume. Gives the variable that names them. */
function lendNpmCache(folder: string): Record<string, string> {
  const cache = join(execute(['npm', 'config', 'get', 'cache']), '_cacache');
  mkdirSync(cache, { recursive: true });
  const own = ['/etc', '/usr/share'].map((place) => `${place}/containers/containers.conf`).find(existsSync);
  const defaults = own === undefined ? '[containers]' : readFileSync(own, 'utf8');
  const file = join(folder, 'containers.conf');
  writeFileSync(file, defaults.replace(/^\[containers\]/mu, `$&\nvolumes = ["${cache}:/root/.npm/_cacache"]`));
  return { CONTAINERS_CONF: file };
}

/** The folder of a store with nothing but the stand-ins, which the stores of all tests read. */
function baseStore(): string {
  const files = baseFiles();
  const made = makeOnce('base-image-store', (folder) => {
    const env = { ...process.env, ...configureStore(folder) };
    const buildah = (...words: readonly string[]): string => execute(['buildah', ...words], { env });
    const container = buildah('from', 'scratch');
    buildah('add', '--quiet', container, files, '/');
    const settings = [
      'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
      `NODE_EXTRA_CA_CERTS=${trustedBundle}`,
      `PIP_CERT=${trustedBundle}`,
      'npm_config_prefer_offline=true',
    ];
    buildah('config', ...settings.flatMap((setting) => ['--env', setting]), '--cmd', 'node', container);
    buildah('commit', '--quiet', '--rm', container, baseImage);

    // Of the image of Python only /usr/local is used, so the installation of the tests' Python stands in for it.
    const prefix = String(spawnSync(python, ['-c', 'import sys; print(sys.base_prefix)']).stdout ?? '').trim();
    if (prefix === '' || prefix === '/usr') return;
    const withPython = buildah('from', 'scratch');
    writeFileSync(join(folder, 'unused'), 'lib/python*/site-packages/*\nlib/python*/test\n**/*.a\n');
    buildah(
      'add',
      '--quiet',
      '--contextdir',
      prefix,
      '--ignorefile',
      join(folder, 'unused'),
      withPython,
      prefix,
      '/usr/local',
    );
    buildah('commit', '--quiet', '--rm', withPython, pythonImage);
  });
  return join(made, 'images');
}

/** The images and working containers of one test. */
export class ImageStore {
  /** With these variables, buildah uses this store, and refuses to pull from the base image's registry. */
  readonly variables: Readonly<Record<string, string>>;

  constructor(context: TestContext) {
    const folder = temporaryFolder();
    this.variables = { ...configureStore(folder), ...lendNpmCache(folder) };

    const probe = spawnSync('buildah', ['from', 'scratch'], { env: this.#environment, encoding: 'utf8' });
    context.skip(probe.status !== 0, `needs a folder for temporary files that can hold overlays: ${probe.stderr}`);
    context.onTestFinished(() => void this.buildah(['rm', '--all']));
    configureStore(folder, [baseStore()]);
    const container = this.buildah(['from', '--pull-never', baseImage]);
    const trial = spawnSync('buildah', ['run', '--network=none', container, '/bin/true'], { env: this.#environment });
    context.skip(trial.status !== 0, `needs the right to start containers: ${String(trial.stderr).trim()}`);
  }

  get #environment(): NodeJS.ProcessEnv {
    return { ...process.env, ...this.variables };
  }

  buildah(words: readonly string[], cwd?: string): string {
    return execute(['buildah', ...words], { env: this.#environment, ...(cwd !== undefined && { cwd }) });
  }

  /** Carries out a command `docker build …` with buildah, which takes the same arguments. */
  build(command: string, folder: string): void {
    const [, , ...words] = command.trim().split(' ');
    this.buildah(['build', '--pull-never', '--network=host', ...words], folder);
  }
}
