/** Commands and live nodes on a real disk that is full, and under the limits that `ulimit` sets. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { configure, writeNodes } from '../support/live/live-network-folder.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { canMount } from './accidents/machines.ts';
import { launcher } from './orrery-process.ts';

const training = {
  name: 'small',
  nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
  training: { dataset: 'digits', model: 'softmax', rounds: 2, localSteps: 2 },
  expect: [{ eventually: 'training finished' }],
};

/** Saves a note of 100 kB for each tick, up to 12, and goes on after a restart from those that it has saved. */
const keeperRole = `import { protocol, records, role, Schema } from '${join(repositoryRoot, 'src/index.ts')}';
const saveNext = (node) => {
  if (node.state.count === 12) return node.finish();
  node.save('notes/' + node.state.count, String(node.state.count).repeat(100_000));
};
export const keeper = role('keeper', {
  protocol: protocol('keeping', { messages: {}, observations: { resumed: { count: Schema.Int } } }),
  concludes: true,
  disk: { notes: records() },
  state: { count: 0 },
  start(node, { notes }) {
    node.set({ count: notes.size });
    node.observe('resumed', { count: notes.size });
    saveNext(node);
  },
  on: {
    saved(_, node) {
      node.set({ count: node.state.count + 1 });
      saveNext(node);
    },
    saveFailed({ reason }) {
      throw new Error(reason);
    },
  },
});`;

/** Fills the heap in many short steps. */
const hoarderRole = `import { protocol, role } from '${join(repositoryRoot, 'src/index.ts')}';
const kept = [];
export const hoarder = role('hoarder', {
  protocol: protocol('hoarding', { messages: {}, observations: { done: {} } }),
  start: (node) => node.after('1ms', 'tick'),
  timers: {
    tick(node) {
      kept.push(new Array(100).fill(0.5));
      node.after('1ms', 'tick');
    },
  },
});`;

function project(): string {
  const folder = temporaryFolder();
  const write = (name: string, words: object): void => writeFileSync(join(folder, name), JSON.stringify(words));
  write('package.json', { type: 'module' });
  write('small.yaml', training);
  const axes = { rounds: { path: 'training.rounds', values: [1] } };
  const study = { name: 'study', about: 'One run.', scenario: './small.yaml', seeds: '1..1', measures: ['accuracy'] };
  write('study.yaml', { ...study, axes });
  for (const [name, code, sometimes] of [
    ['keeper', keeperRole, 'resumed'],
    ['hoarder', hoarderRole, 'done'],
  ] as const) {
    writeFileSync(join(folder, `${name}.ts`), code);
    write(`${name}.yaml`, { name, roles: { [name]: `./${name}.ts` }, nodes: { [name]: 1 }, expect: [{ sometimes }] });
  }
  mkdirSync(join(folder, 'disk'));
  return folder;
}

/** Runs a script in which `orrery` is the command line, and gives all output with each exit code. */
function shell(folder: string, script: string, wrapper: readonly string[] = []): string {
  const orrery = `orrery() { "${process.execPath}" "${launcher}" "$@" 2>&1; echo "exit=$?"; }`;
  const [program, ...words] = [...wrapper, 'bash', '-c', `${orrery}; ${script}`];
  return spawnSync(program!, words, { cwd: folder, encoding: 'utf8' }).stdout.replaceAll(/\s+/gu, ' ');
}

/** In the script, which has a mount namespace of its own, the folder `disk` holds only so many kilobytes. */
const onSmallDisk = (folder: string, kilobytes: number, script: string): string =>
  shell(folder, `mount -t tmpfs -o size=${kilobytes}k,mode=700 tmpfs disk; ${script}`, ['unshare', '-rm']);

describe.skipIf(!canMount())('on a full disk (needs mount namespaces)', () => {
  test.each([
    'run small.yaml --no-report --out disk/run',
    'hunt small.yaml --seeds 1..1 --jobs 1 --ledger disk/ledger',
    'study study.yaml --jobs 1 --out disk/study',
    'deploy small.yaml --target systemd --out disk/net',
    'init disk/project',
  ])('%s names the folder, and says to make room', (line) => {
    const output = onSmallDisk(project(), 16, `head -c 16k /dev/zero > disk/filler; orrery ${line}`);
    expect(output).toMatch(/orrery: .*disk\/\w+.* To make room, free some space.* exit=26 $/u);
  });

  test.each([
    ['file', /error keeper-00 cannot (?:write|save a record in) \S*disk/u],
    ['off', /error keeper-00 cannot save a record in \S*disk/u],
  ])('a node whose journal is %s ends, and goes on with its records once there is room', (journal, words) => {
    const folder = project();
    writeNodes(folder, ['keeper-00']);
    const settings = { scenario: 'keeper.yaml', data: 'disk', listen: ['/ip4/127.0.0.1/tcp/0'], log: 'text' };
    configure(folder, 'keeper-00', { ...settings, ...(journal === 'off' && { journal }) });
    const start = 'orrery node --config keeper-00.yaml';
    const script = `cp -p nodes/keeper-00/identity.pem disk; ${start}; mount -o remount,size=20m disk; ${start}`;

    const [full, withRoom] = onSmallDisk(folder, 900, script).split('exit=26');
    expect(full).toMatch(words);
    expect(full).toMatch(/To make room, free some space on that disk, or raise its quota $/u);
    expect(withRoom).toMatch(/resumed count=[1-9].* has finished exit=0 $/u);
  });
});

describe.skipIf(process.platform !== 'linux')('under the limits of a cluster (needs Linux)', () => {
  const run = 'orrery run small.yaml --no-report --threads 64 --out run';

  test('a training has the same trace under a cap of 4 GB on virtual memory, and a hunt passes', () => {
    const output = shell(project(), `${run}; ulimit -v 4000000; ${run}; orrery hunt small.yaml --seeds 1..1 --jobs 1`);
    const [free, capped] = Array.from(output.matchAll(/verdict=pass .*? trace=(\w{64})/gu), ([, trace]) => trace);
    expect([output.match(/exit=\d+/gu), capped]).toEqual([['exit=0', 'exit=0', 'exit=0'], free]);
  });

  test('a cap that is too low is named, and no signal ends the command', () => {
    const output = shell(project(), `ulimit -c 0; ulimit -v 1450000; ${run}`);
    expect(output).toMatch(/`ulimit -v` caps the virtual memory of a process at 1\.5 GB.* exit=26 $/u);
  });

  test('a run that fills its heap is aborted before V8 ends it', () => {
    const output = shell(project(), 'NODE_OPTIONS=--max-old-space-size=256 orrery run hoarder.yaml --no-report');
    expect(output).toMatch(/has filled its heap of \d+ MiB.*verdict=aborted.* exit=26 $/u);
  });

  test('a limit on the size of files is named, and leaves no run under its name', () => {
    const folder = project();
    expect(shell(folder, `ulimit -f 1; ${run}`)).toMatch(/size limit\. To make room, raise `ulimit -f`.* exit=26 $/u);
    expect(existsSync(join(folder, 'run'))).toBe(false);
  });
});
