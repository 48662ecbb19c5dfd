/**
 * The messages that arrive for the owner of a mix client, and the operation `receive`. The inbox itself is in the
 * vault. A message is acknowledged once it is on disk, and stays there until the owner confirms it.
 */
import { timerId } from '../../authoring/actors/alarms.ts';
import type { ReceiveInput } from '../../authoring/protocols/own-messages.ts';
import { forgetEntries } from '../../crypto/acts.ts';
import { arrivedHandle } from '../../protocols/mixnet/packet-acts.ts';
import { receiptOf } from '../../protocols/mixnet/parts.ts';
import { joinPart, nameMessage, readInbox, type Joined, type Listed } from '../../protocols/mixnet/private-acts.ts';
import { appendTag } from '../../protocols/mixnet/tag-log.ts';
import { askAsClient, type ClientStep, type LetterOpened, type Reader, type TicketFor } from './client-state.ts';
import { enqueue } from './outbox.ts';
import type { EventOf } from './step.ts';

/** With more, the call that has waited longest ends empty. */
const readersMax = 64;

export const waitTimer: string = timerId('mix-client', 'wait');

export function takePart(step: ClientStep, opened: LetterOpened): void {
  askAsClient(
    step,
    { for: 'naming', opened },
    nameMessage.call({ id: opened.letter.id, size: step.state.options.size }),
  );
}

export function partNamed(step: ClientStep, { opened }: TicketFor<'naming'>, id: string): void {
  const { received, epoch, options } = step.state;
  const { tag, letter } = opened;
  const log = appendTag(received, String(letter.born), id, options.tagsMax);
  if (typeof log !== 'string') {
    const joining = { tag, size: options.size, id: letter.id, born: letter.born, oldest: epoch - options.lifetime };
    return askAsClient(step, { for: 'joining', opened, id }, joinPart.call(joining));
  }
  askAsClient(step, { for: 'forgetting' }, forgetEntries.call({ handles: [arrivedHandle] }));
  if (log === 'replayed') reply(step, opened, true);
  else step.reject(log);
}

function reply(step: ClientStep, { letter, block }: LetterOpened, isWhole: boolean): void {
  enqueue(step, { letter: { ...letter, kind: 'reply', text: receiptOf(isWhole) }, block });
}

export function partJoined(step: ClientStep, { opened, id }: TicketFor<'joining'>, joined: Joined): void {
  const { received, options, readers = [] } = step.state;
  reply(step, opened, joined !== 'held');
  if (joined === 'held') return;
  const log = appendTag(received, String(opened.letter.born), id, options.tagsMax);
  if (typeof log !== 'string') step.set({ received: { ...log, changed: {} } });
  if (joined === 'known') return;
  step.observe('mix-message-received', { id, text: '' });
  for (const reader of readers) askAsClient(step, { for: 'reading', ...reader }, readInbox.call({}));
  if (readers.length > 0) setReaders(step, []);
}

export function beginReceive(step: ClientStep, { id: operation, input }: EventOf<'operation'>): void {
  const { after, waitMs = 0 } = input as ReceiveInput;
  const reader = { operation, dueAt: step.mono + 1_000 * waitMs };
  askAsClient(step, { for: 'reading', ...reader }, readInbox.call(after === undefined ? {} : { after }));
}

export function inboxRead(step: ClientStep, { operation, dueAt }: Reader, messages: readonly Listed[]): void {
  if (messages.length > 0) step.answer(operation, { messages });
  else setReaders(step, [...(step.state.readers ?? []), { operation, dueAt }]);
}

/** Stores the waiting readers. A reader whose time is up, or for which there is no room, gets an empty answer. */
function setReaders(step: ClientStep, all: readonly Reader[]): void {
  const readers = all.filter(({ dueAt }) => dueAt > step.mono).slice(-readersMax);
  for (const reader of all) if (!readers.includes(reader)) step.answer(reader.operation, { messages: [] });
  step.set({ readers });
  if (readers.length === 0) step.cancel(waitTimer);
  else step.arm(waitTimer, Math.min(...readers.map(({ dueAt }) => dueAt)) - step.mono);
}

export const endWaits = (step: ClientStep): void => setReaders(step, step.state.readers ?? []);
