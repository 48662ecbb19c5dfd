/** The letters of a client that need a reply, and the queue in which they and replies wait for their turn. */
import { omitKey } from '../../kernel/collections/maps.ts';
import type { VaultCall } from '../../kernel/vault.ts';
import { forgetReplies, wrapAnswer, wrapLetter, type Wrapping } from '../../protocols/mixnet/packet-acts.ts';
import { wrapPrivate } from '../../protocols/mixnet/private-acts.ts';
import type { Client, ClientStep, Queued, Unanswered } from './client-state.ts';
import { ask, noText, routeTo, startProbe } from './member.ts';

export function enqueue(step: ClientStep, item: Queued): void {
  step.set({ queue: [...step.state.queue, item] });
  if (step.state.options.sendEvery === null) sendNext(step);
}

function wrapping(state: Client, id: string, message: Unanswered, way: Omit<Wrapping, 'letter'>): VaultCall {
  const { born } = message;
  if ('text' in message) return wrapLetter.call({ ...way, letter: { kind: 'message', id, born, text: message.text } });
  const part = { index: message.index, size: state.options.size };
  const content = state.sends![message.of]!.text;
  return wrapPrivate.call({ ...way, letter: { kind: 'part', id, born, text: noText }, content, part });
}

/** All parts of a message have one birth, under which the receiver remembers it. */
function birthOf(step: ClientStep, message: Unanswered): number {
  const { epoch, sends = {} } = step.state;
  if ('text' in message) return message.born || epoch;
  const send = sends[message.of]!;
  if (send.born === 0) step.set({ sends: { ...sends, [message.of]: { ...send, born: epoch } } });
  return send.born || epoch;
}

/** False if there is no route. The message then waits as if the attempt were lost, but no mix is blamed. */
function attempt(step: ClientStep, id: string): boolean {
  const { state } = step;
  const { self, geometry } = state;
  const { patience, sendEvery } = state.options;
  const before = state.outbox[id]!;
  const route = routeTo(step, before.to, `${id} out`);
  const back = routeTo(step, self, `${id} back`);
  if (route === undefined || back === undefined) {
    startProbe(step, id, [], 0);
    return false;
  }
  const message = { ...before, born: birthOf(step, before), attempts: before.attempts + 1 };
  step.set({ outbox: { ...state.outbox, [id]: message } });
  // The reply waits for its turn in the receiver's stream. Patience grows, so that a long queue there is not fed with
  // copies.
  startProbe(step, id, [route, back], (patience + 4 * (sendEvery ?? 0)) * Math.min(1 + before.attempts / 4, 4));
  const call = wrapping(state, id, message, { geometry, route, back: { route: back, attempt: message.attempts } });
  ask(step, { for: 'sending', carries: 'text' in message ? 'message' : 'part', attempt: message.attempts }, call);
  return true;
}

/** Sends the first item of the queue that can be sent, and says whether there was one. */
export function sendNext(step: ClientStep): boolean {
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

export function close(step: ClientStep, id: string): void {
  step.set({ outbox: omitKey(step.state.outbox, id), queue: step.state.queue.filter((item) => item !== id) });
  ask(step, { for: 'forgetting' }, forgetReplies.call({ id }));
}
