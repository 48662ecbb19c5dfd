/**
 * A user's names come first: a scenario runs everywhere as if no built-in system had roles, words or promises of the
 * same names.
 */
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { counterProtocol } from '../../../examples/counter/counter.ts';
import { builtinRoles } from '../../../src/actors/registry.ts';
import { systems } from '../../../src/actors/systems.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { nodesOf } from '../../../src/checker/actors/system.ts';
import { engine } from '../../../src/cli/built-in-engine.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';
import { exploreSystem } from '../../checker/actors/explored.ts';
import { orrery } from '../../cli/console.ts';
import { systemsOf } from '../../support/actors/systems-of.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { names, talkersOf } from './own-roles.ts';

const rolesFile = fileURLToPath(new URL('./own-roles.ts', import.meta.url));
const counting = fileURLToPath(new URL('../../../examples/counter/counting.yaml', import.meta.url));

/** A built-in role as a later version may have it: it speaks a copy of a protocol, and could not take a step. */
const itsProtocol = { ...counterProtocol };
const later = ['chat', 'counter', 'ledger'].map((name): RoleDefinition => ({
  ...builtinRoles[0]!,
  name,
  tasks: [],
  protocols: [itsProtocol],
}));
const laterEngine = { ...engine, systems: [...systems, ...systemsOf(later)] };

async function command(...argv: readonly string[]): Promise<{ exitCode: number; verdict: VerdictFile; words: string }> {
  const { exitCode, results, words } = await orrery([...argv, '--json', '--quiet'], laterEngine);
  return { exitCode, verdict: JSON.parse(results.at(-1)!) as VerdictFile, words: words.join('\n') };
}

/** A scenario of all the own roles, in a folder of its own. */
function talking(): { readonly file: string; readonly run: string } {
  const folder = temporaryFolder();
  const file = join(folder, 'talking.yaml');
  const path = relative(folder, rolesFile);
  writeFileSync(
    file,
    `name: talking
roles: { ${names.map((name) => `${name}: ${path}`).join(', ')} }
nodes: { ${names.map((name) => `${name}: 1`).join(', ')} }
training: { words: howdy }
expect:
  - always: one model per round
  - sometimes: training finished
  - eventually: { accuracy: "== 5" }
`,
  );
  return { file, run: join(folder, 'run') };
}

describe('roles, words and promises named like built-in ones', () => {
  it('are those of today, and some more', () => {
    const { roles, sections, tasks, measures, properties, records } = createRegistry(laterEngine.systems);
    for (const name of names) expect(roles.has(name)).toBe(true);
    expect([sections.has('training'), tasks.has('learning/merge'), measures.has('accuracy')]).toEqual([
      true,
      true,
      true,
    ]);
    expect([records.has('round-opened'), properties.has('one model per round')]).toEqual([true, true]);
  });

  it('run in the simulator, run twice, replay, and are reported and exported', async () => {
    const { file, run } = talking();
    const ran = await command('run', file, '--out', run, '--twice');
    expect(ran, ran.words).toMatchObject({ exitCode: 0, verdict: { verdict: 'pass', accuracy: 5 } });
    expect(await command('replay', run)).toMatchObject({ exitCode: 0, verdict: { trace: ran.verdict.trace } });
    for (const format of ['jsonl', 'perfetto']) {
      const exported = await orrery(['export', run, '--format', format, '--out', `${run}.${format}`], laterEngine);
      expect(exported).toMatchObject({ exitCode: 0 });
    }
  });

  it('run live, replay, and are re-created in the simulator', async () => {
    const { file, run } = talking();
    const live = await command('run', file, '--world', 'memory', '--out', run);
    expect(live, live.words).toMatchObject({ exitCode: 0, verdict: { verdict: 'pass', world: 'memory' } });
    expect(await command('replay', run)).toMatchObject({ exitCode: 0, verdict: { trace: live.verdict.trace } });
    const again = await command('run', file, '--from-journal', run, '--out', `${run}-again`);
    expect(again, again.words).toMatchObject({ exitCode: 0, verdict: { recreation: { unmatched: 0 } } });
  });

  it('are checked exhaustively', () => {
    const weights = ({ words }: { words: string }) => [{ result: { weight: words.length } }];
    const found = (length: number) => {
      const { worker, client } = talkersOf(length);
      const nodes = nodesOf(
        [
          { role: worker!, count: 1 },
          { role: client!, count: 1 },
        ],
        { training: { words: 'hello' } },
      );
      const computes = { 'learning/merge': (input: Value) => weights(input as { words: string }) };
      return [...exploreSystem({ nodes, network: 'unordered', budgets: { firings: 0 }, computes }).found.keys()];
    };
    expect(found(5)).not.toContain('one model per round');
    expect(found(4)).toContain('one model per round');
  });

  it('are hunted through in processes of their own', async () => {
    const { file } = talking();
    const hunted = await orrery(
      ['hunt', file, '--seeds', '1..4', '--jobs', '1', '--ledger', join(file, '..', 'runs.sqlite')],
      laterEngine,
    );
    expect(hunted.exitCode, [...hunted.results, ...hunted.words].join('\n')).toBe(0);
  });
});

it('beside built-in roles in use they keep their names, and those of the built-in ones are told', async () => {
  const folder = temporaryFolder();
  const file = join(folder, 'both.yaml');
  const importing = `import { talkersOf } from '${relative(folder, rolesFile)}';`;
  writeFileSync(join(folder, 'chat.ts'), `${importing}\nexport default talkersOf(5, ['chat']).chat;\n`);
  writeFileSync(
    file,
    `name: both
roles: { chat: ./chat.ts }
nodes: { chat: 2, bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { words: hello }
built-in-training: { model: bowl, dimensions: 8, rounds: 3 }
faults:
  - { id: late, at: { observe: built-in-round-opened, where: { round: 2 } }, pause: { worker: 1 }, for: 100ms }
expect:
  - always: one model per round
  - always: one model per round (built in)
  - sometimes: training finished
  - eventually: training finished (built in)
  - eventually: { accuracy: "== 5" }
`,
  );
  const run = join(folder, 'run');
  const { exitCode, verdict, words } = await command('run', file, '--out', run);
  expect(words).toContain(
    '"training" refers to what your own role defines; the built-in one is called "built-in-training" here.',
  );
  expect({ exitCode, findings: verdict.findings }).toEqual({ exitCode: 0, findings: [] });
  expect(verdict.rounds).toBe(3);
  expect(await command('replay', run)).toMatchObject({ exitCode: 0, verdict: { trace: verdict.trace } });
});

it('an example runs beside a built-in role of the same name', async () => {
  const { exitCode, verdict, words } = await command(
    'run',
    counting,
    '--out',
    join(temporaryFolder(), 'run'),
    '--no-report',
  );
  expect({ exitCode, words }).toEqual({ exitCode: 0, words: '' });
  expect(verdict.faultHits).toEqual({ crash: 1 });
});
