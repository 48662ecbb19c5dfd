/**
 * A client of a mixnet. It sends at the times of a Poisson process: a queued message or reply if there is one, else a
 * piece of other nodes' frames (carrying.ts), else drop cover to a random client. Loops are a second process. So its
 * link looks the same whether or not it has anything to say.
 *
 * Each attempt of a message is a new packet on a new route, with a new reply block. The reply is also the
 * acknowledgement.
 */
import { repeating } from '../../authoring/actors/alarms.ts';
import { carryReceive, carrySend, isCarrying } from '../../authoring/actors/carrier.ts';
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import { periodMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import { ownMessageOperations } from '../../authoring/protocols/own-messages.ts';
import type { Value } from '../../kernel/codec.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { choose } from '../../kernel/draws.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { Step } from '../../kernel/step.ts';
import type { PrivateRef } from '../../kernel/vault.ts';
import { keyName, sphinxKeyRecovery, turnKeys, verifyKeys } from '../../protocols/mixnet/key-acts.ts';
import { workloadSection, type Workload } from '../../protocols/mixnet/options.ts';
import {
  forgetReplies,
  unwrapPacket,
  wrapAnswer,
  wrapLetter,
  type Letter,
  type Opened,
} from '../../protocols/mixnet/packet-acts.ts';
import { privateActs, type Joined, type Listed } from '../../protocols/mixnet/private-acts.ts';
import { mixnetProtocol } from '../../protocols/mixnet/protocol.ts';
import { appendTag, emptyLog, keepKeys } from '../../protocols/mixnet/tag-log.ts';
import { awaitPieces, mixnetCarrier, offerPiece, pieceKept, sendPiece, sendUnpaced, takePiece } from './carrying.ts';
import { birthsOf, type Client, type ClientStep, type ClientTicket, type LetterOpened } from './client-state.ts';
import { endWaits, beginReceive, inboxRead, partJoined, partNamed, takePart, waitTimer } from './inbox.ts';
import {
  ask,
  countRefusal,
  drawBytes,
  drawId,
  gapMs,
  hearDirectory,
  keepUp,
  memberOf,
  noText,
  openPacket,
  routeTo,
  sendLoop,
  settleProbe,
  takeAnswer,
  turn,
} from './member.ts';
import { close, enqueue, sendNext } from './outbox.ts';
import { abandonOld, beginSend, partAnswered, textMeasured } from './sends.ts';
import type { EventOf, MixnetEvent } from './step.ts';

const textBytes = 16;

function clientOf(input: StartInput): Client {
  const member = memberOf(input);
  const workload = input.config[workloadSection.key] as Workload;
  const others = member.clients.filter((client) => client !== input.self);
  const contacts = Array.from(
    { length: Math.min(workload.contacts, others.length) },
    (_, index) => others.splice(choose(input.dice, `contact ${index}`, others.length), 1)[0]!,
  );
  const client = {
    ...member,
    workload,
    contacts,
    written: 0,
    outbox: {},
    queue: [],
    tags: emptyLog,
    received: emptyLog,
  };
  return isCarrying(input.config) ? { ...client, cargo: { leaving: null, arrived: [], reader: null } } : client;
}

function write(step: ClientStep): void {
  const { state } = step;
  step.set({ written: state.written + 1 });
  if (Object.keys(state.outbox).length >= state.options.queueMax) return step.reject('outboxFull');
  const id = drawId(step.dice);
  const text = drawBytes(step.dice, 'text', textBytes);
  const to = state.contacts[choose(step.dice, 'receiver', state.contacts.length)]!;
  step.set({ outbox: { ...state.outbox, [id]: { to, text, born: 0, attempts: 0 } } });
  step.observe('mix-message-written', { id, to, text: toHex(text) });
  enqueue(step, id);
}

function takeTurn(step: ClientStep): void {
  if (sendNext(step) || sendPiece(step)) return;
  const { clients, published, geometry, epoch } = step.state;
  const listed = clients.filter((client) => published[client] !== undefined);
  const route =
    listed.length === 0 ? undefined : routeTo(step, listed[choose(step.dice, 'drop at', listed.length)]!, 'drop');
  if (route === undefined) return;
  const letter: Letter = { kind: 'drop', id: '', born: epoch, text: noText };
  ask(step, { for: 'sending', carries: 'drop' }, wrapLetter.call({ geometry, route, letter }));
}

function retransmit(step: ClientStep): void {
  const { state } = step;
  abandonOld(step);
  for (const id of keepUp(step)) {
    const message = state.outbox[id];
    if (message === undefined) continue;
    if (message.born === 0 || state.epoch <= message.born + state.options.lifetime) {
      enqueue(step, id);
    } else {
      step.observe('mix-message-abandoned', { id });
      close(step, id);
    }
  }
}

/** New keys may give a route to the messages that had none. */
function resume(step: ClientStep): void {
  const { state } = step;
  const withoutRoute = Object.keys(state.probes).filter((id) => state.probes[id]!.mixes.length === 0);
  for (const id of withoutRoute.sort()) {
    step.set({ probes: omitKey(state.probes, id) });
    enqueue(step, id);
  }
  sendUnpaced(step);
}

/** Every new packet is answered, since the earlier reply may be lost. Only the first one of a message is delivered. */
function receive(step: ClientStep, opened: LetterOpened): void {
  const { state } = step;
  const { key, tag, letter, block } = opened;
  const { tagsMax, queueMax } = state.options;
  if (!birthsOf(state).includes(String(letter.born))) return step.reject('messageExpired');
  if (state.queue.length >= queueMax) return step.reject('queueFull');
  const tags = appendTag(state.tags, key, tag, tagsMax);
  if (typeof tags === 'string') return step.reject(tags);
  if (letter.kind === 'part') {
    step.set({ tags: { ...tags, changed: {} } });
    return takePart(step, opened);
  }
  const received = appendTag(state.received, String(letter.born), letter.id, tagsMax);
  if (received === 'tagsFull') return step.reject(received);
  step.set({ tags: { ...tags, changed: {} } });
  if (received !== 'replayed') {
    step.set({ received: { ...received, changed: {} } });
    step.observe('mix-message-received', { id: letter.id, text: toHex(letter.text.subarray(0, textBytes)) });
  }
  enqueue(step, { letter: { ...letter, kind: 'reply' }, block });
}

function read(step: ClientStep, opened: Opened): void {
  const { state } = step;
  if (opened.kind === 'forward') return step.reject('badNextHop');
  const { kind, id, text } = opened.letter;
  const isOwnMessage = Object.hasOwn(state.outbox, id);
  if (kind === 'message' || kind === 'part') receive(step, opened);
  if (kind === 'piece') takePiece(step, opened);
  if (kind === 'loop' && !isOwnMessage) settleProbe(step, id, 'returned');
  if (kind !== 'reply') return;
  const message = state.outbox[id];
  const partOf = message !== undefined && 'of' in message ? message.of : undefined;
  if (partOf === undefined) step.observe('mix-message-answered', { id, text: toHex(text.subarray(0, textBytes)) });
  // A reply to an earlier attempt says nothing about the mixes of the latest.
  if (message?.attempts === 1) settleProbe(step, id, 'returned');
  else step.set({ probes: omitKey(state.probes, id) });
  close(step, id);
  if (partOf !== undefined) partAnswered(step, partOf, text);
}

function handleVaultAnswer(step: ClientStep, { ticket, results: [result] }: EventOf<'vaultDone'>): void {
  const { state } = step;
  const asked = ticket as ClientTicket;
  if (asked.for === 'opening') return read(step, result as Opened);
  if (asked.for === 'keeping') return pieceKept(step, result as PrivateRef);
  if (asked.for === 'measuring') return textMeasured(step, asked, result as number);
  if (asked.for === 'naming') return partNamed(step, asked, result as string);
  if (asked.for === 'joining') return partJoined(step, asked, result as Joined);
  if (asked.for === 'reading') return inboxRead(step, asked, result as readonly Listed[]);
  takeAnswer(step, asked, result as Value);
  if (asked.for === 'verifying') resume(step);
  if (asked.for !== 'keys') return;
  step.set({
    tags: keepKeys(state.tags, state.own.map(keyName)).log,
    received: keepKeys(state.received, birthsOf(state)).log,
  });
}

function handleVaultRefusal(step: ClientStep, event: EventOf<'vaultRefused'>): void {
  const asked = event.ticket as ClientTicket;
  if ('operation' in asked) step.decline(asked.operation, event.reason);
  else countRefusal(step, event);
}

function operate(step: ClientStep, event: EventOf<'operation'>): void {
  const isCarrier = step.state.cargo !== undefined;
  if (event.name === 'send') beginSend(step, event);
  else if (event.name === 'receive') beginReceive(step, event);
  else if (event.name === carrySend && isCarrier) offerPiece(step, event);
  else if (event.name === carryReceive && isCarrier) awaitPieces(step, event);
  else step.decline(event.id, 'unknownOperation');
}

const { actions } = stepActions((state: Client, event: MixnetEvent): ClientStep => new Step({ ...state }, event));

const machine = roleSetup<Client, MixnetEvent>()
  .extend({
    delays: {
      turn: ({ context, event }) => gapMs(context.options.sendEvery, event.dice, 'turn'),
      loop: ({ context, event }) => gapMs(context.options.loopEvery, event.dice, 'loop'),
      thought: ({ context: { written, workload, contacts }, event }) =>
        gapMs(written < workload.messages && contacts.length > 0 ? workload.writeEvery : null, event.dice, 'thought'),
      upkeep: ({ context }) => periodMs(context.options.announceEvery),
    },
    actions: actions({
      restore: turn,
      answered: handleVaultAnswer,
      write,
      takeTurn,
      open: (step, { message }: EventOf<'MixPacket'>) => openPacket(step, message.packet),
      hearDirectory,
      refused: handleVaultRefusal,
      operate,
      endWaits,
      loop: (step) => sendLoop(step, step.state.layers),
      retransmit,
    }),
  })
  .createMachine({
    id: 'mix-client',
    context: ({ input }) => clientOf(input),
    initial: 'starting',
    states: {
      starting: { on: { restored: { target: 'running', actions: 'restore' } } },
      running: {
        type: 'parallel',
        on: {
          MixPacket: { actions: 'open' },
          MixKeysPublished: { actions: 'hearDirectory' },
          vaultDone: { actions: 'answered' },
          vaultRefused: { actions: 'refused' },
          operation: { actions: 'operate' },
          [waitTimer]: { actions: 'endWaits' },
        },
        states: {
          stream: repeating('turn', 'takeTurn'),
          loops: repeating('loop', 'loop'),
          author: repeating('thought', 'write'),
          keys: repeating('upkeep', 'retransmit'),
        },
      },
    },
  });

export const mixClient = defineRole({
  name: 'mix-client',
  about:
    "Sends and receives its owner's messages, made-up ones and those of passengers through a mixnet, among cover traffic.",
  machine,
  protocols: [mixnetProtocol],
  section: workloadSection,
  knows: ['mix', 'mix-client', 'mix-directory'],
  tasks: [],
  recovery: sphinxKeyRecovery,
  acts: [turnKeys, verifyKeys, unwrapPacket, wrapLetter, wrapAnswer, forgetReplies, ...privateActs],
  operations: ownMessageOperations,
  carrier: mixnetCarrier,
  ticks: true,
  confidential: true,
});
