/** The operations `send` and `receive` of a phone's owner. */
import { timerId } from '../../authoring/actors/alarms.ts';
import type { ReceiveInput } from '../../authoring/protocols/own-messages.ts';
import { forgetEntries } from '../../crypto/acts.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { PrivateRef } from '../../kernel/vault.ts';
import type { Written } from '../../protocols/mesh/acts.ts';
import { bounds, postsPerSenderMax } from '../../protocols/mesh/bounds.ts';
import { listInbox, writeOwn, type Listed } from '../../protocols/mesh/inbox.ts';
import { askEveryUs, askForCards } from './cards.ts';
import { askVault, ownId, type Answer, type PhoneStep, type Reader, type VaultRequestOf, type Writer } from './step.ts';

export const waitTimer = timerId('phone', 'wait');

/** The control API waits ten seconds for an answer. */
const cardWaitUs = 8_000_000;
/** With more, the call that has waited longest ends empty. */
const readersMax = 64;
/** With their texts in hexadecimal, this many messages fit into what a client reads. */
const listedMax = 64;

const readersOf = ({ state }: PhoneStep): Reader[] => (state.waiting ?? []).filter((one) => one.kind === 'receive');
const writersOf = ({ state }: PhoneStep): Writer[] => (state.waiting ?? []).filter((one) => one.kind === 'send');

const hasKeyOf = ({ state }: PhoneStep, to: NodeId): boolean => state.cards?.some(({ node }) => node === to) !== false;

/** A post that the phone cannot keep for sync is only flooded, which needs a neighbour. */
function hasRoomForPost(step: PhoneStep): boolean {
  const { posts, neighbours } = step.state;
  const own = posts.filter(({ packet }) => packet.sender === ownId(step));
  return neighbours.length > 0 || (posts.length < bounds.posts && own.length < postsPerSenderMax);
}

export function beginSend(step: PhoneStep, id: string, input: ValueMap): void {
  const { to = null, text } = input as { to?: NodeId; text: PrivateRef };
  const { self, phones, outbox } = step.state;
  if (to === null) return hasRoomForPost(step) ? write(step, id, to, text) : step.decline(id, 'outboxFull');
  if (to === self || !phones!.includes(to)) return step.decline(id, 'unknownReceiver');
  if (outbox.length + writersOf(step).length >= bounds.outbox) return step.decline(id, 'outboxFull');
  if (hasKeyOf(step, to)) return write(step, id, to, text);
  wait(step, readersOf(step), [...writersOf(step), { kind: 'send', id, to, text, dueAt: step.mono + cardWaitUs }]);
}

function write(step: PhoneStep, id: string, to: NodeId | null, text: PrivateRef): void {
  askVault(step, { kind: 'written', id, to }, writeOwn.call({ self: step.state.self, to, text, nowMs: step.wallMs }));
}

/** Answers the operation. Returns what is to be sent, if anything. */
export function takeWritten(step: PhoneStep, { id }: VaultRequestOf<'written'>, answer: Answer): Written | undefined {
  if (answer.type === 'vaultRefused') return void step.decline(id, answer.reason);
  const written = answer.results[0] as Written;
  step.answer(id, { id: written.message });
  return written;
}

export function beginReceive(step: PhoneStep, id: string, input: ValueMap): void {
  const { after = null, waitMs = 0 } = input as ReceiveInput;
  const reader = { kind: 'receive', id, dueAt: step.mono + 1_000 * waitMs } as const;
  askVault(step, { kind: 'listed', reader }, listInbox.call({ after }));
}

/**
 * A text is in the inbox before its message is saved as shown, and the owner gets it only after that. One whose save
 * was lost has had no receipt, so it is dropped, and comes again.
 */
export function takeListed(step: PhoneStep, { reader }: VaultRequestOf<'listed'>, answer: Answer): void {
  if (answer.type === 'vaultRefused') return step.decline(reader.id, answer.reason);
  const { shown, showing } = step.state;
  const inbox = answer.results[0] as readonly Listed[];
  const names = new Set(shown.messages.map(({ message }) => message));
  const isShown = ({ id, sentAtMs }: Listed): boolean => names.has(id) || sentAtMs <= shown.floorMs;
  const handles = inbox.filter((one) => !isShown(one)).map(({ text }) => text.private);
  if (handles.length > 0) askVault(step, { kind: 'forgotten' }, forgetEntries.call({ handles }));
  const unsaved = inbox.findIndex(({ id }) => showing.some(({ read }) => read.message === id));
  const ready = (unsaved < 0 ? inbox : inbox.slice(0, unsaved)).filter(isShown).slice(0, listedMax);
  if (ready.length === 0) return wait(step, [...readersOf(step), reader], writersOf(step));
  step.answer(reader.id, { messages: ready.map(({ id, from, text }) => ({ id, from, text })) });
}

/** The inbox may have something for those that wait. */
export function wakeReaders(step: PhoneStep): void {
  const readers = readersOf(step);
  for (const reader of readers) askVault(step, { kind: 'listed', reader }, listInbox.call({ after: null }));
  if (readers.length > 0) wait(step, [], writersOf(step));
}

/** A card has come, or time has passed. */
export function reviewWaiting(step: PhoneStep): void {
  if (step.state.waiting !== undefined) wait(step, readersOf(step), writersOf(step));
}

/** Keeps those operations that still have to wait, and may. */
function wait(step: PhoneStep, readers: readonly Reader[], writers: readonly Writer[]): void {
  const waiting: (Reader | Writer)[] = readers.filter(({ dueAt }) => dueAt > step.mono).slice(-readersMax);
  for (const reader of readers) if (!waiting.includes(reader)) step.answer(reader.id, { messages: [] });
  for (const writer of writers) {
    if (hasKeyOf(step, writer.to)) write(step, writer.id, writer.to, writer.text);
    else if (writer.dueAt <= step.mono) step.decline(writer.id, 'unknownKey');
    else waiting.push(writer);
  }
  step.set({ waiting });
  if (waiting.length === 0) return step.cancel(waitTimer);
  const lacksCard = waiting.some(({ kind }) => kind === 'send');
  if (lacksCard) askForCards(step);
  step.arm(waitTimer, Math.min(lacksCard ? askEveryUs : Infinity, ...waiting.map(({ dueAt }) => dueAt - step.mono)));
}
