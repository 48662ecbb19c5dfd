/** No part of a world is left out of its checkpoints, or out of the roots that keep blobs alive. */
import * as Schema from 'effect/Schema';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { radioWords, resolveRadio } from '../../src/scenario/machines/radio.ts';
import { assembleWorld } from '../../src/simulator/assembly.ts';
import { listRoots, loadParts, saveParts } from '../../src/simulator/checkpoint.ts';
import { configOf, puppet } from '../support/actors/puppet.ts';
import { fault, nodes, SimulatedRun, type Setting } from '../support/simulations/sim-world.ts';

afterEach(() => vi.restoreAllMocks());

describe('a world with many optional parts', () => {
  const who = nodes('puppet-00');
  const setting: Setting = {
    parts: { 'puppet-00': {}, 'lead-00': {} },
    radio: resolveRadio(Schema.decodeSync(radioWords)({}), (_, message) => expect.unreachable(message)),
    devices: [],
    stalledAfterUs: 1_000_000,
    faults: [
      fault('flood', { kind: 'flood', who, with: 'sybil', perSecond: 10, sources: 1 }),
      fault('theft', { kind: 'steal', who }),
    ],
  };

  /** Builds the parts, and spies on all that have one of these methods. New parts are found without being listed. */
  function spyOnParts(...methods: string[]) {
    const run = new SimulatedRun(setting);
    const parts = assembleWorld(run.options, run.world);
    const { optional, extensions: _, nodes: __, byIndex, ...core } = parts;
    const all = Object.entries({ ...core, ...optional, ...byIndex }).filter(([, part]) => part !== undefined);
    const spies = all.flatMap(([name, part]) =>
      methods.filter((method) => method in part).map((method) => ({ name, spy: vi.spyOn(part, method) })),
    );
    const listUncalled = () => spies.filter(({ spy }) => spy.mock.calls.length !== 1).map(({ name }) => name);
    return { parts, blobs: run.blobs, listUncalled };
  }

  test('saves and loads each part that has state, once', () => {
    const { parts, blobs, listUncalled } = spyOnParts('load');
    expect(listUncalled()).toContain('radio');
    loadParts(parts, blobs, saveParts(parts, blobs));
    expect(listUncalled()).toEqual([]);
  });

  test('takes roots from each part that holds values', () => {
    const { parts, listUncalled } = spyOnParts('roots', 'values');
    expect(listUncalled()).toContain('attackers');
    Array.from(listRoots(parts));
    expect(listUncalled()).toEqual([]);
  });

  test('keeps the names under which earlier checkpoints hold these parts', () => {
    const { rest } = new SimulatedRun(setting).world.save() as { rest: object };
    const core = ['timeline', 'network', 'compute', 'faults', 'lifecycle', 'recorder'];
    expect(Object.keys(rest)).toEqual([...core, 'attackers', 'radio', 'devices', 'floods', 'standstill']);
  });
});

describe('an extension of which the world knows only the interface', () => {
  function runWithProbe() {
    const probe = {
      name: 'probe',
      held: null as unknown,
      hooks: [] as string[],
      begin: () => probe.hooks.push('begin'),
      nodeStarted: (node: string) => probe.hooks.push(`started ${node}`),
      nodeStopped: (node: string) => probe.hooks.push(`stopped ${node}`),
      finish: () => probe.hooks.push('finish'),
      noteEvent() {},
      roots: () => [probe.held],
      save: () => probe.held,
      load: (saved: unknown) => (probe.held = saved),
    };
    // A role's `makeRestarts` is the one way to bring an extension from outside.
    const role = { ...puppet, makeRestarts: () => probe };
    const faults = [fault('end', { kind: 'kill', who: nodes('puppet-00') }, 1_000)];
    return { probe, run: new SimulatedRun({ others: [{ id: 'puppet-00', role, config: configOf({}) }], faults }) };
  }

  test('has its hooks called', () => {
    const { probe, run } = runWithProbe();
    run.world.begin();
    run.finish();
    expect(probe.hooks).toEqual(['begin', 'started puppet-00', 'stopped puppet-00', 'finish']);
  });

  test('comes back from a checkpoint with the blob that it alone names', () => {
    const first = runWithProbe();
    const held = first.run.blobs.put(Uint8Array.of(1, 2, 3));
    const garbage = first.run.blobs.put(Uint8Array.of(4, 5, 6));
    first.probe.held = held;

    const second = runWithProbe();
    second.run.resume(first.run.save());
    expect(second.probe.held).toEqual(held);
    expect([second.run.blobs.has(held), second.run.blobs.has(garbage)]).toEqual([true, false]);
  });
});
