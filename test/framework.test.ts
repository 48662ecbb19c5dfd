/**
 * The framework without src/ml and without any system: its source alone type-checks and runs a role that somebody
 * brings, in the simulator, in the checker and live. And nothing in it is named after anything of a system.
 */
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  globSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { systems } from '../src/actors/systems.ts';
import { securityProperties, securityRecords } from '../src/protocols/security.ts';
import { isFramework, registryFiles } from './tidy/folders.ts';

const root = fileURLToPath(new URL('..', import.meta.url));

const frameworkFiles = globSync('src/**/*.*', { cwd: root }).filter(isFramework);

describe('without any system', () => {
  const folder = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-framework-'));
  const run = (...words: readonly string[]): string => {
    const said = execFileSync(process.execPath, words, {
      cwd: folder,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    return said.trimEnd().split('\n').at(-1)!;
  };
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  beforeAll(() => {
    const around = ['package.json', 'tsconfig.json', 'tsconfig.build.json', 'bin', 'reports', 'tools/reference'];
    for (const path of [...around, ...frameworkFiles]) {
      cpSync(join(root, path), join(folder, path), { recursive: true });
    }
    for (const name of ['register-client.ts', 'single-copy-register.ts']) {
      cpSync(join(root, 'examples', name), join(folder, 'examples', name));
    }
    // The examples import these entry points, which keep only what the framework has.
    for (const entry of ['src/index.ts', 'src/checker.ts']) {
      const statements = readFileSync(join(root, entry), 'utf8').matchAll(/^export [^;]+ from '([^']+)';$/gmu);
      const kept = [...statements].filter(([, path]) => existsSync(join(folder, 'src', path!)));
      writeFileSync(join(folder, entry), kept.map(([statement]) => statement).join('\n'));
    }
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    const noSystems = "export const systems: readonly import('./system.ts').SystemDefinition[] = [];";
    writeFileSync(join(folder, 'src/actors/systems.ts'), noSystems);
    run('tools/reference/write-system-lists.ts');
    writeFileSync(
      join(folder, 'register.yaml'),
      `name: register
roles: { single-copy-server: examples/single-copy-register.ts, register-client: examples/single-copy-register.ts }
nodes: { single-copy-server: 1, register-client: 2 }
expect: [{ sometimes: somebody got what somebody put }]
`,
    );
  });

  it('type-checks', () => {
    expect(run('node_modules/typescript/bin/tsc', '-p', 'tsconfig.build.json', '--noEmit', '--singleThreaded')).toBe(
      '',
    );
  });

  it.each(['sim', 'memory'])('runs a role in the world "%s"', (world) => {
    expect(run('bin/orrery.mjs', 'run', 'register.yaml', '--world', world, '--quiet')).toMatch(/^verdict=pass /u);
  });

  it('checks the same role exhaustively', () => {
    expect(run('bin/orrery.mjs', 'check', 'examples/single-copy-register.ts')).toMatch(/^check=pass .* unique=93 /u);
  });
});

/**
 * Words that mean something else outside of their system: frames are lost, and a node's configuration has a key
 * `bootstrap`.
 */
const otherwiseUsed = new Set([
  'loss',
  'bootstrap',
  // Every link has a peer, and every node may dial through a proxy.
  'peer',
  'proxy',
  'a dial failed at the proxy',
  // A limit of HTTP servers.
  'connections',
  // The caller that has a node's token.
  'owner',
  // A profile of devices.
  'phone',
  // A key of workloads.
  'mix',
  // Which nodes a registrar hears from.
  'attendance',
  // The framework defines these, and systems use them.
  ...Object.keys(securityRecords),
  ...securityProperties.map(({ name }) => name),
]);

it('the framework names no role, message, observation, promise, measure or adversary of a system', () => {
  const parts = systems.flatMap(({ roles }) => roles).flatMap((role) => [role, ...role.protocols]);
  const names = new Set(
    [
      ...systems.flatMap(({ roles, adversaries = [] }) => [...roles, ...adversaries]).map(({ name }) => name),
      ...parts.flatMap(({ records = {}, measures = [], invariants = [], phrases = [] }) => [
        ...Object.keys(records),
        ...[...measures, ...invariants, ...phrases].map(({ name }) => name),
      ]),
      ...parts.flatMap((part) => ('messages' in part ? part.messages.map(({ kind }) => kind) : [])),
    ].filter((name) => !otherwiseUsed.has(name)),
  );
  expect(names.size).toBeGreaterThan(100);
  // Former folders had names such as `client`.
  const lists = new Set([...registryFiles, 'src/scenario/former-paths.ts']);
  const files = frameworkFiles.filter((file) => /\.tsx?$/u.test(file) && !lists.has(file));
  // A simulated machine has the client of TLS, and /dev/zero.
  const isOfMachine = (file: string, word: string): boolean =>
    file.startsWith('src/programs/') && (word === 'client' || word === 'zero');
  const found = files.flatMap((file) =>
    readFileSync(join(root, file), 'utf8')
      .split('\n')
      .flatMap((line, index) =>
        (/^\s*(?:\*|\/\/|\/\*\*)/u.test(line) ? [] : Array.from(line.matchAll(/'([^']+)'/gu), ([, word]) => word!))
          .filter((word) => names.has(word) && !isOfMachine(file, word))
          .map((word) => `${file}:${index + 1}: '${word}'`),
      ),
  );
  expect(found).toEqual([]);
});
