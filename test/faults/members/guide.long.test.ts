/** The files of the guide on membership: its commands, other tools, and deployed nodes. */
import { spawnSync } from 'node:child_process';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readGuideWithCases } from '../../docs/pages.ts';
import { NodeProcess } from '../../end-to-end/node-process.ts';
import { environmentOf } from '../../end-to-end/orrery-process.ts';
import { shareProcessForNodes, WarmCommandLine } from '../../end-to-end/warm-command-line.ts';
import { configure, writeNodes } from '../../support/live/live-network-folder.ts';
import { freePorts } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const page = readGuideWithCases('membership');
const warm = new WarmCommandLine();

function project(): string {
  const folder = temporaryFolder();
  for (const [, name, text] of page.matchAll(/^```(?:ts|yaml)\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu)) {
    writeFileSync(join(folder, name!), text!);
  }
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  return folder;
}

/** Runs a command in the process of this file. No report is looked at, and one worker process is enough. */
async function said(command: string, folder: string, environment = environmentOf({ folder })): Promise<string> {
  const words = command.split(' ');
  if (words[0] === 'run') words.push('--no-report');
  if (['hunt', 'study', 'why'].includes(words[0]!)) words.push('--jobs', '1');
  const { stdout, stderr } = await warm.run({ words, folder, environment });
  return stdout + stderr;
}

/** Runs a command in a new process, which has loaded no role file yet. */
function saidAnew(command: string, cwd: string, script = 'bin/orrery.mjs'): string {
  const words = [join(repositoryRoot, script), ...command.split(' ')];
  const { stdout, stderr } = spawnSync(process.execPath, words, {
    cwd,
    env: environmentOf({ folder: cwd }),
    encoding: 'utf8',
  });
  return stdout + stderr;
}

test('the examples have the right types, and the commands say what the guide says', async () => {
  const folder = project();
  const typeRoots = [join(repositoryRoot, 'node_modules/@types')];
  const compilerOptions = { incremental: false, tsBuildInfoFile: null, typeRoots };
  const settings = { extends: join(repositoryRoot, 'tsconfig.json'), compilerOptions, include: ['*.ts'] };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(settings));
  expect(saidAnew('-p .', folder, 'node_modules/typescript/bin/tsc')).toBe('');
  const commands = [...page.matchAll(/^npx orrery (.+?) {2}# (.+)$/gmu)];
  expect(commands).toHaveLength(page.match(/^npx /gmu)!.length);
  for (const [, command, says] of commands) expect(await said(command!, folder)).toContain(says);
});

test('a version is part of the identity of a run, which replays without the project', async () => {
  const [folder, elsewhere] = [project(), temporaryFolder()];
  const identityIn = (printed: string) => /verdict=pass .*(trace=\w+) (id=\w+)/u.exec(printed)!;
  // The user's cache lists that user's own runs. It outlives the project, and the replay has the same one.
  const [, trace, id] = identityIn(await said('run upgrade.yaml --pure', folder, environmentOf({ folder: elsewhere })));
  renameSync(join(folder, 'runs/upgrade/1'), join(elsewhere, 'moved'));
  writeFileSync(join(folder, 'keeper-v2.ts'), '// Changed.\n', { flag: 'a' });
  expect(identityIn(saidAnew('run upgrade.yaml --pure --no-report', folder))[2]).not.toBe(id);
  rmSync(folder, { recursive: true });
  expect(saidAnew('replay moved', elsewhere)).toMatch(new RegExp(`verdict=pass .*${trace} ${id}`, 'u'));
});

test('a study compares versions, and a version has mutants', async () => {
  const folder = project();
  const faulty = readFileSync(join(folder, 'keeper-v2.ts'), 'utf8').replace('* 100', '* 10');
  writeFileSync(join(folder, 'faulty.ts'), faulty);
  const axes = { to: { path: 'faults.roll.upgrade.to', values: ['./keeper-v2.ts', './faulty.ts'] } };
  const study = {
    name: 'versions',
    about: 'Two versions.',
    scenario: 'upgrade.yaml',
    axes,
    seeds: 1,
    measures: ['passed'],
  };
  writeFileSync(join(folder, 'study.yaml'), JSON.stringify(study));
  expect(await said('study study.yaml', folder)).toMatch(/keeper-v2.ts: passed 1 .*faulty.ts: passed 0 /su);
  const mutated = await said('hunt upgrade.yaml --seeds 1..1 --mutate keeper@./keeper-v2.ts', folder);
  expect(mutated).toMatch(/timer dropped: .*show/u);
});

test('a deployed node starts late, and restarts into a changed role file beside an old peer', async () => {
  const folder = project();
  const nodes = ['keeper-00', 'keeper-01', 'keeper-02'];
  writeNodes(folder, nodes);
  const addresses = (await freePorts(nodes.length)).map((port) => `/ip4/127.0.0.1/tcp/${port}`);
  for (const [index, id] of nodes.entries()) {
    configure(folder, id, {
      scenario: 'members.yaml',
      log: 'json',
      listen: [addresses[index]],
      bootstrap: [addresses[0]],
    });
  }
  const quoteOf = async (node: NodeProcess) => (await node.says(({ message }) => message === 'quoted')).data;
  const startShared = (id: string) => new NodeProcess(folder, id, [], {}, undefined, shareProcessForNodes(warm));
  const old = startShared('keeper-00');
  await quoteOf(old);
  const late = startShared('keeper-01');
  expect(await quoteOf(late)).toEqual({ euros: 7 });
  expect(await late.signal('SIGTERM')).toBe(0);
  expect(old.lines.map(({ message }) => message)).not.toContain('parted');

  const talking = readFileSync(join(folder, 'keeper-v2.ts'), 'utf8').replace(
    'node.set(',
    "node.send('keeper-00', 'Goodbye'); $&",
  );
  writeFileSync(join(folder, 'keeper.ts'), talking);
  const upgraded = new NodeProcess(folder, 'keeper-01', ['--set', 'keeper.converts=true']);
  expect(await quoteOf(upgraded)).toEqual({ euros: 7 });
  await old.says(({ message }) => message === 'parted');
  expect([await upgraded.signal('SIGTERM'), await old.signal('SIGTERM')]).toEqual([0, 0]);
});
