/**
 * What continuous integration runs, tried with an npm that only says what it was asked: the order of
 * the commands, the sum in the last line, and the exit code. Nothing is installed: what some tests need
 * and apt-get are on the path as programs that only say what they were asked, too.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { skipWithout } from './support/platform.ts';
import { repositoryRoot } from './tidy/sources.ts';

let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'orrery-ci-'));
  for (const name of ['.ci', '.python-version']) {
    cpSync(join(repositoryRoot, name), join(folder, 'clone', name), { recursive: true });
  }
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** Programs that some tests need, which .ci/run installs where they are missing. */
const needed = {
  cc: '',
  'c++': '',
  chromium: 'exit 0',
  clojure: '',
  initdb: 'exit 0',
  nft: 'exit 0',
  tor: 'exit 0',
  'vk_swiftshader_icd.json': '',
  zsh: '',
  fish: '',
  tinyproxy: '',
  dig: '',
  ps: '',
  'systemd-analyze': '',
  promtool: '',
  buildah: '',
  mmdebstrap: '',
  runc: '',
  ip: '',
  'docker-registry': '',
  cosign: '',
  'ssh-keygen': '',
  python3: 'if [[ $2 == venv ]]; then mkdir -p "$4/bin"; ln -s "$0" "$4/bin/python"; else echo "python $*"; fi',
};

/** Programs that .ci/run uses besides npm. */
const tools = ['bash', 'cat', 'dirname', 'env', 'grep', 'head', 'ln', 'mkdir', 'mktemp', 'rm', 'tail', 'tee'];

const allWell = {
  ci: ['added', 0],
  test: ['40 passed, 0 failed', 0],
  'test -- --ci': ['2 passed, 0 failed', 0],
} as const;

/**
 * Runs .ci/run with an npm whose commands end as given: a line to say, and an exit code. `programs` are
 * the other programs on its path, by name, as shell scripts.
 */
function runWith(
  commands: Readonly<Record<string, readonly [string, number]>>,
  programs: Readonly<Record<string, string>> = needed,
  ...flags: string[]
) {
  skipWithout('shell');
  const cases = Object.entries({
    start: ['verdict=pass', 0],
    'test -- --all': ['50 passed, 0 failed', 0],
    ...commands,
  }).map(([asked, [line, code]]) => `'${asked}') echo '${line}'; exit ${code} ;;`);
  const say = 'echo "npm $* data=${ORRERY_DATA:-none}"';
  const script = ['#!/usr/bin/env bash', say, 'case "$*" in', ...cases, 'esac', 'exit 99', ''].join('\n');
  mkdirSync(join(folder, 'bin'));
  write('npm', script);
  for (const [name, body] of Object.entries(programs)) write(name, `#!/usr/bin/env bash\n${body}\n`);
  for (const tool of tools) symlinkSync(onPath(tool), join(folder, 'bin', tool));
  const { ORRERY_DATA: _, ORRERY_CHROMIUM: __, ORRERY_PYTHON: ___, ...others } = process.env;
  const bin = join(folder, 'bin');
  const env = { ...others, PATH: bin, ORRERY_SWIFTSHADER: bin, ORRERY_POSTGRESQL: join(folder, 'no-postgresql') };
  const { status, stdout } = spawnSync(join(folder, 'clone', '.ci', 'run'), flags, { encoding: 'utf8', env });
  return { status, stdout, lastLine: stdout.trimEnd().split('\n').at(-1) };
}

function write(name: string, script: string): void {
  writeFileSync(join(folder, 'bin', name), script);
  chmodSync(join(folder, 'bin', name), 0o755);
}

/** Where a program of this machine stands. */
function onPath(name: string): string {
  const places = (process.env['PATH'] ?? '').split(delimiter).map((place) => join(place, name));
  const found = places.find((place) => existsSync(place));
  if (found === undefined) throw new Error(`${name} is not on the path`);
  return found;
}

test('installs, tests, tests long, and sums both', () => {
  const { status, stdout, lastLine } = runWith({
    ci: ['added', 0],
    test: ['40 passed, 0 failed', 0],
    'test -- --ci': ['2 passed, 0 failed', 0],
  });
  expect({ status, lastLine }).toEqual({ status: 0, lastLine: '42 passed, 0 failed' });
  const asked = ['npm ci data=none', 'npm start data=none', 'npm test data=none', 'npm test -- --ci data=none'];
  expect(stdout.match(/^npm .*$/gmu)).toEqual(asked);
  expect(stdout).toContain('tests that read real data are skipped');
});

test('--all runs every test once, or the named part', () => {
  const part = { ...allWell, 'test -- --all --part 2/3': ['7 passed, 0 failed', 0] } as const;
  expect(runWith(part, needed, '--all', '--part', '2/3')).toMatchObject({ status: 0, lastLine: '7 passed, 0 failed' });
});

test('refuses other arguments before it installs anything', () => {
  expect(runWith(allWell, needed, '--part', '1/2')).toMatchObject({ status: 2, stdout: '' });
});

test('a main job that fails is a failure', () => {
  expect(runWith({ ...allWell, start: ['verdict=fail', 1] }).stdout).toMatch(
    /\nFAILED npm start\n42 passed, 1 failed\n$/u,
  );
});

test('names the failures of the first run again at the end', () => {
  const { stdout } = runWith({ ...allWell, test: ['FAILED a.test.ts > adds\n39 passed, 1 failed', 1] });
  expect(stdout.trimEnd().split('\n').slice(-3)).toEqual([
    '2 passed, 0 failed',
    'FAILED a.test.ts > adds',
    '41 passed, 1 failed',
  ]);
});

test('installs NumPy into an environment of its own, and compiles it', () => {
  expect(runWith(allWell).stdout).toMatch(
    /^python -m pip install .*numpy.*\npython -c \n(?:.+\n)+?.*compile_dir.*\n\npython: NumPy, pandas, scikit-learn, TensorBoard and Flower were installed$/mu,
  );
});

test('goes on without NumPy, and says so', () => {
  const { status, stdout } = runWith(allWell, { ...needed, python3: 'exit 1' });
  expect(status).toBe(0);
  expect(stdout).toContain('tests of trainers in Python are skipped');
});

test('hands over the data that stands beside the clone', () => {
  mkdirSync(join(folder, 'shared', 'data'), { recursive: true });
  const { stdout } = runWith({
    ci: ['added', 0],
    test: ['1 passed, 0 failed', 0],
    'test -- --ci': ['1 passed, 0 failed', 0],
  });
  expect(stdout).toMatch(/^npm test data=\/.*\/shared\/data$/mu);
});

test('a failure in either run, or a run that ends without its count, is a failure', () => {
  const { status, lastLine } = runWith({
    ci: ['added', 0],
    test: ['40 passed, 2 failed', 1],
    'test -- --ci': ['killed', 137],
  });
  expect({ status, lastLine }).toEqual({ status: 1, lastLine: '40 passed, 3 failed' });
});

test('without an installation nothing is tested, and that is said', () => {
  const { status, stdout, lastLine } = runWith({
    ci: ['no network', 1],
    test: ['1 passed, 0 failed', 0],
    'test -- --ci': ['1 passed, 0 failed', 0],
  });
  expect({ status, lastLine }).toEqual({ status: 1, lastLine: '0 passed, 1 failed' });
  expect(stdout).not.toContain('npm test');
});

describe.each([
  {
    about: 'browser',
    name: 'Chromium',
    program: 'chromium',
    package: 'chromium',
    there: 'browser: there is one',
    tests: 'tests in a browser',
  },
  {
    about: 'accelerator',
    name: 'SwiftShader',
    program: 'vk_swiftshader_icd.json',
    package: 'chromium-common',
    there: 'accelerator: there is SwiftShader',
    tests: 'tests of WebGPU',
  },
  {
    about: 'database',
    name: 'PostgreSQL',
    program: 'initdb',
    package: 'postgresql',
    there: 'database: there is PostgreSQL',
    tests: 'tests with PostgreSQL',
  },
  {
    about: 'routers',
    name: 'nftables',
    program: 'nft',
    package: 'nftables',
    there: 'routers: there is nftables',
    tests: 'tests of nodes behind routers',
  },
  {
    about: 'releases',
    name: 'OpenSSH',
    program: 'ssh-keygen',
    package: 'openssh-client',
    there: 'releases: there is OpenSSH',
    tests: 'tests of signed releases',
  },
  {
    about: 'clients',
    name: 'GCC',
    program: 'cc',
    package: 'g++',
    there: 'clients: there is a C compiler',
    tests: 'tests of the C client',
  },
] as const)('$about: what some tests need', ({ about, name, program, package: wanted, there, tests }) => {
  const aptGet = 'echo "apt-get $*"';
  const { [program]: _itself, ...others } = needed;

  test('is left alone where there is one', () => {
    const { stdout } = runWith(allWell, { ...others, [program]: 'exit 0', 'apt-get': aptGet, id: 'echo 0' });
    expect(stdout).toContain(there);
    expect(stdout).not.toContain('apt-get');
  });

  test('is installed by root where there is none', () => {
    const { status, stdout } = runWith(allWell, { ...others, 'apt-get': aptGet, id: 'echo 0' });
    expect(status).toBe(0);
    expect(stdout.match(new RegExp(`^(?:apt-get|${about}:) .*$`, 'gmu'))).toEqual([
      'apt-get update -qq',
      `apt-get install -y -qq --no-install-recommends ${wanted}`,
      `${about}: ${name} was installed`,
    ]);
  });

  test.each([
    ['apt-get fails', { 'apt-get': 'exit 100', id: 'echo 0' }, `${name} could not be installed`],
    ['the user is not root', { 'apt-get': aptGet, id: 'echo 1000' }, 'only root can install it'],
    ['there is no apt-get', { id: 'echo 0' }, `no ${name} and no apt-get`],
  ])('is gone without, in words, when %s; and the tests run', (_, programs, words) => {
    const { status, stdout, lastLine } = runWith(allWell, { ...others, ...programs });
    expect({ status, lastLine }).toEqual({ status: 0, lastLine: '42 passed, 0 failed' });
    expect(stdout).toContain(words);
    expect(stdout).toContain(`so ${tests} are skipped`);
  });
});

describe('Tor', () => {
  const { tor: _itself, ...others } = needed;

  test('is unpacked with its libraries, so that its service never starts', () => {
    const unpack =
      'if [[ $1 == --extract ]]; then mkdir -p "$3/usr/bin"; ln -s "$0" "$3/usr/bin/tor"; else echo libevent; fi';
    const { stdout } = runWith(
      allWell,
      { ...others, 'apt-get': 'echo "apt-get $*"', 'dpkg-deb': unpack, id: 'echo 0' },
      '--all',
    );
    expect(stdout.match(/^(?:apt-get|proxies:) .*$/gmu)).toEqual([
      'apt-get update -qq',
      'apt-get download -qq tor',
      'apt-get satisfy -y -qq --no-install-recommends libevent',
      'proxies: Tor was installed',
    ]);
  });

  test('may be missing', () => {
    const { status, stdout } = runWith(allWell, { ...others, 'apt-get': 'exit 100', id: 'echo 0' }, '--all');
    expect(status).toBe(0);
    expect(stdout).toContain('the test with Tor is skipped');
  });
});

test('containers get their programs from Debian and conda-forge, and the registry is only unpacked', () => {
  const { buildah: _builder, 'docker-registry': _registry, cosign: _signer, ...others } = needed;
  const says = Object.fromEntries(['apt-get', 'dpkg-deb', 'micromamba'].map((name) => [name, `echo "${name} $*"`]));
  const { stdout } = runWith(allWell, { ...others, ...says, id: 'echo 0' });
  expect(stdout.match(/^(?:apt-get (?!update)|micromamba).*(?:buildah|registry|cosign).*$/gmu)).toEqual([
    'apt-get install -y -qq --no-install-recommends buildah',
    'apt-get download -qq docker-registry',
    expect.stringMatching(/^micromamba create .* -c conda-forge cosign=3\./u),
  ]);
});

describe('outside software', () => {
  const { tinyproxy: _proxy, promtool: _promtool, ...others } = needed;

  test('comes from Debian and conda-forge, and Prometheus is only unpacked', () => {
    const says = Object.fromEntries(['apt-get', 'dpkg-deb', 'micromamba'].map((name) => [name, `echo "${name} $*"`]));
    const { stdout } = runWith(allWell, { ...others, ...says, id: 'echo 0' }, '--all');
    // PostgreSQL is installed only if this process has not inherited one from .ci/run.
    expect(stdout.match(/^(?:apt-get (?!update)|dpkg-deb|micromamba(?!.*postgresql)).*$/gmu)).toEqual([
      'apt-get install -y -qq --no-install-recommends tinyproxy-bin',
      expect.stringMatching(/^micromamba create .* -c conda-forge go-nocgo/u),
      expect.stringMatching(/^micromamba create .* -c conda-forge llama\.cpp/u),
      'apt-get download -qq prometheus',
      expect.stringMatching(/^dpkg-deb --extract /u),
      expect.stringMatching(/^micromamba create .* -c conda-forge kubernetes-server.* docker-compose$/u),
      expect.stringMatching(/^micromamba create .* -c conda-forge actionlint shellcheck$/u),
    ]);
  });

  test("includes OpenTelemetry's Collector, which Go builds", () => {
    const { stdout } = runWith(
      allWell,
      { ...needed, timeout: 'shift; "$@"', go: 'echo "go $*"; grep -o "[a-z]* v.*" "$4"' },
      '--all',
    );
    expect(stdout).toMatch(
      /^go run \S+builder@(\S+) .*\notlpreceiver \1 .*\ndebugexporter \1 .*\ntraces: a Collector was built$/mu,
    );
  });

  test('includes oasdiff, which Go builds outside of the home folder', () => {
    const { stdout } = runWith(allWell, { ...needed, timeout: 'shift; "$@"', go: 'echo "go $* to $GOBIN"' }, '--all');
    expect(stdout).toMatch(/^go install \S+oasdiff@v\S+ to .+\/oasdiff\napis: oasdiff was built$/mu);
  });

  test('may be missing', () => {
    const failing = { 'apt-get': 'exit 100', micromamba: 'exit 1', go: 'exit 1' };
    const { status, stdout } = runWith(allWell, { ...others, ...failing, id: 'echo 0' }, '--all');
    expect(status).toBe(0);
    expect(stdout.match(/^(?:outside|metrics|deployments|traces|apis): .* skipped$/gmu)).toHaveLength(5);
  });
});
