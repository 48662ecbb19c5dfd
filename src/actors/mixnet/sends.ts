/** The operation `send` of a mix client. Each part of the message is a letter of the outbox. */
import { outcomeUnknown } from '../../authoring/actors/handlers/operations.ts';
import { tooLong } from '../../authoring/protocols/own-messages.ts';
import { omitKey } from '../../kernel/collections/maps.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { PrivateRef } from '../../kernel/vault.ts';
import { messageBytesMax, partCount, saysWhole, withIndex } from '../../protocols/mixnet/parts.ts';
import { measureText } from '../../protocols/mixnet/private-acts.ts';
import { askAsClient, type Client, type ClientStep, type TicketFor } from './client-state.ts';
import { drawId } from './member.ts';
import { close, enqueue } from './outbox.ts';
import type { EventOf } from './step.ts';

export function beginSend(step: ClientStep, { id: operation, input }: EventOf<'operation'>): void {
  const to = input['to'] as NodeId;
  const text = input['text'] as PrivateRef;
  if (!step.state.clients.includes(to)) return step.decline(operation, 'unknownReceiver');
  askAsClient(step, { for: 'measuring', operation, to, text }, measureText.call({ text }));
}

export function textMeasured(step: ClientStep, { operation, to, text }: TicketFor<'measuring'>, bytes: number): void {
  const { options, outbox, sends, epoch } = step.state;
  const bytesMax = messageBytesMax(options.size, options.queueMax);
  const parts = partCount(bytes, options.size);
  if (bytes > bytesMax) return step.decline(operation, tooLong(bytesMax));
  // A message keeps the room of all its parts, since it may have to be sent again.
  const madeUp = Object.values(outbox).filter((letter) => 'text' in letter).length;
  const taken = Object.values(sends ?? {}).reduce((sum, send) => sum + send.parts, madeUp);
  if (taken + parts > options.queueMax) return step.decline(operation, 'outboxFull');
  const id = drawId(step.dice);
  step.set({ sends: { ...sends, [id]: { operation, to, text, parts, born: epoch } } });
  step.observe('mix-message-written', { id, to, text: '' });
  queueParts(step, id);
}

function queueParts(step: ClientStep, id: string): void {
  const { to, parts } = step.state.sends![id]!;
  const ids = Array.from({ length: parts }, (_, index) => withIndex(id, index));
  const letters = ids.map((part, index) => [part, { to, of: id, index, born: 0, attempts: 0 }] as const);
  step.set({ outbox: { ...step.state.outbox, ...Object.fromEntries(letters) } });
  for (const part of ids) enqueue(step, part);
}

function openParts({ sends, outbox }: Client, id: string): string[] {
  const ids = Array.from({ length: sends![id]!.parts }, (_, index) => withIndex(id, index));
  return ids.filter((part) => Object.hasOwn(outbox, part));
}

/** Returns the operation, which has yet to be ended. */
function endSend(step: ClientStep, id: string): string {
  const sends = step.state.sends!;
  for (const part of openParts(step.state, id)) {
    step.set({ probes: omitKey(step.state.probes, part) });
    close(step, part);
  }
  step.set({ sends: omitKey(sends, id) });
  return sends[id]!.operation;
}

/** If all parts are answered and the message is not whole, the receiver has lost some. All are then sent again. */
export function partAnswered(step: ClientStep, id: string, receipt: Uint8Array): void {
  if (saysWhole(receipt)) {
    step.observe('mix-message-answered', { id, text: '' });
    step.answer(endSend(step, id), { id });
  } else if (openParts(step.state, id).length === 0) queueParts(step, id);
}

/**
 * Abandons the messages that have outlived their lifetime, although they may have arrived. A message without an epoch
 * of birth gets the current one.
 */
export function abandonOld(step: ClientStep): void {
  const { sends = {}, epoch, options } = step.state;
  for (const id of Object.keys(sends).sort()) {
    const send = sends[id]!;
    if (send.born === 0) step.set({ sends: { ...step.state.sends, [id]: { ...send, born: epoch } } });
    else if (epoch > send.born + options.lifetime) {
      step.observe('mix-message-abandoned', { id });
      step.decline(endSend(step, id), outcomeUnknown);
    }
  }
}
