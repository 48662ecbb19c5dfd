/** A role whose one handler is given step by step. */
import { protocol, role, Schema, type RoleNode } from 'orrery';
import { actorOf, memoryOfActor } from '../../../../../src/host/actor.ts';
import { decode, encode, type Value } from '../../../../../src/kernel/codec.ts';
import type { InputEvent } from '../../../../../src/kernel/contract.ts';
import { fromPlain } from '../../../../../src/kernel/values/rich-values.ts';

const carry = protocol('carry', { messages: { Carry: { value: Schema.Unknown } } });

export type Node<State extends object> = Pick<
  RoleNode<{
    messages: typeof carry.fields.messages;
    observations: {};
    options: {};
    state: State;
    disk: {};
    known: never;
    timer: never;
  }>,
  'state' | 'draft' | 'set' | 'send'
>;

export function stepping<State extends object>(state: State, name = 'holder') {
  let handler: (node: Node<State>, value: never) => unknown;
  const holder = role(name, {
    protocol: carry,
    state: state as object,
    on: { Carry: ({ value }, node) => void handler(node as unknown as Node<State>, value as never) },
  });
  const actor = actorOf(holder, undefined);
  const stamp = { at: 0, mono: 0, dice: [0, 0, 0, 0] as never };
  let snapshot = actor.start({ self: 'holder-00', incarnation: 0, config: {}, ...stamp }).state;
  const take = (event: InputEvent): unknown[] => {
    const step = actor.step('holder-00', snapshot, { ...stamp, event });
    snapshot = step.state;
    return step.commands.flatMap((command) => (command.type === 'send' ? [fromPlain(command.message['value'])] : []));
  };
  take({ type: 'restored', records: {}, damaged: [] });
  const stored = (): Value => (memoryOfActor(snapshot)[0] as { state: Value }).state;
  return {
    /** Returns the values that the step has sent. */
    step(next: typeof handler, value: Value = null): unknown[] {
      handler = next;
      return take({ type: 'Carry', from: 'holder-01', message: { kind: 'Carry', value } });
    },
    checkpoint(): void {
      snapshot = actor.revive(decode(encode(actor.persist(snapshot)))!);
    },
    stored,
    state: (): State => fromPlain(stored()) as State,
  };
}
