/** Shrinking that is cut short, runs that are none to shrink, and the changes that it makes on the way. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { counterClient, hastyCounter } from '../../../examples/counter/counter.ts';
import { keepShrunk } from '../../../src/analysis/shrink/keep.ts';
import { shrinkScenario, type ShrinkRequest, type Shrunk } from '../../../src/analysis/shrink/shrink.ts';
import { tell } from '../../../src/analysis/shrink/tell.ts';
import { ShrinkingCut, Trials } from '../../../src/analysis/shrink/trials.ts';
import { withAdversaries, withNodes } from '../../../src/analysis/shrink/without-nodes.ts';
import { nodesOf } from '../../../src/analysis/time-travel/branch.ts';
import { observe, reject } from '../../../src/authoring/actors/define.ts';
import { present } from '../../../src/kernel/assert.ts';
import { factOf, satisfied, violated, type Property } from '../../../src/kernel/properties.ts';
import { isPrintable } from '../../../src/kernel/text/plain-words.ts';
import { trialEnd } from '../../../src/run/trial.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';
import { openScenario, resolveScenario } from '../../../src/scenario/resolve.ts';
import type { ResolvedScenario } from '../../../src/scenario/resolved.ts';
import { resolved, withFault } from '../../scenario/reading.ts';
import { registry } from '../../scenario/roles.ts';
import { reactingRole } from '../../support/actors/planted-role.ts';
import { systemsOf } from '../../support/actors/systems-of.ts';
import { keeperRegistry } from '../../support/bugs/keeper-and-tickers.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const sign = (node: string): string => `{ node: ${node}, symptom: life }`;

/** Fooled by a second life of ticker-01 and a late word of ticker-00. */
const fooled = `name: fooled
nodes: { keeper: 1, ticker: 4 }
plot:
  ticks: 20
  needs: [${sign('ticker-01')}]
  mask: ${sign('ticker-02')}
  unmask: ${sign('ticker-03')}
  late: { node: ticker-00, number: 15, afterUs: 1700000 }
network: { latency: 20ms }
faults:
  - { id: crash, at: 513ms, kill: { id: ticker-01 }, restart: 217ms }
  - { id: slow-link, at: 1s, link: { from: { ticker: 0..1 }, to: { keeper: all }, delay: 137ms }, for: 4s }
expect:
  - sometimes: a ticker was heard
limits: { virtualTime: 20s }
`;

function scenarioOf(text: string): ResolvedScenario {
  const opened = openScenario(text, 'fooled.yaml');
  const resolution = present(
    opened.kind === 'opened' ? resolveScenario(opened.root, keeperRegistry) : undefined,
    'an opened scenario',
  );
  if (resolution.kind === 'refused') throw new Error(resolution.problems[0]!.message);
  return resolution.scenario;
}

const never = new AbortController().signal;
const request = (changes: Partial<ShrinkRequest> = {}): ShrinkRequest => ({
  scenario: scenarioOf(fooled),
  registry: keeperRegistry,
  files: new Map(),
  interrupted: never,
  timeOver: never,
  onProgress: () => {},
  ...changes,
});

describe('shrinking', () => {
  it('takes a whole side out of a partition of three, although its nodes have to be there', async () => {
    const sides = 'partition: [{ id: ticker-00 }, { id: keeper-00 }, { id: ticker-01 }], for: 4s';
    const text = fooled.replace(/link: .*delay: 137ms \}, for: 4s/u, sides);
    const result = await shrinkScenario(request({ scenario: scenarioOf(text) }));
    if (result.kind !== 'shrunk') throw new Error(result.kind);
    const left = result.scenario.faults.map(({ effect }) =>
      effect.kind === 'partition' ? effect.sides.length : effect.kind,
    );
    expect([left, result.removals?.same]).toEqual([['kill', 2], 0]);
  });

  it.each(['timeOver', 'interrupted'] as const)(
    'that is cut short by %s gives a smaller scenario that still fails',
    async (by) => {
      const end = new AbortController();
      const onProgress: ShrinkRequest['onProgress'] = ({ size }) => {
        if (size.nodes < 5) end.abort();
      };
      const result = await shrinkScenario(request({ [by]: end.signal, onProgress }));
      if (result.kind !== 'shrunk') throw new Error(result.kind);
      expect([result.cut, result.removals]).toEqual([by === 'timeOver' ? 'time' : 'interrupted', null]);
      expect(result.after.nodes).toBeLessThan(5);
      const trials = new Trials(request());
      expect(await trials.ask(result.scenario, result.shape)).toBe('same');
    },
  );

  it('that is cut short takes the place of no file that was finished, and gives its own to the next', async () => {
    const file = join(temporaryFolder(), 'small.yaml');
    const result = await shrinkScenario(request());
    if (result.kind !== 'shrunk') throw new Error(result.kind);
    const run = {
      kind: 'opened',
      ...request(),
      file: 'fooled.yaml',
      folder: null,
      recorded: null,
      shrunkFile: file,
    } as const;
    const keep = (shrunk: Shrunk): Promise<string> =>
      keepShrunk({
        shrunk,
        run,
        file,
        origin: { line: 'npx orrery run fooled.yaml', scenario: 'fooled', seed: 1 },
        systems: keeperRegistry.systems,
      });
    const cut: Shrunk = { ...result, removals: null, cut: 'interrupted' };
    const unfinished = file.replace('small', 'small.unfinished');
    expect([await keep(cut), await keep(result), await keep(cut), await keep(cut)]).toEqual([
      file,
      file,
      unfinished,
      unfinished,
    ]);
    expect(readFileSync(file, 'utf8')).not.toContain('cut short');
    expect(readFileSync(unfinished, 'utf8')).toContain('Shrinking was cut short (it was interrupted)');
  });

  it('before the run has failed once is an end and no result', async () => {
    await expect(shrinkScenario(request({ timeOver: AbortSignal.abort() }))).rejects.toThrow(ShrinkingCut);
  });

  it('of a run that passes, or fails in another way than it was recorded, is refused', async () => {
    const harmless = scenarioOf(fooled.replace('delay: 137ms', 'delay: 1ms'));
    expect(await shrinkScenario(request({ scenario: harmless }))).toEqual({ kind: 'passed' });
    const recorded = { class: 'fail', property: 'the keeper is not fooled' } as const;
    expect(await shrinkScenario(request({ scenario: harmless, recorded }))).toEqual({ kind: 'another', now: 'passes' });
    expect(await shrinkScenario(request({ recorded: { class: 'crash', property: '' } }))).toMatchObject({
      kind: 'another',
    });
  });
});

it('tells of nodes and users in printable text alone, and the file means the same', () => {
  const scenario = { ...scenarioOf(fooled), about: 'turned\u202E about' };
  const text = tell(scenario, keeperRegistry, [
    'found by \u001B[2Jnpx orrery run x\r\nname: other',
    'words of \u202Eworker-00',
  ]);
  expect(isPrintable(text.replaceAll('\n', ''))).toBe(true);
  expect(scenarioOf(text)).toEqual(scenario);
  expect(text).toContain('# found by \uFFFD[2Jnpx orrery run x\uFFFD\uFFFDname: other\n# words of \uFFFDworker-00\n');
});

describe('a counter that answers before its disk has kept anything', () => {
  const registryOfPair = createRegistry(systemsOf([{ ...hastyCounter, name: 'counter' }, counterClient]));
  const crashing = (seed: number, crashMs: number): string => `name: hasty
seed: ${seed}
nodes: { counter: 1, counter-client: 3 }
counter: { increments: 5 }
disk: { save: 60ms }
faults:
  - { id: crash, at: ${crashMs}ms, kill: { id: counter-00 }, restart: 1s }
expect: [{ sometimes: an increment was repeated }]
`;
  const isOneNode = (message: string): boolean => new Set(message.match(/counter-client-\d+/gu)).size === 1;

  // One number is given to two clients, or twice to one: two failures of one promise, each of which crashes lead to.
  it.each([
    [5, 355, false],
    [6, 386, false],
    [13, 510, true],
    [10, 510, true],
  ] as const)('is shrunk to the failure that was found: seed %i, crash at %i ms', async (seed, crashMs, oneNode) => {
    const scenario = resolved(crashing(seed, crashMs), [], {}, registryOfPair);
    const whole = request({ scenario, registry: registryOfPair });
    const found = present(trialEnd(await new Trials(whole).execute(scenario)).findings[0], 'a failure');
    const shrunk = await shrinkScenario(whole);
    if (shrunk.kind !== 'shrunk') throw new Error(shrunk.kind);
    expect([isOneNode(found.message), isOneNode(shrunk.finding.message)]).toEqual([oneNode, oneNode]);
  });
});

it('of which two runs differ, nothing is concluded', async () => {
  let lives = 0;
  const noted: Property<null> = {
    name: 'nothing is noted',
    kind: 'always',
    watches: ['noted'],
    start: () => null,
    observe: (_, observation) => violated('something was noted', factOf(observation, 'noted')),
  };
  const sometimes: Property<null> = {
    ...noted,
    name: 'something is noted',
    kind: 'sometimes',
    observe: () => satisfied,
  };
  const forgetful = reactingRole(
    () => ({ commands: [observe('noted', { lives: (lives += 1) }), reject(`life-${lives}`)] }),
    {},
    {
      records: { noted: 'something' },
      invariants: [noted],
      phrases: [sometimes],
    },
  );
  const registryOfOne = createRegistry(systemsOf([forgetful]));
  const text = 'name: forgetful\nnodes: { planted: 1 }\nexpect: [{ sometimes: something is noted }]\n';
  const scenario = resolved(text, [], {}, registryOfOne);
  expect(await shrinkScenario(request({ scenario, registry: registryOfOne }))).toEqual({ kind: 'unsteady' });
});

describe('a scenario without some nodes', () => {
  const faults = [
    '{ id: two, at: 1s, kill: { ids: [worker-00, worker-01] } }',
    '{ id: one, at: 1s, kill: { id: worker-00 } }',
    '{ id: cut, at: 1s, partition: [{ id: worker-00 }, { id: worker-01 }], for: 1s }',
    '{ id: state, at: 1s, kill: { aggregator: leader } }',
    '{ id: word, frame: { identity: "worker-00#0>aggregator-00 Submit round=3 /0", verdict: drop } }',
  ];
  const whole = (): ResolvedScenario => resolved(withFault(faults.join('\n  - ')));

  it('names them nowhere, and keeps what is about others', () => {
    const before = whole();
    const after = withNodes(
      before,
      nodesOf(before).filter((node) => node !== 'worker-00'),
      registry,
    );
    expect(nodesOf(after)).toEqual(nodesOf(before).filter((node) => node !== 'worker-00'));
    expect(after.faults.map(({ id }) => id)).toEqual(['two', 'state']);
    expect(after.faults[0]!.effect).toEqual({ kind: 'kill', who: { kind: 'nodes', nodes: ['worker-01'] } });
    expect(JSON.stringify(after)).not.toContain('worker-00');
  });

  it('has no role, section or state of nobody', () => {
    const before = whole();
    const after = withNodes(
      before,
      nodesOf(before).filter((node) => !node.startsWith('aggregator')),
      registry,
    );
    expect(Object.keys(after.nodes)).not.toContain('aggregator');
    expect(after.faults.map(({ id }) => id)).toEqual(['two', 'one', 'cut']);
  });

  it('numbers its wrappings as a file does', () => {
    const liar = (id: string, node: string) => ({ id, role: 'worker', as: 'sign-flip', nodes: [node], options: {} });
    const before = { ...whole(), wrap: [liar('wrap.worker', 'worker-00'), liar('wrap.worker.2', 'worker-01')] };
    expect(withAdversaries(before, [{ wrapping: 1, node: 'worker-01' }]).wrap).toEqual([
      liar('wrap.worker', 'worker-01'),
    ]);
    expect(withAdversaries(before, []).wrap).toEqual([]);
  });
});
