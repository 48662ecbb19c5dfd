/**
 * A client of a mixnet. It sends at the times of a Poisson process: a queued message or reply if there is one, and
 * otherwise drop cover to a random client. Loops are a second process. So its link looks the same whether or not it has
 * anything to say.
 *
 * Each attempt of a message is a new packet on a new route, with a new reply block. The reply is also the
 * acknowledgement.
 */
import { toHex } from '../../kernel/bytes.ts';
import type { Value } from '../../kernel/codec.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { choose } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { Step } from '../../kernel/step.ts';
import { keyName, sphinxKeyRecovery, turnKeys, verifyKeys } from '../../protocols/mixnet/key-acts.ts';
import type { Pieces } from '../../protocols/mixnet/messages.ts';
import { workloadSection, type Workload } from '../../protocols/mixnet/options.ts';
import {
  forgetReplies,
  unwrapPacket,
  wrapAnswer,
  wrapLetter,
  type Letter,
  type Opened,
} from '../../protocols/mixnet/packet-acts.ts';
import { mixnetProtocol } from '../../protocols/mixnet/protocol.ts';
import { appendTag, emptyLog, keepKeys, type TagLog } from '../../protocols/mixnet/tag-log.ts';
import { repeating } from '../alarms.ts';
import { defineRole, roleSetup } from '../define.ts';
import { periodMs } from '../delays.ts';
import { without } from '../handlers/node.ts';
import { stepActions } from '../step-actions.ts';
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
  startProbe,
  takeAnswer,
  turn,
  type Member,
  type Ticket,
} from './member.ts';
import type { EventOf, MixnetEvent, MixnetStep } from './step.ts';

/** `born` is 0 before the first attempt. */
type Unanswered = { readonly to: NodeId; readonly text: Uint8Array; readonly born: number; readonly attempts: number };

/** The id of a message, or a reply with the block that it takes. */
type Queued = string | { readonly letter: Letter; readonly block: Pieces };

interface Client extends Member {
  readonly workload: Workload;
  readonly contacts: readonly NodeId[];
  written: number;
  outbox: Readonly<Record<string, Unanswered>>;
  queue: readonly Queued[];
  /** The tags of message packets by key, and the ids of messages by the epoch of their birth. Neither is saved. */
  tags: TagLog;
  received: TagLog;
}

const textBytes = 16;

function clientOf(input: StartInput): Client {
  const member = memberOf(input);
  const workload = input.config[workloadSection.key] as Workload;
  const others = member.clients.filter((client) => client !== input.self);
  const contacts = Array.from(
    { length: Math.min(workload.contacts, others.length) },
    (_, index) => others.splice(choose(input.dice, `contact ${index}`, others.length), 1)[0]!,
  );
  return { ...member, workload, contacts, written: 0, outbox: {}, queue: [], tags: emptyLog, received: emptyLog };
}

function enqueue(step: MixnetStep<Client>, item: Queued): void {
  step.set({ queue: [...step.state.queue, item] });
  if (step.state.options.sendEvery === null) sendNext(step);
}

function write(step: MixnetStep<Client>): void {
  const { state } = step;
  step.set({ written: state.written + 1 });
  if (Object.keys(state.outbox).length >= state.options.queueMax) return step.reject('outboxFull');
  const [id, text] = [drawId(step.dice), drawBytes(step.dice, 'text', textBytes)];
  const to = state.contacts[choose(step.dice, 'receiver', state.contacts.length)]!;
  step.set({ outbox: { ...state.outbox, [id]: { to, text, born: 0, attempts: 0 } } });
  step.observe('mix-message-written', { id, to, text: toHex(text) });
  enqueue(step, id);
}

/** False if there is no route. The message then waits as if the attempt were lost, but no mix is blamed. */
function attempt(step: MixnetStep<Client>, id: string): boolean {
  const { state } = step;
  const {
    self,
    geometry,
    epoch,
    options: { patience, sendEvery },
  } = state;
  const before = state.outbox[id]!;
  const [route, back] = [routeTo(step, before.to, `${id} out`), routeTo(step, self, `${id} back`)];
  if (route === undefined || back === undefined) {
    startProbe(step, id, [], 0);
    return false;
  }
  const message = { ...before, born: before.born || epoch, attempts: before.attempts + 1 };
  step.set({ outbox: { ...state.outbox, [id]: message } });
  // The reply waits for its turn in the receiver's stream. Patience grows, so that a long queue there is not fed with
  // copies.
  startProbe(step, id, [route, back], (patience + 4 * (sendEvery ?? 0)) * Math.min(1 + before.attempts / 4, 4));
  const letter: Letter = { kind: 'message', id, born: message.born, text: message.text };
  const call = wrapLetter.call({ geometry, route, letter, back: { route: back, attempt: message.attempts } });
  ask(step, { for: 'sending', carries: 'message', attempt: message.attempts }, call);
  return true;
}

/** Sends the first item of the queue that can be sent, and says whether there was one. */
function sendNext(step: MixnetStep<Client>): boolean {
  const { state } = step;
  for (let [item] = state.queue; item !== undefined; [item] = state.queue) {
    step.set({ queue: state.queue.slice(1) });
    if (typeof item !== 'string') {
      ask(step, { for: 'sending', carries: 'reply' }, wrapAnswer.call({ geometry: state.geometry, ...item }));
    }
    if (typeof item !== 'string' || attempt(step, item)) return true;
  }
  return false;
}

function takeTurn(step: MixnetStep<Client>): void {
  if (sendNext(step)) return;
  const { clients, published, geometry, epoch } = step.state;
  const listed = clients.filter((client) => published[client] !== undefined);
  const route =
    listed.length === 0 ? undefined : routeTo(step, listed[choose(step.dice, 'drop at', listed.length)]!, 'drop');
  if (route === undefined) return;
  const letter: Letter = { kind: 'drop', id: '', born: epoch, text: noText };
  ask(step, { for: 'sending', carries: 'drop' }, wrapLetter.call({ geometry, route, letter }));
}

function close(step: MixnetStep<Client>, id: string): void {
  step.set({ outbox: without(step.state.outbox, id), queue: step.state.queue.filter((item) => item !== id) });
  ask(step, { for: 'forgetting' }, forgetReplies.call({ id }));
}

function retransmit(step: MixnetStep<Client>): void {
  const { state } = step;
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
function resume(step: MixnetStep<Client>): void {
  const { state } = step;
  const withoutRoute = Object.keys(state.probes).filter((id) => state.probes[id]!.mixes.length === 0);
  for (const id of withoutRoute.sort()) {
    step.set({ probes: without(state.probes, id) });
    enqueue(step, id);
  }
}

/** The epochs whose messages are accepted. The sender may be one epoch ahead. */
const birthsOf = ({ epoch, options: { lifetime } }: Client): string[] =>
  epoch === 0 ? [] : Array.from({ length: lifetime + 2 }, (_, age) => String(epoch + 1 - age));

/** Every new packet is answered, since the earlier reply may be lost. Only the first one of a message is delivered. */
function receive(step: MixnetStep<Client>, { key, tag, letter, block }: Extract<Opened, { kind: 'letter' }>): void {
  const { state } = step;
  const { tagsMax, queueMax } = state.options;
  if (!birthsOf(state).includes(String(letter.born))) return step.reject('messageExpired');
  if (state.queue.length >= queueMax) return step.reject('queueFull');
  const tags = appendTag(state.tags, key, tag, tagsMax);
  if (typeof tags === 'string') return step.reject(tags);
  const received = appendTag(state.received, String(letter.born), letter.id, tagsMax);
  if (received === 'tagsFull') return step.reject(received);
  step.set({ tags: { ...tags, changed: {} } });
  if (received !== 'replayed') {
    step.set({ received: { ...received, changed: {} } });
    step.observe('mix-message-received', { id: letter.id, text: toHex(letter.text.subarray(0, textBytes)) });
  }
  enqueue(step, { letter: { ...letter, kind: 'reply' }, block });
}

function read(step: MixnetStep<Client>, opened: Opened): void {
  const { state } = step;
  if (opened.kind === 'forward') return step.reject('badNextHop');
  const { kind, id, text } = opened.letter;
  const isOwnMessage = Object.hasOwn(state.outbox, id);
  if (kind === 'message') receive(step, opened);
  if (kind === 'loop' && !isOwnMessage) settleProbe(step, id, 'returned');
  if (kind !== 'reply') return;
  step.observe('mix-message-answered', { id, text: toHex(text.subarray(0, textBytes)) });
  // A reply to an earlier attempt says nothing about the mixes of the latest.
  if (state.outbox[id]?.attempts === 1) settleProbe(step, id, 'returned');
  else step.set({ probes: without(state.probes, id) });
  close(step, id);
}

function answered(step: MixnetStep<Client>, { ticket, results: [result] }: EventOf<'vaultDone'>): void {
  const { state } = step;
  const asked = ticket as Ticket;
  if (asked.for === 'opening') return read(step, result as Opened);
  takeAnswer(step, asked, result as Value);
  if (asked.for === 'verifying') resume(step);
  if (asked.for !== 'keys') return;
  step.set({
    tags: keepKeys(state.tags, state.own.map(keyName)).log,
    received: keepKeys(state.received, birthsOf(state)).log,
  });
}

const { actions } = stepActions(
  (state: Client, event: MixnetEvent): MixnetStep<Client> => new Step({ ...state }, event),
);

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
      answered,
      write,
      takeTurn,
      open: (step, { message }: EventOf<'MixPacket'>) => openPacket(step, message.packet),
      hearDirectory,
      countRefusal,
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
          vaultRefused: { actions: 'countRefusal' },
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
    'Sends messages among cover traffic through a mixnet until they are answered, and echoes those that it receives.',
  machine,
  protocols: [mixnetProtocol],
  section: workloadSection,
  knows: ['mix', 'mix-client', 'mix-directory'],
  tasks: [],
  recovery: sphinxKeyRecovery,
  acts: [turnKeys, verifyKeys, unwrapPacket, wrapLetter, wrapAnswer, forgetReplies],
  ticks: true,
  confidential: true,
});
