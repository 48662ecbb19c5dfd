/**
 * The framework without src/ml and without any system: its source alone type-checks and runs a role that somebody
 * brings, in the simulator, in the checker and live.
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
import { findTypeErrors } from './support/changed-copy.ts';
import { isFramework } from './tidy/folders.ts';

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
  let typeErrors: string;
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
    const noSystems = "export const systems: readonly import('../authoring/actors/system.ts').SystemDefinition[] = [];";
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
    // The check changes the sources, so after a run it would void the code that the run has cached.
    typeErrors = findTypeErrors(folder, ['src']);
  });

  it('type-checks', () => {
    expect(typeErrors).toBe('');
  });

  it.each([['sim'], ['memory', '--no-report']])('runs a role in the world "%s"', (...flags) => {
    expect(run('bin/orrery.mjs', 'run', 'register.yaml', '--quiet', '--world', ...flags)).toMatch(/^verdict=pass /u);
  });

  it('checks the same role exhaustively', () => {
    expect(run('bin/orrery.mjs', 'check', 'examples/single-copy-register.ts')).toMatch(/^check=pass .* unique=93 /u);
  });
});
