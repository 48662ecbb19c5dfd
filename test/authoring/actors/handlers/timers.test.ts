/** Timers with computed names and payloads. */
import * as fc from 'fast-check';
import { always, Count, protocol, role, Schema } from 'orrery';
import { nodesOf } from 'orrery/checker';
import { actorHarness, runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { inputWords } from '../../../../src/analysis/explain/step-words.ts';
import { alterRole } from '../../../../src/authoring/actors/chart/altered.ts';
import { listChartPlaces } from '../../../../src/authoring/actors/chart/places.ts';
import { TimerTable } from '../../../../src/host/timers.ts';
import { firingOf, withTimerNames } from '../../../../src/kernel/node/timer-names.ts';
import { exploreSystem } from '../../../checker/actors/explored.ts';

const names = ['ring', 'ring/', 'ring/a', 'ring/a.b/c', 'ring/__proto__', 'other/a'] as const;
const verbs = ['after', 'every', 'cancel'] as const;
const clocks = protocol('clocks', {
  messages: { Do: { verb: Schema.Literals(verbs), name: Schema.Literals(names), ms: Count }, End: {} },
  observations: { rang: { name: Schema.String, ms: Count } },
});

const clock = role('clock', {
  protocol: clocks,
  concludes: true,
  on: {
    Do: ({ verb, name, ms }, node) =>
      verb === 'cancel' ? node.cancel(name) : node[verb](ms * 1_000, name, new Set([ms])),
    End: (_, node) => node.finish(),
  },
  timers: {
    ring: (node, [ms]: ReadonlySet<number>) => node.observe('rang', { name: node.timer, ms: ms! }),
    other: (node, [ms]: ReadonlySet<number>) => node.observe('rang', { name: node.timer, ms: ms! }),
  },
});

const order = (verb: string, name: string, ms: number) => ['peer-00', { kind: 'Do', verb, name, ms }] as const;

test('each name has its own deadline, period and payload, and leaves nothing when it ends', async () => {
  const step = fc.tuple(fc.constantFrom(...verbs), fc.constantFrom(...names), fc.integer({ min: 1, max: 6 }));
  const agrees = fc.property(fc.array(step, { minLength: 25 }), (steps) => {
    const actor = actorHarness(clock);
    const first = actor.context;
    const model = new Map<string, { verb: string; since: number; ms: number }>();
    for (const [now, [verb, name, ms]] of steps.entries()) {
      model.set(name, { verb, since: now, ms });
      const due = [...model].filter(([, timer]) => {
        const age = now + 1 - timer.since;
        return timer.verb === 'every' ? age % timer.ms === 0 : timer.verb === 'after' && age === timer.ms;
      });
      const { observed } = actor.hear(...order(verb, name, ms)).pass(1);
      expect(observed.map(({ data }) => `${data['name']} ${data['ms']}`).sort()).toEqual(
        due.map(([key, timer]) => `${key} ${timer.ms}`).sort(),
      );
    }
    for (const [name, { verb }] of model) if (verb === 'every') actor.hear(...order('cancel', name, 0));
    expect([actor.pass(6).context, actor.timers]).toEqual([first, []]);
  });
  await fc.assert(agrees, { numRuns: 15 });
});

test('a finished node has no timers', () => {
  expect(
    actorHarness(clock)
      .hear(...order('every', 'ring/a', 1))
      .hear('peer-00', { kind: 'End' }).timers,
  ).toEqual([]);
});

test('a host keeps one count for all names of a handler, also across a checkpoint, and drops a stale firing', () => {
  const [table, loaded] = [new TimerTable(), new TimerTable()];
  const arm = (n: number) => table.arm(`xstate.after.ring/${n}.clock.running`, 5, 'xstate.after.ring.clock.running');
  const ended = [1, 2, 3].map(arm);
  for (const { id } of ended) table.cancel(id);
  const again = arm(1);
  loaded.load(table.save());
  expect([loaded.fire(again.id, ended[0]!.generation), loaded.fire(again.id, again.generation)]).toEqual([
    undefined,
    again,
  ]);
  expect(loaded.save()).toEqual({ armed: [], generations: [{ id: expect.any(String), generation: 4 }] });
});

test('coverage and mutation know one timer for each handler, and explanations show the whole name', () => {
  expect(listChartPlaces(clock.machine).timers.map(({ name }) => name)).toEqual([
    'after ring at running',
    'after other at running',
  ]);
  const mutant = actorHarness(alterRole(clock, { kind: 'timer', timer: 'after ring at running' }));
  const [timer] = mutant.hear(...order('after', 'ring/a.b/c', 1)).hear(...order('after', 'other/a', 1)).timers;
  expect(mutant.pass(1).observed.map(({ data }) => data['name'])).toEqual(['other/a']);
  expect(inputWords(firingOf(timer!), new Set())).toBe('timer "ring/a.b/c" of clock.running');
  expect(withTimerNames(timer!.id)).toBe('timer ring/a.b/c');
});

const inOrder = always('timers ring in order', {
  protocol: clocks,
  memory: { count: 0 },
  on: { rang: ({ name, ms }, { memory }) => name === `ring/${ms}` && ms === (memory.count += 1) },
});

const manyOf = (count: number) =>
  role('clock', {
    protocol: clocks,
    properties: [inOrder],
    start(node) {
      for (let ms = count; ms > 0; ms -= 1) node.after(ms * 1_000, `ring/${ms}`, ms);
    },
    timers: { ring: (node, ms: number) => node.observe('rang', { name: node.timer, ms }) },
  });

test.each([
  [1, 'pass'],
  [2, 'fail'],
])('the checker fires %i timers in every order: %s', (count, verdict) => {
  const { found } = exploreSystem({ nodes: nodesOf([{ role: manyOf(count), count: 1 }], {}), network: 'unordered' });
  expect(found.has(inOrder.name) ? 'fail' : 'pass').toBe(verdict);
});

test('a simulated node runs 65,536 timers', async () => {
  const scenario = { name: 'many', nodes: { clock: 1 }, expect: [{ sometimes: 'rang' }] };
  const { findings, observations } = await runScenario(scenario, { roles: [manyOf(65_536)], records: ['rang'] });
  expect([findings, observations.length]).toEqual([[], 65_536]);
});

test('a negative delay is named as such', () => {
  const late = role('clock', {
    protocol: clocks,
    start: (node) => node.after(node.mono() - 5, 'ring/a'),
    timers: { ring() {} },
  });
  expect(() => actorHarness(late)).toThrow('the delay is negative');
});

test('a timer may be named after a long key', async () => {
  const name = `ring/${'k'.repeat(100_000)}` as const;
  const keyed = role('clock', {
    protocol: clocks,
    start: (node) => node.after('5us', name),
    timers: { ring: (node) => node.observe('rang', { name: node.timer, ms: 0 }) },
  });
  const scenario = { name: 'long', nodes: { clock: 1 }, expect: [{ sometimes: 'rang' }] };
  const { findings, observations } = await runScenario(scenario, { roles: [keyed], records: ['rang'] });
  expect([findings, observations.map(({ data }) => data['name'])]).toEqual([[], [name]]);
});
