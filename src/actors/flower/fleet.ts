/** The SuperLink's side towards SuperNodes: registration, heartbeats, delivery and replies. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import {
  acceptsReply,
  expiryOf,
  isDeliverable,
  makeFlowerId,
  onlineForUs,
  streamOpenForUs,
  type Registration,
} from '../../protocols/flower/link-state.ts';
import { usesStreams } from '../../protocols/flower/scripts.ts';
import { findNode, listOnline, type LinkStep } from './link-context.ts';
import type { EventOf } from './step.ts';

/** Flower refuses to activate an id that is online, and the SuperNode exits. Starting it again takes this long. */
const reactivateAfterUs: Micros = 5_000_000;

function idOf({ state: { options } }: LinkStep, node: NodeId, life: number): number {
  return makeFlowerId(node, options.ids === 'kept' ? 0 : life, options.seed);
}

function putNode(step: LinkStep, registration: Registration): void {
  const others = step.state.nodes.filter(({ nodeId }) => nodeId !== registration.nodeId);
  step.set({ nodes: [...others, registration].sort((a, b) => a.nodeId - b.nodeId) });
}

/** Registers and activates a node, or keeps it online. */
export function takeHeartbeat(step: LinkStep, { from: node, message }: EventOf<'FlowerHeartbeat'>): void {
  const { life, isBusy } = message;
  const nodeId = idOf(step, node, life);
  const known = findNode(step.state, nodeId);
  const restarts = step.state.disk?.life ?? 0;
  const isStream = usesStreams(step.state.options);
  if ((message.restarts ?? 0) !== restarts || (isStream && known?.status === 'unregistered')) {
    return step.send(node, { kind: 'FlowerClosed', life, restarts });
  }

  const isRestart = known !== undefined && known.life !== life;
  if (isRestart && step.mono < known.onlineUntilUs + reactivateAfterUs) return;

  const session = known?.life === life ? known : { nodeId, node, life, answered: 0, pulled: null };
  const onlineUntilUs = step.mono + (isStream ? streamOpenForUs : onlineForUs);
  const registration: Registration = { ...session, status: 'online', onlineUntilUs };
  putNode(step, registration);
  if (known?.status !== 'online') step.observe('flower-node-online', { node, nodeId });
  if (!isBusy) promptNode(step, registration);
}

/** Prompts a node that has a message to pull, or owes a reply. */
export function promptNode(step: LinkStep, { nodeId, node, life, answered, pulled }: Registration): void {
  const hasWork = pulled !== null || step.state.messages.some((one) => isDeliverable(one, nodeId, step.mono));
  if (hasWork) step.send(node, { kind: 'FlowerPrompt', life, answered });
}

function setOffline(step: LinkStep, registration: Registration, status: Registration['status']): void {
  const { node, nodeId, onlineUntilUs } = registration;
  putNode(step, { ...registration, status, onlineUntilUs: Math.min(onlineUntilUs, step.mono) });
  step.observe('flower-node-offline', { node, nodeId });
}

/** Marks the nodes whose heartbeats are overdue. A stream also ends when a message on it times out. */
export function expireNodes(step: LinkStep): void {
  const isStream = usesStreams(step.state.options);
  const late = step.state.messages.filter(({ instruction }) => isStream && expiryOf(instruction) <= step.mono);
  for (const registration of listOnline(step.state)) {
    const isLate = late.some(({ instruction }) => instruction.nodeId === registration.nodeId);
    if (isLate || registration.onlineUntilUs <= step.mono) {
      setOffline(step, registration, isStream ? 'unregistered' : 'offline');
    }
  }
}

/** A client script has ended its stream. */
export function takeClose(step: LinkStep, { from, message }: EventOf<'FlowerClosed'>): void {
  const sender = findNode(step.state, idOf(step, from, message.life));
  if (sender?.status === 'online') setOffline(step, sender, 'unregistered');
}

/**
 * A node that stops gracefully deactivates its id, and unregisters it unless it has a key. A crash says nothing,
 * except to scripts, whose connection it resets.
 */
export function takeLeave(step: LinkStep, { peer, reason }: EventOf<'linkDown'>): void {
  const isNoticed = step.state.options.roster === undefined ? reason === 'closed' : reason !== 'keepAlive';
  if (!isNoticed) return;

  const lives = listOnline(step.state).filter(({ node }) => node === peer);
  const latest = lives.sort((a, b) => a.life - b.life).at(-1);
  if (latest !== undefined) setOffline(step, latest, step.state.options.ids === 'kept' ? 'offline' : 'unregistered');
}

/** The sender of a pull or a reply; undefined if the frame is a repetition, or comes from another life. */
function findSender(
  step: LinkStep,
  { from, message }: EventOf<'FlowerPull' | 'FlowerReply'>,
): Registration | undefined {
  const sender = findNode(step.state, idOf(step, from, message.life));
  return sender?.life === message.life && message.serial === sender.answered + 1 ? sender : undefined;
}

/** Gives a node its oldest message, or again the one that a broken connection has lost. */
export function deliverMessage(step: LinkStep, event: EventOf<'FlowerPull'>): void {
  const sender = findSender(step, event);
  if (sender === undefined) return;

  const { messages } = step.state;
  const instruction =
    sender.pulled ?? messages.find((one) => isDeliverable(one, sender.nodeId, step.mono))?.instruction;
  if (instruction === undefined) return;

  const { id } = instruction;
  step.set({ messages: messages.map((one) => (one.instruction.id === id ? { ...one, isDelivered: true } : one)) });
  putNode(step, { ...sender, pulled: instruction });
  step.send(sender.node, { ...event.message, kind: 'FlowerMessage', nowUs: step.mono, instruction });
}

/** Stores a reply, unless its message has expired or the ServerApp has pulled an error in its place. */
export function storeReply(step: LinkStep, event: EventOf<'FlowerReply'>): void {
  const sender = findSender(step, event);
  if (sender === undefined || sender.pulled === null) return;

  const { reply, serial } = event.message;
  const { messages } = step.state;
  const { id } = sender.pulled;
  const stored = messages.find(({ instruction }) => instruction.id === id);
  if (stored !== undefined && acceptsReply(stored, reply, step.mono)) {
    step.set({ messages: [...messages.filter((other) => other !== stored), { ...stored, reply }] });
  } else {
    step.reject('lateReply', sender.node);
  }

  const idle = { ...sender, answered: serial, pulled: null };
  putNode(step, idle);
  promptNode(step, idle);
}
