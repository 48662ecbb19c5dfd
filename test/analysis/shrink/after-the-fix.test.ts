/** A shrunk file is short, fails with its bug, and passes without it. */
import { always, Count, protocol, role, Schema, withDefault } from 'orrery';
import { runScenario } from 'orrery/testing';
import { assert, expect, test } from 'vitest';
import { shrinkScenario } from '../../../src/analysis/shrink/shrink.ts';
import { earliestOf } from '../../../src/analysis/shrink/spans.ts';
import { withStory } from '../../../src/analysis/shrink/story.ts';
import { tell, withModulesInPlace } from '../../../src/analysis/shrink/tell.ts';

const pings = protocol('pings', {
  transport: 'datagram',
  messages: { Ping: {}, Pong: {} },
  observations: { answered: { missed: Count }, served: {} },
  options: { bug: withDefault(Schema.Literals(['none', 'fail', 'crash', 'stalled']), 'none') },
});

const server = role('server', {
  protocol: pings,
  on: { Ping: (_, node) => node.send(node.from, 'Pong', {}) },
});

/** It pings ten times a second. Each bug shows after five pings in a row without an answer. */
const clientThat = (concludes: boolean) =>
  role('client', {
    protocol: pings,
    knows: ['server'],
    concludes,
    state: { missed: 0, answers: 0 },
    properties: [always('few are missed', { protocol: pings, on: { answered: ({ missed }) => missed <= 5 } })],
    start: (node) => node.every('100ms', 'ping'),
    timers: {
      ping(node) {
        const { bug } = node.options;
        if (node.state.missed >= 5 && bug === 'crash') throw new Error('too many are missed');
        if (node.state.missed >= 5 && bug === 'stalled') return;
        node.set({ missed: bug === 'none' ? 0 : node.state.missed + 1 });
        node.send(node.known.server, 'Ping', {});
      },
    },
    on: {
      Pong(_, node) {
        node.observe('answered', { missed: node.state.missed });
        node.set({ missed: 0, answers: node.state.answers + 1 });
        if (node.state.answers !== 60) return;
        node.observe('served', {});
        if (concludes) node.finish();
      },
    },
  });

async function shrunkOf(bug: string, concludes: boolean, faults: readonly object[]) {
  const roles = [server, clientThat(concludes)];
  const words = {
    name: 'pings',
    nodes: { server: 1, client: 1 },
    pings: { bug },
    network: { latency: '5ms' },
    faults,
    expect: [{ eventually: 'served' }],
    limits: { virtualTime: '15s' },
  };
  const { scenario, registry, files } = await runScenario(JSON.stringify(words, null, 1), { roles });
  const never = new AbortController().signal;
  const request = { scenario, registry, files, interrupted: never, timeOver: never, onProgress() {} };
  const shrunk = await shrinkScenario(request);
  assert(shrunk.kind === 'shrunk');
  const text = tell(shrunk.scenario, registry, []);
  expect((await runScenario(text, { roles })).verdict, text).toBe(bug);
  expect((await runScenario(text, { roles, set: { 'pings.bug': 'none' } })).findings, text).toEqual([]);
  return { ...shrunk, registry };
}

const outage = { id: 'outage', at: '4321987us', kill: { id: 'server-00' }, restart: '2345ms' };
const losing = (loss: string) => ({ from: { client: 'all' }, to: { server: 'all' }, loss });

test.each(['fail', 'crash', 'stalled'].flatMap((bug) => [false, true].map((concludes) => ({ bug, concludes }))))(
  'an outage that leads to $bug comes early and is short; the client concludes: $concludes',
  async ({ bug, concludes }) => {
    const { scenario, finding } = await shrunkOf(bug, concludes, [outage]);
    expect(Math.max(0, ...scenario.faults.map(({ trigger }) => earliestOf(trigger)))).toBeLessThan(200_000);
    expect(finding.at < 1_000_000).toBe(bug !== 'stalled');
    const waits = concludes || bug === 'stalled';
    expect(scenario.virtualTimeMaxUs).toBe(waits ? 15_000_000 : 2_000_000);
  },
);

test('a stall keeps the fault that restarts its server', async () => {
  const { restart: _, ...kill } = outage;
  const { after } = await shrunkOf('stalled', true, [kill, { id: 'back', at: '6s', restart: { id: 'server-00' } }]);
  expect(after).toEqual({ faults: 2, nodes: 2 });
});

test('a link that loses five frames stays one fault', async () => {
  const { scenario } = await shrunkOf('fail', false, [{ id: 'lossy', at: '1s', for: '3s', link: losing('90%') }]);
  expect(scenario.faults.map(({ effect }) => effect.kind)).toEqual(['link']);
});

test('five narrow faults, each of which is needed, become one', async () => {
  const narrow = [1, 2, 3, 4, 5].map((n) => ({ id: `f${n}`, at: `2${n}70123us`, for: '60ms', link: losing('100%') }));
  expect((await shrunkOf('fail', false, narrow)).after.faults).toBe(1);
});

const cut = { partition: [{ client: 'all' }, { server: 'all' }] };

test('of three unlike faults, each of which is needed, one grows until another can go', async () => {
  const { after } = await shrunkOf('fail', false, [
    { id: 'lossy', at: '250ms', for: '200ms', link: losing('100%') },
    { id: 'cut', at: '450ms', for: '100ms', ...cut },
    { ...outage, at: '550ms', restart: '200ms' },
  ]);
  expect(after.faults).toBeLessThan(3);
});

test('a long fault of another kind does not let outages grow', async () => {
  const { scenario } = await shrunkOf('fail', false, [
    { id: 'torn', at: '0s', for: '8s', disk: { nodes: { server: 'all' }, tornWrites: true } },
    { ...outage, id: 'second', at: '570ms', restart: '200ms', drawn: true },
    { ...outage, id: 'first', at: '250ms', restart: '300ms', drawn: true },
  ]);
  expect(scenario.faults.map(({ id }) => id)).toEqual(['kill-server-00', 'kill-server-00-2']);
  const [firstUs, secondUs] = scenario.faults.map(({ trigger }) => earliestOf(trigger));
  expect(firstUs).toBeLessThan(secondUs!);
});

test('a drawn fault whose id decides its hits gets a plain name too', async () => {
  const drawn = { id: 'chaos-7', at: '0s', for: '3s', drawn: true, link: losing('80%') };
  expect((await shrunkOf('fail', false, [drawn])).scenario.faults[0]!.id).toMatch(/^link-client-00/u);
});

test('the file of a model is named once, as seen from the shrunk file', async () => {
  const { scenario, registry } = await shrunkOf('crash', false, [outage]);
  const moved = { ...scenario, roles: { './model.ts': '../model.ts' }, linearizable: { model: './model.ts' } };
  const lines = tell(withModulesInPlace(moved), registry, []).split('\n');
  expect(lines.filter((line) => line.includes('model.ts'))).toEqual(['linearizable: { model: ../model.ts }']);
});

test('the description of a shrunk scenario stays true after the fix', async () => {
  expect(withStory(await shrunkOf('crash', false, [outage])).about).toMatch(/^Written to reproduce a crash: /u);
});
