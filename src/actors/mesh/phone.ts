/** The phone: it sends its owner's messages, and relays, carries and syncs those of others. */
import { delayUntilMs, repeatingWhile } from '../../authoring/actors/alarms.ts';
import { carryReceive, carrySend } from '../../authoring/actors/carrier.ts';
import { defineRole, roleSetup, type RoleEvent } from '../../authoring/actors/define.ts';
import { stepActions, type EventOf } from '../../authoring/actors/step-actions.ts';
import { ownMessageOperations } from '../../authoring/protocols/own-messages.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { uniform } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { Step } from '../../kernel/step.ts';
import { meshActs, type Written } from '../../protocols/mesh/acts.ts';
import { fullBuckets } from '../../protocols/mesh/bounds.ts';
import { inboxActs } from '../../protocols/mesh/inbox.ts';
import { begin } from '../../protocols/mesh/keys.ts';
import { meshOptionsOf, phonesOf } from '../../protocols/mesh/options.ts';
import type { Packet } from '../../protocols/mesh/packet.ts';
import { meshProtocol, type MeshFrame } from '../../protocols/mesh/protocol.ts';
import { jitterUs, nothingShown, restoreShown } from '../../protocols/mesh/rules.ts';
import { makeKeys, takeBegun, takeCard, takeKeysSaved } from './cards.ts';
import { retry } from './couriers.ts';
import { awaitPieces, pace, paceAgain, paceTimer, sendPiece, takeOpened, takeSealed } from './ferry.ts';
import { meshCarrier } from './figures.ts';
import { sendRelays } from './flooding.ts';
import { beginReceive, beginSend, reviewWaiting, takeListed, takeWritten, waitTimer } from './owner.ts';
import { finishShowing, receiveFrame, takeChecked, takeKept } from './receiving.ts';
import { takeOwnAnnounce, transmit, type Answer, type Phone, type PhoneStep, type VaultRequest } from './step.ts';
import { forgetExpired, requestSync } from './sync.ts';
import { drawPlan, sendWritten, writeNext } from './workload.ts';

type PhoneEvent = RoleEvent<MeshFrame>;

/** How often a phone without sync drops what has expired. */
const upkeepEveryUs = 15_000_000;

function restore(step: PhoneStep, { records, damaged }: EventOf<'restored'>): void {
  step.set({ shown: restoreShown(records, damaged, step.wallMs) });
  if (step.state.options.neighbours !== undefined) makeKeys(step, 'disk');
  else step.vault('begin', begin.call({ self: step.state.self, nowMs: step.wallMs }));
}

function finishVaultRequest(step: PhoneStep, request: VaultRequest, answer: Answer): void {
  switch (request.kind) {
    case 'begun':
      return takeBegun(step, answer);
    case 'keysSaved':
      return takeKeysSaved(step, answer);
    case 'card':
      takeCard(step, request, answer);
      return reviewWaiting(step);
    case 'sealed':
      return takeSealed(step, request, answer);
    case 'opened':
      return takeOpened(step, request, answer);
    case 'written': {
      const written = takeWritten(step, request, answer);
      return written && sendWritten(step, request.to, written);
    }
    case 'kept':
      return takeKept(step, request, answer);
    case 'listed':
      return takeListed(step, request, answer);
    case 'forgotten':
      if (answer.type === 'vaultRefused') step.reject(answer.reason);
  }
}

function takeAnswer(step: PhoneStep, event: Answer): void {
  const ticket = event.ticket as VaultRequest | { readonly to: NodeId | null } | 'begin' | 'check';
  if (typeof ticket === 'object' && 'kind' in ticket) return finishVaultRequest(step, ticket, event);
  const { checking } = step.state;
  step.set({ checking: null });
  if (event.type === 'vaultRefused') return step.reject(event.reason);
  const result = event.results[0]!;
  if (ticket === 'check') takeChecked(step, checking!, result);
  else if (ticket === 'begin') takeOwnAnnounce(step, result as Packet);
  else sendWritten(step, ticket.to, result as Written);
}

function operate(step: PhoneStep, { id, name, input }: EventOf<'operation'>): void {
  if (name === carrySend) sendPiece(step, id, input);
  else if (name === carryReceive) awaitPieces(step, id);
  else if (name === 'send') beginSend(step, id, input);
  else if (name === 'receive') beginReceive(step, id, input);
  else step.decline(id, 'unknownOperation');
}

function changeLink(step: PhoneStep, { type, peer }: EventOf<'linkUp' | 'linkDown'>): void {
  const { neighbours, options, announce } = step.state;
  const others = neighbours.filter(({ node }) => node !== peer);
  step.set({ neighbours: others });
  if (type === 'linkUp') {
    const neighbour = { node: peer, buckets: fullBuckets, assemblies: [], tags: [], tagsDay: null };
    step.set({ neighbours: [...others, neighbour] });
    if (options.syncEvery === null) transmit(step, [peer], announce!);
    requestSync(step, [neighbour]);
  }
  if (step.state.ferry !== undefined) pace(step);
}

function keepUp(step: PhoneStep): void {
  const { seen, relays, posts, carried, outbox, shown, showing, neighbours } = step.state;
  step.observe('phone-stores-counted', {
    seen: seen.length,
    relays: relays.length,
    posts: posts.length,
    carried: carried.length,
    outbox: outbox.length,
    shown: shown.messages.length,
    showing: showing.length,
    assemblies: Math.max(0, ...neighbours.map((one) => one.assemblies.length)),
  });
  forgetExpired(step);
  requestSync(step, neighbours);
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
    phones: phonesOf(input.config),
  };
}

const { actions } = stepActions((state: Phone, event: PhoneEvent): PhoneStep => new Step({ ...state }, event));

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
        delayUntilMs(
          Math.min(event.mono + options.retryAfter, ...outbox.map(({ dueAt }) => dueAt ?? Infinity)),
          event.mono,
        ),
      nextMessage: ({ context, event }) => delayUntilMs(context.plan[0]!.at, event.mono),
      upkeep: ({ context, event }) =>
        ((context.options.syncEvery ?? upkeepEveryUs) * (0.75 + uniform(event.dice, 'upkeep') / 2)) / 1_000,
    },
    actions: actions({
      restore,
      takeAnswer,
      changeLink,
      operate,
      paceAgain,
      reviewWaiting,
      keepUp,
      sendRelays,
      retry,
      writeNext,
      receive: (step, { from, message }: EventOf<'MeshFrame', MeshFrame>) => receiveFrame(step, from, message.bytes),
      finishShowing: (step, { type, ticket }: EventOf<'saved' | 'saveFailed'>) =>
        finishShowing(step, ticket, type === 'saved'),
    }),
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
      operation: { actions: 'operate' },
      [waitTimer]: { actions: 'reviewWaiting' },
      [paceTimer]: { actions: 'paceAgain' },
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
      relays: repeatingWhile('hasRelays', 'jitter', 'sendRelays'),
      outbox: repeatingWhile('awaitsReceipt', 'nextAttempt', 'retry'),
      owner: repeatingWhile('hasPlan', 'nextMessage', 'writeNext'),
    },
  });

export const phone = defineRole({
  name: 'phone',
  about: 'Sends messages over a short-range radio, and relays and carries those of others.',
  machine,
  protocols: [meshProtocol],
  knows: ['phone'],
  tasks: [],
  acts: [...meshActs, ...inboxActs],
  operations: ownMessageOperations,
  confidential: true,
  recovery: {
    about: 'has its keys but no unread messages, and may show a message again that came after the backup',
    omits: ['private/'],
  },
  logged: ['phone-clock-differs'],
  carrier: meshCarrier,
  ticks: true,
});
