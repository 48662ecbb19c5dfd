/** `chart` at run time: what its functions see, what it checks, and how it runs jobs. */
import {
  act,
  chart,
  Count,
  defineRole,
  Duration,
  observe,
  protocol,
  records,
  roleSetup,
  Schema,
  task,
  withDefault,
} from 'orrery';
import { deliver, fit, learning } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { listChartPlaces } from '../../../../src/authoring/actors/chart/places.ts';
import { whyNotCompiled } from '../../../../src/host/step.ts';
import { dataOf, runFlat } from '../../../actors/learning/own-roles/runs.ts';

const wire = protocol('wire', {
  messages: { Model: { weights: Schema.instanceOf(Float32Array), seen: Schema.ReadonlySet(Schema.String) } },
  observations: { added: { total: Schema.Finite, senders: Count } },
  options: { wait: withDefault(Duration, '300ms') },
});

const run = (role, words = {}) =>
  runScenario({ name: 'charts', nodes: { adder: 2 }, expect: [{ sometimes: 'added' }], ...words }, { roles: [role] });

const isLarge = ({ context, event }) => event.message.weights[1] > context.own[0];

const adder = chart('adder', {
  protocol: wire,
  knows: ['adder'],
  options: { scale: withDefault(Count, 1) },
  concludes: true,
  context: ({ options }) => ({ own: Float32Array.of(options.scale, 2 * options.scale), senders: new Map() }),
  disk: { starts: 0, totals: records() },
  delays: { wait: ({ context }) => context.options.wait },
  initial: 'starting',
  states: {
    starting: {
      on: { restored: { target: 'waiting', actions: (step, event) => step.save('starts', event.records.starts + 1) } },
    },
    waiting: { after: { wait: 'adding' } },
    adding: {
      entry: (step) =>
        step.send(step.known.adder, { kind: 'Model', weights: step.state.own, seen: new Set([step.self]) }),
      on: {
        Model: {
          guard: isLarge,
          actions(step, { from, message }) {
            step.set({ senders: new Map(step.state.senders).set(from, message.weights) });
            const total = [...step.state.senders.values()].reduce((sum, weights) => sum + weights[1], 0);
            step.observe('added', { total, senders: message.seen.has(from) ? step.state.senders.size : 0 });
          },
        },
      },
      always: { guard: ({ context }) => context.senders.size === 2, target: 'done' },
    },
    done: { type: 'final' },
  },
});

test('actions and guards see typed arrays, Maps and Sets, and options and delays take effect', async () => {
  const { verdict, observations } = await run(adder, { adder: { scale: 3 }, wire: { wait: '2s' } });
  const added = observations.filter(({ kind, node }) => kind === 'added' && node === 'adder-00');
  expect(verdict).toBe('pass');
  expect(added.map(({ data }) => data)).toEqual([
    { total: 6, senders: 1 },
    { total: 12, senders: 2 },
  ]);
  expect(added[0].at).toBeGreaterThanOrEqual(2_000_000);
  expect(added[0].at).toBeLessThan(3_000_000);
});

test('it is an xstate machine that the fast stepper takes, and its guards keep their names', () => {
  expect(whyNotCompiled(adder)).toBeUndefined();
  expect(listChartPlaces(adder.machine).transitions.map(({ name }) => name)).toContain('adding on Model if isLarge');
});

test('a restart gets the records, with defaults for those that the disk lacks', async () => {
  const counter = chart('adder', {
    protocol: wire,
    disk: { last: Float32Array.of(5), totals: records() },
    states: {},
    on: {
      restored: {
        actions(step, { records: { last, totals } }) {
          step.observe('added', { total: last[0], senders: totals.size });
          step.save(
            'last',
            last.map((value) => value + 1),
          );
          step.save(`totals/${last[0]}`, 1);
        },
      },
    },
  });
  const faults = [{ id: 'restart', at: '1s', kill: { adder: 1 }, restart: '1s' }];
  const ran = await run(counter, { nodes: { adder: 1 }, faults });
  expect(dataOf(ran, 'added')).toEqual([
    { total: 5, senders: 0 },
    { total: 6, senders: 1 },
  ]);
});

const withEntry = (entry) =>
  chart('adder', {
    protocol: wire,
    context: { own: Float32Array.of(1), list: [1] },
    initial: 'only',
    states: { only: { entry } },
  });

test.each([
  [
    (step) => step.observe('added', { total: 'low', senders: 1 }),
    'the field "total" of the observation "added" is wrong',
  ],
  [(step) => step.observe('aded', {}), 'did you mean "added"?'],
  [
    (step) => step.send(step.self, { kind: 'Model', weights: [1], seen: new Set() }),
    'the field "weights" of the message Model',
  ],
  [(step) => step.send(step.self, { kind: 'Modell' }), 'did you mean "Model"?'],
  [(step) => step.send(step.self, 'Model', {}), 'send takes a node and a message'],
  [(step) => step.set({ onw: 1 }), 'the context of the role "adder" has no field "onw"'],
  [(step) => step.set({ self: 'other' }), 'has no field "self"'],
  [(step) => step.save('last', 1), 'has no record "last"'],
  [(step) => void (step.state.own[0] = 2), 'changed "own" of the context in place'],
  [(step) => void step.state.list.push(2), 'cannot be changed in place'],
  [() => ({ context: { own: null } }), 'an action returns an object'],
])('a mistake in an action is named: %#', async (entry, words) => {
  const { verdict, findings } = await run(withEntry(entry));
  expect([verdict, findings[0].message]).toEqual(['crash', expect.stringContaining(words)]);
});

test.each([
  [{ on: { Modle: 'only' } }, 'the state "only" of the role "adder" can receive no event "Modle"'],
  [{ on: { Model: { action: () => {} } } }, 'has no key "action": did you mean "actions"?'],
  [{ on: { Model: () => {} } }, 'write { actions: … }'],
  [{ on: { Model: 'nowhere' } }, 'nowhere'],
  [{ after: { soon: 'only' } }, 'has no delay "soon"'],
  [{ invoke: { src: 'fetch' } }, 'has no key "invoke"'],
  [{ entry: async () => {} }, 'is async'],
  [{ entry: 'named' }, 'is not a function'],
  [{ entry: act(() => ({})) }, 'write a function (step, event)'],
])('a mistake in a state is named: %#', (only, words) => {
  expect(() => chart('adder', { protocol: wire, initial: 'only', states: { only } })).toThrow(words);
});

const silent = learning(protocol('silent', { messages: {}, observations: { heard: { type: Schema.String } } }), {
  learners: 'device',
});
const runLearner = (parts) =>
  runFlat(
    { roles: {}, nodes: { device: 1 } },
    { roles: [chart('device', { protocol: silent, concludes: true, initial: 'working', ...parts })] },
  );
const begin = (step) => fit(step, { round: 1, weights: step.options.training.firstWeights });
const publish = (step, { round, weights }) => deliver(step, { round, weights });

test.each(['computed', '*'])("a state's own transition on %s gets no answer that belongs to a job", async (type) => {
  const working = {
    on: {
      restored: { actions: [begin, (step) => step.compute('nothing', 'own', null)] },
      fitted: { actions: publish },
      delivered: 'done',
      [type]: { actions: (step, event) => step.observe('heard', { type: `${event.type} ${event.key}` }) },
    },
  };
  const tasks = [task('nothing', { work: () => 1, run: () => null })];
  const ran = await runLearner({ tasks, states: { working, done: { type: 'final' } } });
  expect([ran.verdict, dataOf(ran, 'heard')]).toEqual(['pass', [{ type: 'computed own' }]]);
});

test('a chart that ends during a delivery is told to wait for it', async () => {
  const working = { on: { restored: { actions: begin }, fitted: { target: 'done', actions: publish } } };
  const { findings } = await runLearner({ states: { working, done: { type: 'final' } } });
  expect(findings[0].message).toContain('final state during the job deliver of round 1');
});

test('a failed job fails the run only in a state that does not handle it', async () => {
  const diverge = (step) => fit(step, { round: 1, weights: step.options.training.firstWeights, rate: 1_000 });
  const states = {
    working: { on: { restored: { actions: diverge }, jobFailed: { target: 'careless', actions: diverge } } },
    careless: {},
  };
  const ran = await runLearner({ states });
  expect([dataOf(ran, 'job-failed').length, dataOf(ran, 'job-abandoned').length]).toEqual([2, 1]);
  expect(ran.findings[0].message).toContain('the job fit of round 1 failed: training diverged');
});

test.each([
  [{ total: 'low', senders: 1 }, 'the field "total" of the observation "added" of the role adder is wrong'],
  [{ total: 1 }, 'the observation "added" of the role adder needs a value for its field "senders"'],
])('the wrong observation %j of a defineRole chart is a crash', async (data, words) => {
  const entry = act(() => ({ commands: [observe('added', { total: 1, senders: 1 }), observe('added', data)] }));
  const machine = roleSetup().createMachine({ context: {}, entry });
  const careless = defineRole({ name: 'adder', about: '', protocols: [wire], knows: [], tasks: [], machine });
  const { verdict, findings } = await run(careless);
  expect([verdict, findings[0].message]).toEqual(['crash', expect.stringContaining(words)]);
});
