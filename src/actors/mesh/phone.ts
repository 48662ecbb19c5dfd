/** The phone: it sends its owner's messages, and relays, carries and syncs those of others. */
import type { StartInput } from '../../kernel/contract.ts';
import { uniform } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { begin, meshActs, type Written } from '../../protocols/mesh/acts.ts';
import { fullBuckets } from '../../protocols/mesh/bounds.ts';
import { meshOptionsOf } from '../../protocols/mesh/options.ts';
import type { Packet } from '../../protocols/mesh/packet.ts';
import { meshProtocol, type MeshFrame } from '../../protocols/mesh/protocol.ts';
import { jitterUs, nothingShown, restoreShown } from '../../protocols/mesh/rules.ts';
import { act, defineRole, observe, roleSetup, vault, type RoleEvent } from '../define.ts';
import { retry } from './couriers.ts';
import { sendRelays } from './flooding.ts';
import { finishShowing, receiveFrame, takeChecked } from './receiving.ts';
import { forgetExpired, requestSync } from './sync.ts';
import { refuse, transmit, type Phone, type Turn } from './turn.ts';
import { drawPlan, sendWritten, writeNext } from './workload.ts';

type PhoneEvent = RoleEvent<MeshFrame>;

/** How often a phone without sync drops what has expired. */
const upkeepEveryUs = 15_000_000;

/** An action that takes a turn. */
function step(take: (turn: Turn, event: PhoneEvent) => void) {
  return act<Phone, PhoneEvent>(({ context, event }) => {
    const turn = {
      phone: { ...context },
      commands: [],
      now: event.mono,
      nowMs: Math.max(0, Math.floor(event.at / 1_000)),
    };
    take(turn, event);
    return { wholeContext: turn.phone, commands: turn.commands };
  });
}

function restore({ phone, commands, nowMs }: Turn, event: PhoneEvent): void {
  if (event.type !== 'restored') return;
  phone.shown = restoreShown(event.records, event.damaged, nowMs);
  commands.push(vault('begin', begin.call({ self: phone.self, nowMs })));
}

function takeAnswer(turn: Turn, event: PhoneEvent): void {
  const { phone, commands } = turn;
  const {
    checking,
    options: { ttl, carries },
  } = phone;
  phone.checking = null;
  if (event.type === 'vaultRefused') refuse(turn, event.reason);
  if (event.type !== 'vaultDone') return;
  const result = event.results[0]!;
  if (checking !== null) return takeChecked(turn, checking, result);
  if (event.ticket !== 'begin') return sendWritten(turn, (event.ticket as { to: NodeId | null }).to, result as Written);
  phone.announce = result as Packet;
  commands.push(observe('phone-started', { id: phone.announce.sender, ttl, carries }));
}

function changeLink(turn: Turn, event: PhoneEvent): void {
  if (event.type !== 'linkUp' && event.type !== 'linkDown') return;
  const { phone } = turn;
  phone.neighbours = phone.neighbours.filter(({ node }) => node !== event.peer);
  if (event.type === 'linkDown') return;
  const neighbour = { node: event.peer, buckets: fullBuckets, assemblies: [], tags: [], tagsDay: null };
  phone.neighbours = [...phone.neighbours, neighbour];
  if (phone.options.syncEvery === null) transmit(turn, [event.peer], phone.announce!);
  requestSync(turn, [neighbour]);
}

function keepUp(turn: Turn): void {
  const { seen, relays, posts, carried, outbox, shown, showing, neighbours } = turn.phone;
  turn.commands.push(
    observe('phone-stores-counted', {
      seen: seen.length,
      relays: relays.length,
      posts: posts.length,
      carried: carried.length,
      outbox: outbox.length,
      shown: shown.messages.length,
      showing: showing.length,
      assemblies: Math.max(0, ...neighbours.map((one) => one.assemblies.length)),
    }),
  );
  forgetExpired(turn);
  requestSync(turn, neighbours);
}

function firstContext(input: StartInput): Phone {
  const options = meshOptionsOf(input.config);
  return {
    self: input.self,
    options,
    announce: null,
    neighbours: [],
    seen: [],
    relays: [],
    posts: [],
    carried: [],
    outbox: [],
    shown: nothingShown,
    showing: [],
    checking: null,
    plan: drawPlan(input, options),
  };
}

const waitMs = (untilUs: number, { mono }: PhoneEvent): number => Math.max(1, Math.ceil((untilUs - mono) / 1_000));

const machine = roleSetup<Phone, PhoneEvent>()
  .extend({
    guards: {
      hasRelays: ({ context }) => context.relays.length > 0,
      awaitsReceipt: ({ context }) => context.outbox.some(({ dueAt }) => dueAt !== null),
      hasPlan: ({ context }) => context.announce !== null && context.plan.length > 0,
    },
    delays: {
      jitter: ({ event }) => jitterUs(uniform(event.dice, 'jitter')) / 1_000,
      // A message that is sent meanwhile is due no earlier than `retryAfter` from now.
      nextAttempt: ({ context: { outbox, options }, event }) =>
        waitMs(Math.min(event.mono + options.retryAfter, ...outbox.map(({ dueAt }) => dueAt ?? Infinity)), event),
      nextMessage: ({ context, event }) => waitMs(context.plan[0]!.at, event),
      upkeep: ({ context, event }) =>
        ((context.options.syncEvery ?? upkeepEveryUs) * (0.75 + uniform(event.dice, 'upkeep') / 2)) / 1_000,
    },
    actions: {
      restore: step(restore),
      takeAnswer: step(takeAnswer),
      changeLink: step(changeLink),
      keepUp: step(keepUp),
      sendRelays: step(sendRelays),
      retry: step(retry),
      writeNext: step(writeNext),
      receive: step((turn, event) => event.type === 'MeshFrame' && receiveFrame(turn, event.from, event.message.bytes)),
      finishShowing: step(
        (turn, event) =>
          (event.type === 'saved' || event.type === 'saveFailed') &&
          finishShowing(turn, event.ticket, event.type === 'saved'),
      ),
    },
  })
  .createMachine({
    id: 'phone',
    type: 'parallel',
    context: ({ input }) => firstContext(input),
    on: {
      MeshFrame: { actions: 'receive' },
      vaultDone: { actions: 'takeAnswer' },
      vaultRefused: { actions: 'takeAnswer' },
      linkUp: { actions: 'changeLink' },
      linkDown: { actions: 'changeLink' },
      saved: { actions: 'finishShowing' },
      saveFailed: { actions: 'finishShowing' },
    },
    states: {
      upkeep: {
        initial: 'starting',
        states: {
          starting: { on: { restored: { target: 'running', actions: 'restore' } } },
          running: { after: { upkeep: { target: 'running', reenter: true, actions: 'keepUp' } } },
        },
      },
      relays: {
        initial: 'idle',
        states: {
          idle: { always: { guard: 'hasRelays', target: 'waiting' } },
          waiting: { after: { jitter: { target: 'idle', actions: 'sendRelays' } } },
        },
      },
      outbox: {
        initial: 'idle',
        states: {
          idle: { always: { guard: 'awaitsReceipt', target: 'waiting' } },
          waiting: { after: { nextAttempt: { target: 'idle', actions: 'retry' } } },
        },
      },
      owner: {
        initial: 'idle',
        states: {
          idle: { always: { guard: 'hasPlan', target: 'waiting' } },
          waiting: { after: { nextMessage: { target: 'idle', actions: 'writeNext' } } },
        },
      },
    },
  });

export const phone = defineRole({
  name: 'phone',
  about: 'Sends messages over a short-range radio, and relays and carries those of others.',
  machine,
  protocols: [meshProtocol],
  knows: ['phone'],
  tasks: [],
  acts: meshActs,
  ticks: true,
});
