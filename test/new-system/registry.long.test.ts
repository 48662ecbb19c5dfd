/** In a copy of the checkout, systems come and go with their own folders and one entry of the registry. */
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { findTypeErrors } from '../support/changed-copy.ts';
import { lineOf, pinnedLines } from '../support/simulations/pinned-traces.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { echoFiles } from './echo-files.ts';

const registry = 'src/actors/systems.ts';

const copied = [
  '{src,bin,assets,docs,examples,reports,scenarios}',
  '*.{json,ts,md}',
  'tools/!(api-reference)',
  'test/!(compatibility)',
];

/** With the code cache, the processes of a copy translate each source once between them. */
const cached = '--import=./src/platform/code-cache/loader.ts';

class Checkout {
  readonly folder: string = temporaryFolder();

  constructor() {
    for (const path of globSync(copied, { cwd: repositoryRoot })) {
      cpSync(join(repositoryRoot, path), join(this.folder, path), { recursive: true });
    }
    symlinkSync(join(repositoryRoot, 'node_modules'), join(this.folder, 'node_modules'));
  }

  read(path: string): string {
    return readFileSync(join(this.folder, path), 'utf8');
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.folder, path)), { recursive: true });
    writeFileSync(join(this.folder, path), text);
  }

  /** Runs Node, which must succeed, and returns its standard output. `line` is split at its spaces. */
  node(line: string, ...further: string[]): string {
    const env = { ...process.env, ORRERY_TEST_LIST: undefined };
    const ended = spawnSync(process.execPath, [...line.split(' '), ...further], {
      cwd: this.folder,
      env,
      encoding: 'utf8',
    });
    if (ended.status !== 0) throw new Error(`node ${line} failed:\n${ended.stdout}${ended.stderr}`);
    return ended.stdout;
  }
}

/** The tests that demand something of every system, role, key or verb, each with a part of its title. */
const demands = {
  'test/apps/echo/tour.test.ts': 'echo: a word',
  'test/end-to-end/tour/systems.test.ts': 'echo.*a tiny network',
  'test/end-to-end/tour/complete.test.ts': 'every verb has a stop',
  'test/end-to-end/accidents/complete.test.ts': 'every command that writes',
  'test/live/service/configuration/unapplied-keys.test.ts': 'in a run, each key',
  'test/run/soak/soak-faults.test.ts': 'ships a network',
  'test/scenarios/cut-roles.test.ts': 'on a side of some cut',
};

function addEcho(checkout: Checkout): void {
  for (const [path, text] of Object.entries(echoFiles)) checkout.write(path, text);
  checkout.write(
    registry,
    `import { echo } from './echo/system.ts';\n${checkout.read(registry).replace(/^\];/mu, '  echo,\n];')}`,
  );
  checkout.node(`${cached} tools/reference/write-system-lists.ts`);
  checkout.node(`${cached} tools/reference/write.ts`);
}

function expectEchoToServe(checkout: Checkout): void {
  expect(checkout.read('docs/reference/systems/echo.md')).toContain('The number that nodes call.');
  expect(checkout.node('bin/orrery.mjs --help')).toMatch(/Systems:.*\n {2}echo .*print a word twice/su);
  const titles = Object.values(demands);
  checkout.node(
    'node_modules/vitest/vitest.mjs run --maxWorkers=1 --reporter=dot --reporter=json --outputFile=tested.json',
    ...Object.keys(demands),
    '-t',
    titles.join('|'),
  );
  expect(JSON.parse(checkout.read('tested.json'))).toMatchObject({ numPassedTests: titles.length });
}

function removeLedgerModules(checkout: Checkout): void {
  for (const path of globSync('src/{protocols,actors,apps}/{market,inference}', { cwd: checkout.folder })) {
    rmSync(join(checkout.folder, path), { recursive: true });
  }
  checkout.write(registry, checkout.read(registry).replaceAll(/^.*\b(?:market|inference)\b.*\n/gmu, ''));
  checkout.node(`${cached} tools/reference/write-system-lists.ts`);
}

test('a new system gets its pages and passes the tests of all systems, and the chain keeps its trace without those that extend its ledger', () => {
  const checkout = new Checkout();
  addEcho(checkout);
  expectEchoToServe(checkout);

  removeLedgerModules(checkout);
  const file = 'scenarios/chain-drill.yaml';
  const verdict = JSON.parse(checkout.node(`bin/orrery.mjs run ${file} --seed 1 --threads 1 --no-report --json`));
  expect(lineOf(file, verdict)).toBe(pinnedLines().get(file)?.line);

  const chain = 'src/*/chain/**/*';
  expect(findTypeErrors(checkout.folder, ['src/actors/echo', chain], [chain])).toBe('');
});
