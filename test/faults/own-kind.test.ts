/**
 * A kind of fault that is defined here alone: every part of Orrery that handles faults knows it from its definition.
 */
import * as Schema from 'effect/Schema';
import { afterAll, expect, test } from 'vitest';
import { simplifyFaults } from '../../src/analysis/shrink/simpler-faults.ts';
import { Smallest } from '../../src/analysis/shrink/smallest.ts';
import { defineFault } from '../../src/faults/define.ts';
import type { Fault, FaultEffect, Selection } from '../../src/faults/faults.ts';
import { faultWords } from '../../src/faults/naming.ts';
import { addFaultKind, removeFaultKind } from '../../src/faults/registry.ts';
import { selectorWordsOf } from '../../src/faults/selector-words.ts';
import { satisfied, type Property } from '../../src/kernel/properties.ts';
import { liveRefusals } from '../../src/scenario/live-refusals.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import type { ResolvedScenario } from '../../src/scenario/resolved.ts';
import { toYaml } from '../../src/scenario/write.ts';
import { problemsOf, resolved } from '../scenario/reading.ts';
import { puppet } from '../support/actors/puppet.ts';
import { systemsOf } from '../support/actors/systems-of.ts';
import { simulated } from '../support/simulations/sim-world.ts';

interface OverheatEffect {
  readonly kind: 'overheat';
  readonly who: Selection;
  /** Above what the processor bears: it slows down by as many times, and from 10 degrees on its tasks fail. */
  readonly degrees: number;
  readonly forUs?: number;
}

const overheat = defineFault({
  name: 'overheat',
  schema: ({ who }) => Schema.Struct({ nodes: who, degrees: Schema.Finite }),
  read: ({ nodes, degrees }, reader) => {
    if (degrees <= 1) reader.report(['degrees'], 'heats nothing: expected more than 1');
    return { who: reader.select(nodes, ['nodes']), degrees };
  },
  write: ({ who, degrees }: OverheatEffect) => ({ nodes: selectorWordsOf(who), degrees }),
  concerns: ['who'],
  lasts: 'open',
  strike: ({ degrees }, node, nodes, fault) => {
    if (degrees >= 10) nodes.faultCompute(node, fault, { fail: 1 });
    return nodes.slowNode(node, fault, degrees);
  },
  relieve: (_effect, node, nodes, fault) => {
    nodes.faultCompute(node, fault, null);
    nodes.slowNode(node, fault, 1);
  },
  tell: ({ who, degrees }, words) => `heat ${words(who)} by ${degrees} degrees`,
  weaker: { amounts: (effect) => [{ size: effect.degrees, least: 2, put: (degrees) => ({ ...effect, degrees }) }] },
  drawn: [
    {
      name: 'overheat',
      number: 1_000,
      byNameOnly: true,
      begins: 'by time',
      draw: ({ name, who }, { draws }) => ({ who, degrees: draws.between(`${name} degrees`, 2, 20) }),
    },
  ],
  liveRefusal: () => 'nobody heats a real processor',
});

addFaultKind(overheat);
afterAll(() => removeFaultKind(overheat.name));

const counted: Property<null> = {
  name: 'a puppet counted',
  kind: 'sometimes',
  watches: ['counted'],
  start: () => null,
  observe: () => satisfied,
};
const registry = createRegistry(systemsOf([{ ...puppet, phrases: [counted] }]));
const textWith = (words: string): string =>
  `name: summer\nnodes: { puppet: 3 }\nexpect: [{ sometimes: a puppet counted }]\n${words}\n`;
const text = (fault: string): string => textWith(`faults: [{ id: heat, at: 1s, ${fault} }]`);
const scenarioOf = (words: string): ResolvedScenario => resolved(words, [], {}, registry);
const hot = scenarioOf(text('overheat: { nodes: { puppet: 0..1 }, degrees: 16 }, for: 3700ms'));

test('its words are read, and what is wrong with them is told at its place', () => {
  expect(hot.faults[0]!.effect).toEqual({
    kind: 'overheat',
    who: { kind: 'nodes', nodes: ['puppet-00', 'puppet-01'] },
    degrees: 16,
    forUs: 3_700_000,
  });
  expect(problemsOf(text('overheat: { nodes: { puppet: 9 }, degrees: 1 }'), [], registry)).toEqual([
    expect.stringContaining('faults.heat.overheat.nodes.puppet: asks for 9 nodes'),
    expect.stringContaining('faults.heat.overheat.degrees: heats nothing: expected more than 1'),
  ]);
  expect(
    problemsOf(text('overheat: { nodes: all, degrees: 5 }, pause: all, for: 1s'), [], registry).join('\n'),
  ).toContain('found pause and overheat');
});

test('it strikes nodes of the simulator, and is over when its time is', () => {
  const compute = (key: string) => ({
    type: 'compute' as const,
    task: 'test/double',
    key,
    input: { work: 100_000, value: 21 },
  });
  const life = [500, 1_000, 4_000].map((afterMs, index) => ({ afterMs, commands: [compute(`task ${index}`)] }));
  const parts = { 'puppet-00': { lives: [life] }, 'puppet-02': { lives: [life] } };
  const run = simulated({ parts: { ...parts, 'puppet-01': {} }, faults: hot.faults });
  expect(run.timesAt('puppet-00', 'computed')).toEqual([600_000, 5_600_000]);
  expect(run.timesAt('puppet-00', 'computeFailed')).toEqual([3_100_000]);
  expect(run.timesAt('puppet-02', 'computed')).toEqual([600_000, 1_600_000, 5_600_000]);
  expect(run.hits('heat')).toBe(3); // Both nodes, and the task that failed.
});

test('it is written as a scenario that means the same', () => {
  const yaml = toYaml(hot, registry);
  expect(yaml).toContain('overheat:');
  expect(scenarioOf(yaml)).toEqual(hot);
});

test('it is told in words, and why a live world refuses it', () => {
  expect(faultWords(hot.faults[0]!)).toBe('heat puppet-00, puppet-01 by 16 degrees');
  expect(liveRefusals({ ...hot, world: 'tcp' }, registry.adversaries)).toEqual([
    'faults.heat (heat puppet-00, puppet-01 by 16 degrees): nobody heats a real processor. The world sim can do it.',
  ]);
});

test('the shrinker makes it weaker, shorter and smaller while the run fails', async () => {
  const fails = ({ effect }: Fault): boolean => {
    const { who, degrees, forUs = Infinity } = effect as unknown as OverheatEffect;
    return who.kind === 'nodes' && who.nodes.includes('puppet-01') && degrees >= 4 && forUs >= 900_000;
  };
  const ask = async ({ faults }: ResolvedScenario) => (fails(faults[0]!) ? 'same' : 'passes');
  const trials = { ask, latestRunOf: () => undefined };
  const parts = { trials, shape: { class: 'fail' }, registry, onSmaller: () => {} };
  const smallest = new Smallest(hot, parts as unknown as ConstructorParameters<typeof Smallest>[1]);
  await simplifyFaults(smallest, []);
  expect(smallest.scenario.faults[0]!.effect).toEqual({
    kind: 'overheat',
    who: { kind: 'nodes', nodes: ['puppet-01'] },
    degrees: 5,
    forUs: 1_000_000,
  });
});

test('chaos draws it where a scenario asks for it', () => {
  const chaos = (kinds: string): string =>
    textWith(`chaos: { until: 9s, atOnce: { puppet: all }, swarm: 0%, strikes: 20${kinds} }`);
  const kindsOf = (words: string) => new Set(scenarioOf(words).faults.map(({ effect }): string => effect.kind));
  expect(kindsOf(chaos(', kinds: [overheat]'))).toEqual(new Set(['overheat']));
  expect(kindsOf(chaos(''))).not.toContain('overheat');
});

test('a kind that only another version knows is told by its name and nodes', () => {
  const effect = { kind: 'freeze', who: { kind: 'nodes', nodes: ['puppet-02'] } } as unknown as FaultEffect;
  expect(faultWords({ id: 'cold', trigger: { kind: 'time', atUs: 0 }, effect, drawn: false })).toBe('freeze puppet-02');
});
