/**
 * The steps of docs/start/getting-started.md, on the oldest supported Node and on the newest. Each installs the tarball
 * once, and its tests share the project.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { exitCodes } from '../../src/terminal/exit-codes.ts';
import { readHead } from '../docs/examples.ts';
import { packedTarball } from '../end-to-end/deployed/packed-package.ts';
import { followProgramReadme } from '../support/guided-pages.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { environmentOf, launcher, managers, nodes, seedTestsOf, shellIn, type Machine } from './machines.ts';

const scratch = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-install-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }), 300_000);

async function expectExplorer(cwd: string, machine: Machine): Promise<void> {
  const ui = spawn(join(cwd, launcher), ['ui', '--port', '0'], {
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

describe.each([
  { node: nodes[20], manager: managers.npm10, template: 'learning', name: 'averaging', cause: 'Update' },
  { node: nodes[26], manager: managers.npm12, template: 'raft', name: 'bank', cause: 'Deposit' },
])('on Node $node with $manager', ({ template, name, cause, ...machine }) => {
  const project = join(scratch, machine.node, 'first');
  const shell = shellIn(project, machine);
  let tested = '';

  beforeAll(() => {
    const [makeFolder, ...steps] = readHead(guide).commands.map(({ line }) => line);
    const runTests = steps.pop();
    mkdirSync(dirname(project));
    cpSync(packedTarball(), join(project, '../orrery-VERSION.tgz'));
    shellIn(dirname(project), machine)(makeFolder!);
    // Without --prefix, npm would install into a folder above that happens to have a package.json or node_modules.
    for (const step of steps) shell(step.replace('npm install ', '$&--prefix . ').replace('npx', '$& --no-install'));
    // Else npm's scripts and npx would run on the Node that Orrery brings.
    if (machine.node === nodes[26]) rmSync(join(project, 'node_modules', '.bin', 'node'));
    seedTestsOf(project);
    tested = shell(`npm run check && ${runTests}`);
  }, 1_200_000);

  test('install and init make a project that passes its type check and its tests', () => {
    expect(shell('node --version')).toBe(`v${machine.node}\n`);
    expect(tested).toContain('pass 2');
  });

  test('run, hunt, shrink, why and ui show the bug as the guide does, and its fix ends it', async () => {
    const blocks = blocksOf('console');
    expect(blocks.map((block) => block.split(/\s/u)[3])).toEqual(['run', 'hunt', 'shrink', 'run', 'why', 'hunt']);
    for (const block of blocks.slice(0, -1)) expectAsShown(block, shell);
    await expectExplorer(project, machine);
    applyFixOfGuide(join(project, 'src', 'ids.ts'));
    expectAsShown(blocks.at(-1)!, shell);
  });

  test(`the template ${template} is clean, and its bug is found, shrunk and explained`, () => {
    const [clean, buggy] = [shellIn(join(project, 'clean'), machine), shellIn(join(project, 'buggy'), machine)];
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
    expect(shellIn(folder, machine)('npm run check && npm test')).toContain('pass 2');
    await followProgramReadme(folder, (words) => {
      const options = { cwd: folder, env: environmentOf(machine), encoding: 'utf8' } as const;
      const { stdout, stderr } = spawnSync(join(project, launcher), words, options);
      return stdout + stderr;
    });
  });

  test('a copy of an example runs', () => {
    cpSync(join(project, 'node_modules', 'orrery', 'dist', 'examples', 'ring'), join(project, 'ring'), {
      recursive: true,
    });
    expect(shell('npx --no-install orrery run ring/lossy-ring.yaml --quiet')).toMatch(
      /^verdict=pass scenario=lossy-ring /mu,
    );
  });
});
