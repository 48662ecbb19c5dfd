/**
 * The steps of docs/start/getting-started.md on the oldest supported Node, and the other templates on that and on the
 * newest. Each installs the tarball once, and its tests share the project.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { version } from '../../src/platform/version.ts';
import { exitCodes } from '../../src/terminal/exit-codes.ts';
import { readHead } from '../docs/examples.ts';
import { packedTarball } from '../end-to-end/deployed/packed-package.ts';
import { writeFiles } from '../support/releases/signed-release.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import {
  environmentOf,
  expectLightInstallation,
  launcher,
  managers,
  nodes,
  seedTestsOf,
  shellIn,
  type Machine,
} from './machines.ts';

const scratch = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-install-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }), 300_000);

async function expectExplorer(project: string, machine: Machine, cwd = project): Promise<void> {
  const ui = spawn(join(project, launcher), ['ui', '--port', '0'], {
    cwd,
    env: environmentOf(machine),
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

const [makeFolder, installTarball, ...laterSteps] = readHead(guide).commands.map(({ line }) =>
  // Without --prefix, npm would install into a folder above that happens to have a package.json or node_modules.
  line.replace('npm install ', '$&--engine-strict --prefix . ').replace('npx', '$& --no-install'),
);
const runTests = laterSteps.pop()!;

/** Makes the folder `first` of the guide in a new home, and installs the tarball there. */
function installIn(home: string, machine: Machine): void {
  mkdirSync(home);
  cpSync(packedTarball(), join(home, 'orrery-VERSION.tgz'));
  shellIn(home, machine)(makeFolder!);
  // Under an older Node, npm warns of `engines` and installs, unless it is strict.
  const install = machine.node === nodes.tooOld ? installTarball!.replace('--engine-strict ', '') : installTarball!;
  expectLightInstallation(join(home, 'first'), machine, install);
}

/** Writes further projects below the guide's, whose packages they use. `projects` has the flags by folder. */
function addProjects(project: string, machine: Machine, projects: Readonly<Record<string, string>>): void {
  for (const [name, flags] of Object.entries(projects)) shellIn(project, machine)(`${launcher} init ${name} ${flags}`);
}

function expectTypesAndTestsToPass(project: string, machine: Machine): void {
  const shell = shellIn(project, machine);
  expect(shell('node --version')).toBe(`v${machine.node}\n`);
  expect(shell(runTests)).toContain('pass 2');
  // One run of the compiler reads Orrery's declarations once for all projects.
  const all = { extends: './tsconfig.json', include: ['src', 'test', '*/src', '*/test'] };
  writeFiles(project, { 'all.json': JSON.stringify(all) });
  shell('npm run check -- -p all.json');
}

/** Leaves the shrunk failure in buggy/small.yaml. With one process, a hunt always takes the same runs. */
function expectBugOnlyWherePlanted(project: string, machine: Machine, name: string, cause: string): void {
  const [clean, buggy] = [shellIn(join(project, 'clean'), machine), shellIn(join(project, 'buggy'), machine)];
  const hunt = 'npm run hunt -- --first --runs 50 --jobs 1';
  seedTestsOf(join(project, 'clean'));
  expect(clean(`npm test && ${hunt}`)).toContain('hunt=clean');
  expect(buggy('npm start')).toContain('verdict=pass');
  const [find] = /hunts\/\S+\.yaml/u.exec(buggy(hunt, failed))!;
  expect(find).toContain(`hunts/${name}/found/`);
  const shrunk = buggy(`../${launcher} shrink ${find} --out small.yaml`);
  expect(shrunk).toMatch(/shrink=minimal \S+ faults=\d+\.\.\d nodes=5\.\.\d /u);
  expect(buggy(`../${launcher} why small.yaml`)).toContain(cause);
}

describe('with npm 10', () => {
  const machine = { node: nodes.current, manager: managers.npm10 };
  const home = join(scratch, 'oldest');
  const project = join(home, 'first');
  const shell = shellIn(project, machine);

  beforeAll(() => {
    installIn(home, machine);
    for (const step of laterSteps) shell(step);
    addProjects(project, machine, { clean: '--template learning', buggy: '--template learning --with-bug' });
    seedTestsOf(project);
    // The guide's fix changes the source, so this cannot wait for a test.
    expectTypesAndTestsToPass(project, machine);
  }, 1_200_000);

  test('run, hunt, shrink, why and ui show the bug as the guide does, and its fix ends it', async () => {
    const blocks = blocksOf('console');
    expect(blocks.map((block) => block.split(/\s/u)[3])).toEqual(['run', 'hunt', 'shrink', 'run', 'why', 'hunt']);
    for (const block of blocks.slice(0, -1)) expectAsShown(block, shell);
    await expectExplorer(project, machine);
    applyFixOfGuide(join(project, 'src', 'ids.ts'));
    expectAsShown(blocks.at(-1)!, shell);
  });

  test('the template learning is clean, and its bug is found, shrunk and explained', () =>
    expectBugOnlyWherePlanted(project, machine, 'averaging', 'Update'));
});

describe('with npm 12', () => {
  const machine = { node: nodes.current, manager: managers.npm12 };
  /** The strictest machine installs: its Node is too old, and its npm blocks install scripts. */
  const installer = { ...machine, node: nodes.tooOld };
  const home = join(scratch, 'newest');
  const project = join(home, 'first');

  beforeAll(() => {
    installIn(home, installer);
    for (const step of laterSteps) shellIn(project, installer)(step);
    // Else npm's scripts and npx would run on the Node that Orrery brings.
    rmSync(join(project, 'node_modules', '.bin', 'node'));
    const projects = { clean: '--template raft', buggy: '--template raft --with-bug', store: '--template program' };
    addProjects(project, machine, projects);
    seedTestsOf(project);
  }, 1_200_000);

  test('install and init make projects that pass their type check and their tests', () =>
    expectTypesAndTestsToPass(project, machine));

  test('an older Node hands over to the Node that Orrery brings', () => {
    const shell = shellIn(project, installer);
    expect(shell('node --version')).toBe(`v${installer.node}\n`);
    expect(shell(`${launcher} --version`)).toContain(version());
    expect(shell(`${launcher}-node --version`)).toMatch(/^v26\./u);
  });

  test('the template raft is clean, and its bug is found, shrunk, explained and shown by ui', async () => {
    expectBugOnlyWherePlanted(project, machine, 'bank', 'Deposit');
    const buggy = join(project, 'buggy');
    expect(shellIn(buggy, machine)(`../${launcher} run small.yaml`, failed)).toContain('verdict=fail');
    await expectExplorer(project, machine, buggy);
  });

  // test/programs/journeys.long.test.ts follows the template's README to the fix.
  test('the template program passes its tests, and a hunt finds its lost write', () => {
    const shell = shellIn(join(project, 'store'), machine);
    expect(shell('npm test')).toContain('pass 2');
    expect(shell(`../${launcher} hunt scenarios/store.yaml --seeds 1..50 --first`, failed)).toContain('hunt=found');
  });
});
