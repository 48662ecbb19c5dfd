/** Small programs that between them have every function that a user gives to Orrery. */
import * as fc from 'fast-check';
import {
  act,
  always,
  Count,
  defineAct,
  defineAdversary,
  defineRole,
  observe,
  protocol,
  replica,
  role,
  roleSetup,
  Schema,
  send,
  sequentialModel,
  type RoleDefinition,
} from 'orrery';
import { onTestFinished } from 'vitest';
import { summarizeCheck } from '../../src/analysis/check/check-summary.ts';
import { conductCheck } from '../../src/analysis/check/conduct.ts';
import { walkModel } from '../../src/analysis/check/walk.ts';
import { actorModel } from '../../src/checker/actors/actor-model.ts';
import { nodesOf } from '../../src/checker/actors/system.ts';
import { wholeExploration } from '../../src/checker/exploration.ts';
import { defineModel } from '../../src/checker/model-file.ts';
import { addFaultKind, removeFaultKind } from '../../src/faults/registry.ts';
import { selectorWordsOf } from '../../src/faults/selector-words.ts';
import { satisfied } from '../../src/kernel/properties.ts';
import { actorHarness, checkLinearizable, modelTest, runScenario } from '../../src/testing/testing.ts';

/** These programs stand for code whose types were never checked. */
export type Untyped = ReturnType<typeof JSON.parse>;
export type UserFunction = (...given: Untyped[]) => Untyped;
/** Returns the function of this name, or a spoilt form of it. `mutate` changes the function's input in place. */
export type Site = (name: string, right: UserFunction, mutate?: UserFunction) => Untyped;
/** Runs a program, and returns its result and messages as text. */
export type Program = (site: Site) => Promise<string>;

export async function checked(build: UserFunction, mode = 'bfs'): Promise<string> {
  const model = defineModel({ name: 'tried', about: '', parameters: {}, build }).build({});
  const [loaded, file] = [{ kind: 'loaded', model, values: {} } as const, { file: 'model.ts', sets: [] }];
  if (mode === 'walk') {
    const { verdict, properties, messages } = walkModel(loaded, { kind: 'path', seed: 1, numbers: '0/0/0' }, file);
    return [verdict, ...properties.map((property) => property.verdict), ...messages].join(' ');
  }
  const options = { ...wholeExploration, symmetry: mode === 'symmetry', reduction: mode === 'reduction' };
  const request = { order: mode === 'dfs' ? 'dfs' : 'bfs', options } as const;
  const done = await conductCheck(model, request, {
    signal: new AbortController().signal,
    nowMs: () => 0,
    onProgress() {},
  });
  if (done.kind === 'refused') return done.messages.join(' ');
  const { check, unique, crash, properties } = summarizeCheck(loaded, request, done, file);
  return [check, unique, crash?.message ?? [], properties.flatMap(({ because }) => because ?? [])].flat().join(' ');
}

/** Ways to hold two counters in a state: how to make them, to read them, and to change one in place. */
export const containers: Readonly<Record<string, readonly [UserFunction, UserFunction, UserFunction]>> = {
  array: [(counts) => counts, (held) => held, (held) => (held[0] += 1)],
  bytes: [(counts) => Uint8Array.from(counts), (held) => [...held], (held) => (held[0] += 1)],
  Int32Array: [(counts) => Int32Array.from(counts), (held) => [...held], (held) => (held[0] += 1)],
  Map: [(counts) => new Map(counts.entries()), (held) => [...held.values()], (held) => held.set(0, held.get(0) + 1)],
  Set: [
    ([a, b]) => new Set([a, b + 10]),
    (held) => [...held].map((count) => count % 10),
    (held) => held.add(held.size + 20),
  ],
};

/** Two processes take one step each: four states, or three with symmetry. */
export const counters =
  (mode: string, container: string): Program =>
  (site) => {
    const [make, read, change] = containers[container]!;
    const stateOf: UserFunction = (counts) => ({ held: make(counts) });
    const ofState = (name: string, right: UserFunction): UserFunction =>
      site(
        name,
        ({ held }, ...rest) => right(read(held), ...rest),
        ({ held }) => change(held),
      );
    const isReduced = mode === 'symmetry' || mode === 'reduction';
    const property = (kind: string, holds: UserFunction): object => ({
      name: `${kind} ${mode} ${container}`,
      kind,
      holds: ofState(kind, holds),
    });
    return checked(
      site('build', () => ({
        init: site('init', () => [stateOf([0, 0])]),
        actions: ofState('actions', (counts) => [0, 1].filter((process) => counts[process] === 0)),
        next: ofState('next', (counts, process) => stateOf(counts.with(process, 1))),
        actionText: site('actionText', String),
        describe: ofState('describe', (counts) => ({ counts: counts.join() })),
        properties: [
          property('always', ([a, b]) => a + b <= 2),
          property('sometimes', ([a, b]) => a + b === 2),
          ...(isReduced ? [] : [property('eventually', ([a]) => a === 1)]),
        ],
        ...(mode === 'bfs' && container === 'array' && { within: ofState('within', ([a]) => a < 5) }),
        ...(container !== 'array' &&
          container !== 'bytes' && {
            fingerprint: ofState('fingerprint', (counts, words) =>
              counts.forEach((count: number) => words.word(count)),
            ),
          }),
        ...(container === 'Int32Array' && {
          restore: site('restore', (words) => stateOf([words.word(), words.word()])),
        }),
        symmetry: {
          nodes: 2,
          groups: [[0, 1]],
          look: ofState('look', (counts, process) => counts[process]),
          renamed: ofState('renamed', (counts, { newNumberOf }) =>
            stateOf(newNumberOf.map((old: number) => counts[old])),
          ),
        },
        reduction: {
          groups: [{ name: 'all', reads: ['counts'], writes: ['counts'] }],
          groupOf: site('groupOf', () => 0),
          awaits: ofState('awaits', () => []),
        },
      })),
      mode,
    );
  };

export const wire = protocol('wire', {
  messages: { Data: { bytes: Schema.Uint8Array } },
  observations: { read: { values: Schema.Array(Count) } },
});

/** The verdict of a run of two nodes per role, the different values that they read, and the findings. */
export async function simulated(roles: readonly RoleDefinition[], more: object = {}): Promise<string> {
  const nodes = Object.fromEntries(roles.map(({ name }) => [name, 2]));
  const scenario = {
    name: 'tried',
    nodes,
    expect: [{ eventually: 'read' }],
    limits: { virtualTime: '6s' },
    ...more,
  };
  const { verdict, observations, findings } = await runScenario(scenario, { roles, records: ['read'] });
  const values = new Set(observations.map(({ data }) => String(data['values'])));
  return [verdict, ...values, ...findings.map(({ message }) => message)].join(' ');
}

const overwrite: UserFunction = ({ bytes }) => bytes.fill(9);

/** Sends, saves and computes with the byte 1, and observes each byte that comes back. */
function handlerRole(site: Site): RoleDefinition {
  const tell: UserFunction = (node, bytes) => node.observe('read', { values: [...bytes] });
  const isOne = site(
    'read',
    ({ values }) => values[0] === 1,
    ({ values }) => values.fill(9),
  );
  const echo = {
    name: 'own/echo',
    version: 1,
    work: site('work', () => 1, overwrite),
    small: site('small', () => true, overwrite),
    run: site('run', ({ bytes }) => bytes.slice(), overwrite),
  };
  const bytes = Uint8Array.of(1);
  return role('box', {
    protocol: wire,
    knows: ['box'],
    state: { bytes },
    disk: { bytes },
    tasks: [echo],
    properties: [always('intact', { protocol: wire, on: { read: isOne } })],
    start: site(
      'start',
      (node, disk) => {
        tell(node, disk.bytes);
        node.after('1s', 'share');
      },
      (_, disk) => overwrite(disk),
    ),
    timers: {
      share: site(
        'share',
        (node) => {
          node.send(node.known.box, 'Data', node.state);
          node.save('bytes', node.state.bytes);
          node.compute('own/echo', 'key', node.state);
        },
        (node) => overwrite(node.state),
      ),
    },
    on: {
      Data: site('Data', (message, node) => tell(node, message.bytes), overwrite),
      saved: site(
        'saved',
        ({ value }, node) => tell(node, value),
        ({ value }) => value.fill(9),
      ),
      computed: site(
        'computed',
        ({ result }, node) => tell(node, result),
        ({ result }) => result.fill(9),
      ),
    },
  });
}

function chartRole(site: Site): RoleDefinition {
  const share: UserFunction = ({ context: { bytes } }) => ({
    commands: ['box-00', 'box-01'].map((to) => send(to, { kind: 'Data', bytes })),
  });
  const hear: UserFunction = ({ event }) => ({ commands: [observe('read', { values: [...event.message.bytes] })] });
  const chart: Untyped = {
    context: { bytes: Uint8Array.of(1) },
    initial: 'waiting',
    states: {
      waiting: { after: { pause: { target: 'sent', actions: act(share) } } },
      sent: {
        after: {
          1: {
            actions: act(
              site(
                'action',
                () => ({}),
                ({ context }) => overwrite(context),
              ),
            ),
          },
        },
      },
    },
    on: {
      Data: {
        guard: site('guard', () => true),
        actions: act(site('an action', hear, ({ event }) => overwrite(event.message))),
      },
    },
  };
  return defineRole({
    name: 'box',
    about: '',
    protocols: [wire],
    knows: [],
    tasks: [],
    machine: roleSetup()
      .extend({ delays: { pause: site('pause', () => 1_000) } })
      .createMachine(chart),
    agreements: [{ name: 'agreement', holds: site('agreement', () => true) }],
    invariants: [
      {
        name: 'intact',
        kind: 'always',
        watches: ['read'],
        start: site('start', () => null),
        observe: site(
          'observe',
          (_, { data }) => ({ ...satisfied, holds: data.values[0] === 1 }),
          (_, { data }) => data.values.fill(9),
        ),
      },
    ],
  });
}

const unspoilt: Site = (_, right) => right;
const restart = { faults: [{ id: 'restart', at: '2s', kill: { box: 1 }, restart: '1s' }] };

export const handlers: Program = async (site) => simulated([handlerRole(site)], restart);
export const chart: Program = async (site) => simulated([chartRole(site)]);

const checkedRole =
  (make: typeof chartRole, firings: number): Program =>
  async (site) => {
    const result = await checked(() =>
      actorModel({
        nodes: nodesOf([{ role: make(site), count: 2 }]),
        network: 'unordered',
        budgets: { firings },
        computes: { 'own/echo': site('computes', ({ bytes }) => [{ result: bytes.slice() }], overwrite) },
        predicates: [
          {
            name: 'predicate',
            kind: 'always',
            holds: site(
              'predicate',
              () => true,
              (view) => (view.chart('box-00').context.extra = 1),
            ),
          },
        ],
      }),
    );
    return result.replace(/ \d+/u, '');
  };
export const [checkedHandlers, checkedChart] = [checkedRole(handlerRole, 1), checkedRole(chartRole, 2)];

export const replicas: Program = async (site) =>
  simulated([
    replica('store', {
      protocol: wire,
      schema: { bytes: Schema.Uint8Array },
      state: { bytes: Uint8Array.of(1) },
      apply: {
        Data: site(
          'apply|Data',
          (_, { bytes }) => ({ bytes: bytes.slice() }),
          (_, state) => overwrite(state),
        ),
      },
      answer: {
        Data: site(
          'answer|Data',
          (_, leader) => leader.observe('read', { values: [...leader.state.bytes] }),
          (_, { state }) => overwrite(state),
        ),
      },
    }),
    role('asker', {
      protocol: wire,
      start: (node) => node.every('1s', 'ask'),
      timers: { ask: (node) => node.send('store-00', 'Data', { bytes: Uint8Array.of(1) }) },
    }),
  ]);

/** What a role brings along: a section, a measure, an adversary and a kind of fault. */
export const additions: Program = async (site) => {
  addFaultKind({
    name: 'nudge',
    concerns: ['who'],
    lasts: 'for',
    schema: site('schema', ({ who }) => who),
    read: site('read', (words, reader) => ({ who: reader.select(words) })),
    write: site('write', ({ who }) => selectorWordsOf(who)),
    strike: site(
      'strike',
      ({ who }) => who !== null,
      (effect) => (effect.who = null),
    ),
    relieve: site('relieve', () => {}),
  });
  onTestFinished(() => removeFaultKind('nudge'));
  const liar = defineAdversary({
    name: 'liar',
    about: '',
    roles: ['box'],
    tap: 'own',
    overhears: [],
    copies: 1,
    reads: {},
    isCurious: true,
    start: site('start', () => null),
    hear: site('hear', () => ({ say: [{ type: 'act', what: 'heard' }] })),
    speak: site('speak', (_, command) => ({ say: [command, { type: 'act', what: 'spoke' }] })),
  });
  const scorer = {
    watches: ['read'],
    score: site(
      'score',
      (seen) => ({ reads: seen.length }),
      (seen) => seen[0].data.values.fill(9),
    ),
  };
  const box = defineRole({
    ...chartRole(unspoilt),
    adversaries: [liar],
    measures: [{ name: 'reads', about: '', kind: 'world-run-ended', field: 'reads', scorer }],
    section: {
      key: 'box',
      about: '',
      schema: Schema.Struct({}),
      files: site('files', () => []),
      advise: site('advise', () => []),
      prepare: site(
        'prepare',
        () => ({}),
        (values) => (values.extra = 1),
      ),
    },
  });
  return simulated([box], {
    wrap: { box: { as: 'liar', count: 1 } },
    faults: [{ id: 'nudge', at: '1s', nudge: { box: 2 }, for: '1s' }],
    expect: [{ eventually: { reads: '== 4' } }],
  });
};

export const acts: Program = async (site) => {
  const one = defineAct(
    'own/one',
    site('own/one', () => 1),
  );
  return simulated([
    role('box', {
      protocol: wire,
      acts: [one],
      start: (node) => node.vault(null, one.call({})),
      on: { vaultDone: ({ results }, node) => node.observe('read', { values: [results.length] }) },
    }),
  ]);
};

export const testHelpers: Program = async (site) => {
  modelTest(
    {
      model: site('model', () => ({})),
      actor: site('actor', () => actorHarness(chartRole(unspoilt))),
      agree: site('agree', () => {}),
      steps: [
        fc.constant({
          words: 'wait',
          possible: site('possible', () => true),
          take: site('take|steps: wait', () => {}),
        }),
      ],
    },
    { numRuns: 3, seed: 1 },
  );
  const history = [
    { kind: 'invoke', client: 'a', operation: 1 },
    { kind: 'return', client: 'a', result: 7 },
  ] as const;
  return checkLinearizable(history, {
    start: [],
    key: site('key', String),
    sameResult: site('sameResult', Object.is),
    apply: site(
      'apply',
      (list, item) => ({ state: [...list, item], result: list.length }),
      (list) => list.push(0),
    ),
  }).verdict;
};

export const sequential: Program = (site) => {
  const echo = role('echo', {
    protocol: protocol('silence', { messages: { Nothing: {} } }),
    operations: { say: { input: { n: Count }, result: Count } },
    serve: { say: ({ n }, node) => node.answer(node.call, n) },
  });
  const linearizable = sequentialModel(echo, {
    state: {},
    apply: {
      say: site(
        'say',
        ({ n }) => n,
        (input) => (input.n += 1),
      ),
    },
    partition: site(
      'partition',
      ({ n }) => n,
      (input) => (input.n += 1),
    ),
  });
  const [nodes, calls] = [nodesOf([{ role: echo, count: 1 }]), { inputs: { say: [{ n: 1 }] } }];
  return checked(() => actorModel({ nodes, network: 'ordered', calls, budgets: { calls: 2 }, linearizable }));
};
