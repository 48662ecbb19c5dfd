/**
 * A run folder is all that a replay needs: it is moved, the project with its roles is gone, and everything can still be
 * asked of it.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { verdictIn } from './orrery-process.ts';

const source = (path: string): string => pathToFileURL(join(repositoryRoot, 'src', path)).href;

/** A project with a role of several files, which fails: its nodes promise to count to three, and count to five. */
const project: Readonly<Record<string, string>> = {
  'package.json': '{ "type": "module" }',
  'scenarios/counting.yaml': `name: counting
roles: { counting: ../roles/counting.ts }
nodes: { counting: 3 }
faults: [{ id: pause, at: 5ms, pause: { counting: 1 }, for: 5ms }]
expect: [{ sometimes: something was said }]
`,
  'roles/counting.ts': `
import { readFileSync } from 'node:fs';
import { act, defineRole, observe, roleSetup } from 'orrery';
import { not } from 'xstate';
import { promise, said } from './promises.ts';
import words from '../words.json' with { type: 'json' };

const enough = Number(readFileSync(new URL('../enough.txt', import.meta.url), 'utf8'));
const say = act(({ context }) => ({ context: { said: context.said + 1 }, commands: [observe('said', { number: context.said + 1 })] }));

export default defineRole({
  name: 'counting', about: words.about, protocols: [], knows: [], tasks: [],
  records: { said: 'a number was said' }, phrases: [said], invariants: [promise], concludes: true,
  machine: roleSetup()
    .extend({ guards: { goesOn: ({ context }) => context.said < enough }, delays: { pause: 10 } })
    .createMachine({
      context: { said: 0 }, initial: 'starting',
      states: {
        starting: { on: { restored: 'pausing' } },
        pausing: {
          always: { guard: not('goesOn'), target: 'done' },
          after: { pause: { target: 'pausing', reenter: true, actions: say } },
        },
        done: { type: 'final' },
      },
    }),
});
`,
  'roles/promises.ts': `
import { satisfied, violated } from 'orrery';
export const said = { name: 'something was said', kind: 'sometimes', watches: ['said'], start: () => null, observe: () => satisfied };
export const promise = {
  name: 'nobody counts beyond three', kind: 'always', watches: ['said'], start: () => null,
  observe: (_, { data, node }) => (data.number > 3 ? violated(node + ' said ' + data.number) : satisfied),
};
`,
  'words.json': '{ "about": "Counts." }',
  'enough.txt': '5',
};

/** Writes the project, with Orrery installed as it would be. */
function writeProject(folder: string): void {
  const installed = {
    'node_modules/orrery/index.js': `export * from '${source('index.ts')}';`,
    'node_modules/orrery/package.json': '{ "name": "orrery", "type": "module", "exports": "./index.js" }',
  };
  for (const [name, text] of Object.entries({ ...project, ...installed })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  symlinkSync(join(repositoryRoot, 'node_modules', 'xstate'), join(folder, 'node_modules', 'xstate'));
}

interface Ended {
  readonly exitCode: number;
  readonly said: string;
}

/**
 * Runs commands one after another in one process, which starts anew and so knows no module from before. With `event` it
 * opens the first run that a command names as `orrery ui` does, and gives what that says of the event.
 */
function inOneProcess(
  folder: string,
  commands: readonly string[],
  event?: number,
): { ended: readonly Ended[]; detail: unknown } {
  const program = `
    const { engine } = await import('${source('cli/built-in-engine.ts')}');
    const { main } = await import('${source('cli/main.ts')}');
    const ended = [];
    for (const command of ${JSON.stringify(commands)}) {
      let said = '';
      const say = (line) => void (said += line + '\\n');
      const interrupted = new AbortController().signal;
      const terminal = { result: say, words: say, bytes: async () => {}, nowMs: () => performance.now(), environment: {}, interrupted };
      ended.push({ exitCode: await main(command.split(' '), terminal), said });
    }
    let detail = null;
    if (${event !== undefined}) {
      const { Explorer } = await import('${source('explorer/explorer.ts')}');
      const { Query } = await import('${source('explorer/query.ts')}');
      const explorer = new Explorer({ root: '.', version: '0', engine: { ...engine, dataFolder: undefined, runLine: () => '' } });
      const { run } = await explorer.open('run');
      detail = await explorer.answer('GET', ['runs', run, 'events', '${event}'], new Query(new URLSearchParams()), undefined);
      explorer.close();
    }
    console.log(JSON.stringify({ ended, detail }));
    process.exit();
  `;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: folder,
    encoding: 'utf8',
  });
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout) as ReturnType<typeof inOneProcess>;
}

test('a run of own roles is replayed, explained, shrunk, exported and looked at where nothing else of its project is', () => {
  const root = temporaryFolder();
  const [home, away] = [join(root, 'home'), join(root, 'away')];
  writeProject(home);
  mkdirSync(away);
  const [first] = inOneProcess(home, ['run scenarios/counting.yaml --no-report']).ended;
  expect(first!.exitCode, first!.said).toBe(20);
  const run = join(home, 'runs', 'counting', '1');
  expect(readdirSync(join(run, 'roles'), { recursive: true }).sort()).toEqual([
    'enough.txt',
    'package.json',
    'roles',
    'roles/counting.ts',
    'roles/promises.ts',
    'words.json',
  ]);

  // The roles of the project change: the run keeps its own, and says so.
  writeFileSync(join(home, 'enough.txt'), '2');
  const resolved = 'run runs/counting/1/scenario.resolved.yaml --no-report --out';
  const set = '--set=roles={"counting":"../../../roles/counting.ts"}';
  const [again, changed] = inOneProcess(home, [`${resolved} again`, `${resolved} changed ${set}`]).ended;
  expect(again!.said).toContain('These roles are the copies that the run was made with, in runs/counting/1: counting.');
  expect(again!.said).toContain('--set=roles={ counting: ../../../roles/counting.ts }');
  const { id, trace, findings } = verdictIn(run) as {
    id: string;
    trace: string;
    findings: readonly { event: number }[];
  };
  expect(verdictIn(join(home, 'again'))).toMatchObject({ id, trace });
  expect(changed!.exitCode, changed!.said).toBe(0);

  renameSync(run, join(away, 'run'));
  rmSync(home, { recursive: true });
  const commands = [
    'replay run',
    'why run',
    'shrink run',
    'run run.shrunk.yaml --no-report',
    'export run --format perfetto',
    'report run',
  ];
  const { ended, detail } = inOneProcess(away, commands, findings[0]!.event);
  expect(
    ended.map(({ exitCode }) => exitCode),
    ended.map(({ said }) => said).join('\n'),
  ).toEqual([20, 0, 0, 20, 0, 0]);
  // The explorer steps a node, for which it has to have its role.
  expect(detail).toMatchObject({ stateRefusal: null, after: { snapshot: { context: { said: 4 } } } });
});
