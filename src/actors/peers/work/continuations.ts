/**
 * Waiting for tasks, saves, acts and timers. A snapshot cannot hold a closure, so what happens next is a name with
 * plain data. Every kind of failure reaches it as a `RequestError`.
 */
import { assert, present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Micros } from '../../../kernel/time.ts';
import { requestError, type ReplyBody, type RequestError } from '../../../protocols/peers/requests/messages.ts';
import type { PeerTask } from '../../../protocols/peers/training/tasks.ts';
import { saveRecord } from './records.ts';
import { entriesOf, newId, put, take, type Continuation, type WorkNode } from './state.ts';

/** Filled while the modules load, and constant afterwards. */
const handlers = new Map<string, (node: WorkNode, data: never, result: never) => void>();

export type Fallible<Result = null> = Result | RequestError;
export type Next<Data> = (data: Data) => Continuation;

export function continuation<Data extends Value>(
  name: string,
  handler: (node: WorkNode, data: Data, result: never) => void,
): Next<Data> {
  assert(!handlers.has(name), `the continuation ${name} is defined twice`);
  handlers.set(name, handler);
  return (data) => ({ name, data });
}

export function resume(node: WorkNode, { name, data }: Continuation, result: Value): void {
  present(handlers.get(name), 'the handler of a continuation')(node, data as never, result as never);
}

export const isError = (result: Value): result is RequestError =>
  (result as ValueMap | null)?.['kind'] === 'RequestError';

function ticketFor(node: WorkNode, next: Continuation): string {
  const ticket = newId(node);
  put(node, 'awaited', ticket, next);
  return ticket;
}

/** Half of what a node allows. */
const awaitedMax = 128;

/** The requests of peers leave half of the places to the owner. */
export const isBusy = ({ state }: WorkNode): boolean => Object.keys(state.awaited).length >= awaitedMax / 2;

export function computeThen<Input extends ValueMap>(
  node: WorkNode,
  task: PeerTask<Input, unknown>,
  input: NoInfer<Input>,
  next: Continuation,
): void {
  if (Object.keys(node.state.awaited).length >= awaitedMax) {
    resume(node, next, requestError('timeout', 'the node is busy; try again'));
  } else node.compute(task.name, ticketFor(node, next), input);
}

export function saveThen(node: WorkNode, key: string, value: Value, next: Continuation): void {
  saveRecord(node, key, value, ticketFor(node, next));
}

/** Continues after a task or a save. */
export function complete(node: WorkNode, ticket: string, result: Value): void {
  const next = take(node, 'awaited', ticket);
  if (next !== undefined) resume(node, next, result);
}

/** Does nothing if the timer of this name is already set. */
export function after(node: WorkNode, timer: string, delay: Micros, next: Continuation): void {
  if (timer in node.state.timers) return;
  put(node, 'timers', timer, { at: node.now + delay, next });
  node.wakeAt(node.now + delay);
}

export function fireTimers(node: WorkNode): void {
  for (const [timer, { at, next }] of entriesOf(node.state.timers)) {
    if (at > node.now) node.wakeAt(at);
    else if (take(node, 'timers', timer) !== undefined) resume(node, next, null);
  }
}

const gathered = continuation('gathered', (node, { id, place }: { id: string; place: number }, reply: ReplyBody) => {
  const { replies: before, next } = take(node, 'gatherings', id)!;
  const replies = before.with(place, reply);
  if (replies.includes(null)) put(node, 'gatherings', id, { replies, next });
  else resume(node, next, replies);
});

/** Begins all items at once. `next` gets their replies in the order of the items. */
export function gather<Item>(
  node: WorkNode,
  items: readonly Item[],
  begin: (item: Item, next: Continuation) => void,
  next: Continuation,
): void {
  if (items.length === 0) return resume(node, next, []);
  const id = newId(node);
  put(node, 'gatherings', id, { replies: items.map(() => null), next });
  items.forEach((item, place) => begin(item, gathered({ id, place })));
}

/** Ends an operation with `result`, or else with the result that it waited for. */
export const answered = continuation(
  'answered',
  (node, { id, result }: { id: string; result?: ValueMap }, outcome: Fallible<ValueMap>) => {
    if (isError(outcome)) node.decline(id, outcome.reason);
    else node.answer(id, result ?? outcome);
  },
);
