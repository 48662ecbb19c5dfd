/** Who runs when, and in which version, under any mix of joins, leaves, upgrades and other faults. */
import * as fc from 'fast-check';
import { addFaultKind, defineFault, Schema } from 'orrery';
import { expect, onTestFinished, test } from 'vitest';
import { canBeSaid } from '../../../src/analysis/shrink/trials.ts';
import { removeFaultKind } from '../../../src/faults/registry.ts';
import { castOfSimulated } from '../../../src/run/stored-cast.ts';
import { notesOnVersions } from '../../../src/scenario/roles/role-versions.ts';
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';
import { capturePrinted } from '../../support/printed.ts';
import { simulated, SimulatedRun } from '../../support/simulations/sim-world.ts';

const second = { id: 'member-01' };
const to = (file: string, nodes: unknown = second) => ({ upgrade: { nodes, to: file } });

function run(faults: readonly object[], others: object = {}): Promise<ScenarioRun> {
  const named = [...faults, { at: '60s', leave: 'all' }].map((fault, index) => ({ id: `f${index}`, ...fault }));
  const base = { name: 'club', roles: { member: './member.ts' }, nodes: { member: 3 } };
  const scenario = { ...base, faults: named, expect: [{ sometimes: 'started' }], ...others };
  return runScenario(scenario, { folder: import.meta.dirname });
}

const seen = ({ observations }: ScenarioRun, kind: string, node = second.id) =>
  observations.filter((one) => one.kind === kind && one.node === node);
const startsOf = (ran: ScenarioRun, node?: string): string[] =>
  seen(ran, 'started', node).map(({ at, data }) => `${Math.floor(at / 1e6)}s v${String(data['version'])}`);

const actions = {
  join: { join: second },
  leave: { leave: second },
  bounce: { leave: second, restart: '100ms' },
  kill: { kill: second },
  outage: { powerOff: second, restart: '1500ms' },
  restart: { restart: second },
  v1: to('./member.ts'),
  v2: to('./member-v2.ts'),
};
type Action = keyof typeof actions;

/** The starts that the guide promises, where one action happens each second. */
function modelOf(story: readonly Action[]): string[] {
  const starts: string[] = [];
  const node = { state: 'absent', version: 'v1', backIn: -1 };
  const start = (now: number): void => {
    Object.assign(node, { state: 'up', backIn: -1 });
    starts.push(`${now}s ${node.version}`);
  };
  if (story.find((action) => action === 'join' || action === 'leave') !== 'join') start(0);
  for (const [now, action] of ['', ...story, ''].entries()) {
    if (action.startsWith('v')) node.version = action;
    if (action === 'leave') Object.assign(node, { state: 'absent', backIn: -1 });
    else if (action === (node.state === 'absent' ? 'join' : 'restart')) start(now);
    else if (node.state === 'up' && ['v1', 'v2', 'bounce'].includes(action)) start(now);
    else if (node.state === 'up' && action === 'kill') node.state = 'down';
    else if (node.state === 'up' && action === 'outage') Object.assign(node, { state: 'down', backIn: now + 1 });
    if (node.backIn === now) start(now);
  }
  return starts;
}

test('starts follow a model of the rules', async () => {
  const anyAction = fc.constantFrom<Action>('join', 'leave', 'bounce', 'kill', 'outage', 'restart', 'v1', 'v2');
  const agrees = fc.property(fc.array(anyAction, { minLength: 4, maxLength: 14, size: 'max' }), async (story) => {
    const ran = await run(story.map((action, index) => ({ at: `${index + 1}s`, ...actions[action] })));
    expect(startsOf(ran)).toEqual(modelOf(story));
    expect(['pass', 'vacuous']).toContain(ran.verdict);
    expect(canBeSaid(ran.scenario, ran.registry)).toBe(true);
  });
  await fc.assert(agrees, { numRuns: 30 });
});

const rolling = { at: '1s', upgrade: { nodes: 'all', to: './member-v2.ts', down: '1s', every: '3s' } };

test('a rolling upgrade takes the nodes in turn', async () => {
  const ran = await run([rolling]);
  expect([0, 1, 2].map((index) => startsOf(ran, `member-0${index}`)[1])).toEqual(['2s v2', '5s v2', '8s v2']);
});

test.each([1, 2])('a workload of what only version %i offers calls only the nodes that run it', async (version) => {
  const workload = { nodes: 'all', clients: 1, every: '500ms', until: '12s', mix: { [`ask${version}`]: 1 } };
  const ran = await run([rolling], { workload });
  const ends = ran.observations.filter(({ kind }) => kind === 'world-operation-ended').map(({ data }) => data);
  expect(ran.findings).toEqual([]);
  expect(ends.map(({ result }) => result)).toContain(version);
  expect(ends.map(({ reason }) => reason)).not.toContain('unknownOperation');
});

test('a world goes on alike from a checkpoint at any event', async () => {
  const ran = await run([
    rolling,
    { at: '3s', join: second },
    { at: '6s', ...actions.bounce },
    { at: '9s', ...to('./strict.ts') },
  ]);
  const setting = { others: castOfSimulated(ran), faults: ran.scenario.faults, tasks: ran.registry.tasks };
  let part = new SimulatedRun(setting);
  part.world.begin();
  const parts = [part];
  while (part.world.advance(1).kind !== 'done') {
    const checkpoint = part.world.checkpoint();
    part = new SimulatedRun(setting);
    part.world.restore(checkpoint);
    parts.push(part);
  }
  const inputsOf = ({ given }: SimulatedRun) => given.map(({ node, input }) => ({ node, input }));
  expect(parts.flatMap(inputsOf)).toEqual(inputsOf(simulated(setting)));
  expect(part.world.now).toBeGreaterThan(9e6);
});

test.each([
  ['3s', 'world-left', 4, 1],
  ['30s', 'world-killed', 12, 0],
])('a leaving node whose disk stalls for %s ends with %s', async (span, kind, endSeconds, goodbyes) => {
  const ran = await run([
    { at: '1s', disk: { nodes: second, stall: true }, for: span },
    { at: '2s', leave: second },
  ]);
  expect(seen(ran, kind).map(({ at }) => Math.floor(at / 1e6))).toEqual([endSeconds]);
  expect(seen(ran, 'parted', 'member-00')).toHaveLength(goodbyes);
});

test('a run awaits a node that will come back', async () => {
  expect(
    startsOf(
      await run([
        { at: '1s', leave: 'all' },
        { at: '5s', join: second },
      ]),
    ),
  ).toEqual(['0s v1', '5s v1']);
});

test.each([1, 2, 3, 4])('numbers in selectors draw no absent node with seed %i', async (seed) => {
  const one = { member: 1 };
  const ran = await run(
    [
      { at: '2s', restart: one },
      { at: '1s', leave: one },
      { at: '5s', join: one },
    ],
    { seed },
  );
  expect(ran.findings).toEqual([]);
});

test('chaos draws leaves by name, and starts no late node', async () => {
  const chaos = { kinds: ['leave'], until: '20s', atOnce: { member: 'all' }, strikes: '12..12' };
  const ran = await run([{ at: '30s', join: second }], { chaos });
  expect(startsOf(ran)).toEqual(['30s v1']);
  expect(startsOf(ran, 'member-00').length).toBeGreaterThan(1);
});

test.each([
  [{ member: { size: 3 } }, [3, 3]],
  [{ member: { size: 3 }, 'member@./member-v2.ts': { size: 4 } }, [3, 4]],
])('each version gets its options from %j', async (options, sizes) => {
  const ran = await run([{ at: '1s', ...actions.v2 }], options);
  expect(seen(ran, 'started').map(({ data }) => data['size'])).toEqual(sizes);
});

test('a scenario may name what only a later version has', async () => {
  const faults = [
    { at: '1s', ...to('./strict.ts') },
    { at: { observe: 'refused' }, kill: { member: 'auditing' } },
  ];
  const ran = await run(faults, { member: { size: 3 }, audit: { depth: 4 } });
  expect(ran.findings).toEqual([]);
  expect(seen(ran, 'refused').map(({ data }) => data)).toEqual([{ reason: 'unknownProtocol' }]);
  expect((await run(faults, { audit: { depth: 5 } })).findings[0]?.property).toBe('audits are shallow');
});

test('of two properties with one name, that of the upgrade judges, also after a rollback', async () => {
  const faults = [
    { at: '1s', ...to('./stricter.ts') },
    { at: '2s', ...to('./strict.ts') },
  ];
  const others = { roles: { member: './strict.ts' }, audit: { depth: 3 }, expect: [{ sometimes: 'audited' }] };
  const ran = await run(faults, others);
  expect([(await run([], others)).verdict, ran.verdict]).toEqual(['pass', 'fail']);
  expect(notesOnVersions(ran.registry).join()).toContain('That of member@./stricter.ts judges');
});

test.each([
  [to('./member-v9.ts'), {}, /upgrade\.to.*member-v9\.ts does not exist/u],
  [to('v2'), {}, /expected the path of a role file/u],
  [to('../../contract/depot.ts'), {}, /"member"/u],
  [actions.v2, { member: { sise: 1 } }, /sise.*size/su],
  [{ join: { member: 'running' } }, {}, /an absent node has no state/u],
])('%j with %j is refused before the run', async (fault, others, message) => {
  await expect(run([{ at: '1s', ...fault }], others)).rejects.toThrow(message);
});

test("a user's kind goes before the built-in one of its name", async () => {
  onTestFinished(() => removeFaultKind('upgrade'));
  const own = defineFault({
    name: 'upgrade',
    schema: () => Schema.Unknown,
    read: () => ({}),
    write: (_effect: { kind: 'upgrade' }) => ({}),
    concerns: [],
    lasts: 'none',
  });
  addFaultKind(own);
  expect(startsOf(await run([{ at: '1s', ...to('./nowhere.ts') }]))).toEqual(['0s v1']);
});

test('a version warns once of a record that it does not declare', async () => {
  const printed = capturePrinted();
  const noting = { at: '1s', ...to('./note-taker.ts', 'all') };
  await run([noting, { at: '2s', restart: 'all' }]);
  expect(printed()).toBe('');
  await run([noting, { at: '2s', ...to('./member.ts', 'all') }]);
  expect(printed().match(/the record "notes\/…", which this version does not declare/gu)).toHaveLength(1);
});
