/** Programs that were written for the private steps of the systems: they pass plain objects, and change them. */
import { expect, it } from 'vitest';
import { parameterServer } from '../../src/actors/asynchronous/server.ts';
import type { Server } from '../../src/actors/asynchronous/serving.ts';
import type { EventOf } from '../../src/actors/asynchronous/step.ts';
import type { ValidatorContext } from '../../src/actors/chain/validator/context.ts';
import { ValidatorStep } from '../../src/actors/chain/validator/step.ts';
import type { Phone } from '../../src/actors/mesh/step.ts';
import { SessionStep as PeerStep, type PeerContext } from '../../src/actors/peers/session-state.ts';
import { answer, observe, reject, type RoleDefinition } from '../../src/authoring/actors/define.ts';
import type { AwaitedSave } from '../../src/authoring/actors/handlers/pending-saves.ts';
import * as asynchronous from '../../src/former/asynchronous.ts';
import * as handlers from '../../src/former/handlers.ts';
import * as inference from '../../src/former/inference.ts';
import * as mesh from '../../src/former/mesh.ts';
import * as mixnet from '../../src/former/mixnet.ts';
import * as placement from '../../src/former/placement.ts';
import { type WatchSetup, watch, startWatch } from '../../src/protocols/inference/placement/view.ts';
import { convict } from '../../src/protocols/inference/receipts/dues.ts';
import { ActorHarness } from '../../src/testing/actor-harness.ts';
import { Pair, server } from '../protocols/inference/receipts/pair.ts';
import { withActions } from '../support/actors/altered-actions.ts';
import { asynchronousRun } from '../support/learning/asynchronous-runs.ts';

it('a parameter server runs an action that changes `context` and `commands`', async () => {
  const begin = asynchronous.stepOf<Server, EventOf<'computed'>>((step, event) => {
    asynchronous.begin(step, event);
    step.commands.push(observe('parameter-server-waiting', { version: step.context.model!.version, words: 'mine' }));
  });
  const run = await asynchronousRun({ givenRoles: [withActions(parameterServer, { begin }, {})] });
  expect(run.broken).toEqual([]);
  expect(run.dataOf('parameter-server-waiting')).toContainEqual({ version: 0, words: 'mine' });
});

it('a mix runs steps that change `context` and `commands`', () => {
  const role = mixnet.mixWith({
    ...mixnet.mixSteps,
    restore(step, event) {
      mixnet.mixSteps.restore(step, event);
      step.context.losses = { 'mix-01': 1 };
      step.commands.push(reject('mine'));
    },
  });
  const mix = new ActorHarness(role, { nodes: { mix: 3, 'mix-client': 2, 'mix-directory': 1 } });
  expect(mix.context['losses']).toEqual({ 'mix-01': 1 });
  expect(mix.rejected).toEqual(['mine']);
  expect(mix.observed.map(({ kind }) => kind)).toContain('mix-tags-restored');
});

it('functions of the mesh take a turn, with both its clocks', () => {
  const phone = {
    announce: { sender: '00'.repeat(8) },
    options: { ttl: 3 },
    seen: [],
    neighbours: [{ node: 'phone-01' }],
  };
  const turn: mesh.Turn = { phone: phone as unknown as Phone, commands: [], now: 7, nowMs: 1_234 };
  const packet = mesh.receiptPacket(turn, new Uint8Array(16));
  mesh.flood(turn, packet);
  mesh.refuse(turn, 'mine');
  expect(packet.timestampMs).toBe(1_234);
  expect(turn.phone.seen).toMatchObject([{ at: 7, ttl: 3 }]);
  expect(turn.commands).toMatchObject([{ type: 'send', to: 'phone-01' }, reject('mine')]);
});

it('a chart of inference runs parts that take a turn', () => {
  const part: inference.Part<{ dueAt: number }> = {
    dueAt: (node) => node.dueAt,
    wake({ node, commands, now }) {
      node.dueAt = now + 5_000;
      commands.push(reject('woken'));
    },
  };
  const machine = inference.machineOf({
    id: 'own',
    parts: [part],
    start: () => ({ dueAt: 2_000 }),
    busy: 'busy',
    isBusy: () => false,
  });
  const role: RoleDefinition = {
    name: 'own',
    about: 'Wakes.',
    machine,
    protocols: [],
    knows: [],
    tasks: [],
    ticks: true,
  };
  const actor = new ActorHarness(role, {}).pass(3);
  expect(actor.context).toEqual({ node: { dueAt: 7_000 }, dueAt: 7_000, alarmAt: 7_000 });
  expect(actor.rejected).toEqual(['woken']);
});

it('the parts and receipts of inference take a turn', () => {
  const node = { receipts: new Pair().dues, genesis: null, staysUntil: null, running: [] };
  const turn = { node, commands: [], now: 9, dice: 0 };
  expect(inference.withReceipts(turn, ({ now }) => now)).toBe(9);
  inference.withReceipts(turn, (own) => convict(own, server));
  expect(node.receipts.reputations[server]?.isConvicted).toBe(true);
  inference.clientReceipts.on!['operation']!(turn, { id: '1', name: 'receipts.pardon', input: { server } } as never);
  expect(node.receipts.reputations).toEqual({});
  expect(turn.commands.at(-1)).toMatchObject(answer('1', {}));
});

it('a turn of placement replaces its state', () => {
  const setup = { self: 'inference-client-00', servers: [server], options: { askEvery: 10 } };
  const before = startWatch(setup as unknown as WatchSetup);
  const turn = new placement.Turn(before, 5);
  watch(turn, { type: 'beat' });
  expect([before.beatAt, turn.state.beatAt, turn.now]).toEqual([0, 15, 5]);
  expect(turn.commands).toMatchObject([{ to: server, message: { kind: 'LayersAsked', sentAt: 5 } }]);
});

it('the node of a role writes into a draft', () => {
  const facts = { timers: new Map([['tick', 'id']]), disk: { vote: 0 } } as unknown as handlers.RoleFacts;
  const context = {
    self: 'own-00',
    incarnation: 0,
    known: {},
    options: {},
    state: { term: 0 },
    periods: {},
    saving: {},
  };
  const draft: handlers.Draft = { context: { ...context, finished: false }, commands: [] };
  handlers.nodeOf(facts, draft, { at: 0, mono: 0, dice: 0 }).every('1ms', 'tick');
  expect(draft.context.periods).toEqual({ tick: 1_000 });
  handlers.cancelTimer(facts, draft, 'tick');
  expect(draft.context.periods).toEqual({});
  expect(draft.commands.map(({ type }) => type)).toEqual(['cancel', 'arm', 'cancel']);
  const node = handlers.nodeOf(facts, draft, { at: 0, mono: 0, dice: 0 });
  node.set({ term: 1 });
  expect(draft.context.state).toEqual({ term: 1 });
  for (let vote = 1; vote <= 300; vote += 1) Reflect.apply(node.save, node, ['vote', vote]);
  const saving: Readonly<Record<string, AwaitedSave>> = draft.context.saving;
  expect(saving['save-300']).toEqual({ value: 300, commands: [] });
});

it("a peer's step changes the profile with `set`, and arms only for an earlier time", () => {
  const before = { profile: { probes: 0 }, wakes: {} } as PeerContext;
  const step = new PeerStep(before, { at: 0, mono: 5, dice: 0 });
  step.set({ probes: 1 });
  expect([before.profile.probes, step.context.profile.probes]).toEqual([0, 1]);
  for (const deadline of [20, 20, 30, 10]) step.wakeAt(deadline);
  expect(step.commands).toMatchObject([{ id: 'xstate.after.sessions.peer.running', delayUs: 15 }, { delayUs: 5 }]);
});

it("a validator's step has the validators as `set`, and takes timers by their short names", () => {
  const step = new ValidatorStep({ tip: { set: { epoch: 3 } } } as ValidatorContext, 0);
  expect(step.set.epoch).toBe(3);
  step.arm('view', 7);
  step.cancel('view');
  const id = 'xstate.after.view.validator.running';
  expect(step.commands).toEqual([
    { type: 'arm', id, delayUs: 7, event: id },
    { type: 'cancel', id },
  ]);
});
