/** What compiles in a chart without a cast, and which mistakes do not. test/type-assertions.test.ts compiles this file. */
import {
  chart,
  Count,
  Duration,
  protocol,
  role,
  roleSetup,
  Schema,
  withDefault,
  type EventOf,
  type MessageOf,
  type RoleEvent,
  type StepOf,
} from 'orrery';
import { deliver, learning, merge, train, Vector } from 'orrery/ml';
import { expect, expectTypeOf, test } from 'vitest';

const wire = protocol('wire', {
  messages: { Model: { round: Count, weights: Schema.instanceOf(Float32Array) }, Stop: {}, Update: { update: Vector } },
  observations: { scored: { loss: Schema.Finite } },
  options: { wait: withDefault(Duration, '1s') },
});

const parts = {
  protocol: wire,
  knows: ['peer'] as const,
  options: { hasty: withDefault(Schema.Boolean, false) },
  context: { round: 0, own: new Float32Array(2), heard: [] as string[] },
  disk: { last: 0 },
};
type Step = StepOf<typeof parts>;

function onModel(step: Step, { from, message }: EventOf<typeof parts, 'Model'>): void {
  step.set({ round: message.round, own: message.weights, heard: [...step.state.heard, from] });
}

test('events narrow by their type, and options, records and the context have theirs', () => {
  const peer = chart('peer', {
    ...parts,
    delays: { wait: ({ context }) => context.options.wait, soon: () => '10ms' },
    initial: 'starting',
    on: { Stop: '.done' },
    states: {
      starting: {
        on: {
          restored: { target: 'running', actions: (step, { records }) => step.set({ round: records.last }) },
        },
      },
      running: {
        entry(step) {
          expectTypeOf(step.options.hasty).toEqualTypeOf<boolean>();
          step.send(step.known.peer, { kind: 'Model', round: step.state.round, weights: step.state.own });
          step.observe('scored', { loss: 1 });
          step.save('last', step.state.round);
        },
        on: {
          Model: [
            { guard: ({ context, event }) => event.message.round > context.round, actions: onModel },
            { actions: (_, event) => void expectTypeOf(event.message.weights).toExtend<Float32Array>() },
          ],
          linkDown: { actions: (step, { peer: lost }) => step.reject('lost', lost) },
        },
        after: { wait: 'done', soon: { target: 'running', reenter: true }, 500: 'done' },
      },
      done: { type: 'final' },
    },
  });
  expect(peer.name).toBe('peer');
});

test('a context that is made by a function has its type too, and so have the events of jobs', () => {
  const device = chart('device', {
    protocol: learning(wire, { learners: 'device', updates: 'Update' }),
    context: ({ options }) => ({ weights: options.training.firstWeights }),
    initial: 'running',
    states: {
      running: {
        on: {
          restored: { actions: (step, { records }) => deliver(step, records.delivered) },
          delivered: { actions: (step, { round }) => train(step, { round: round + 1, weights: step.state.weights }) },
          trained: { actions: (step, { update }) => step.send(step.self, { kind: 'Update', update }) },
        },
      },
    },
  });
  expect(device.name).toBe('device');
});

test("a chart of xstate's own setup can name a message with a typed array, which it gets in the plain form", () => {
  type Event = RoleEvent<MessageOf<typeof wire>>;
  const machine = roleSetup<object, Event>().createMachine({ context: {}, on: { Model: {} } });
  expectTypeOf<Extract<Event, { type: 'Model' }>['message']['round']>().toEqualTypeOf<number>();
  expectTypeOf<Extract<Event, { type: 'Model' }>['message']['weights']>().not.toExtend<Float32Array>();
  expect(machine.config.on).toEqual({ Model: {} });
});

/** It is never called: only the compiler reads it. */
export function makeMistakes(step: Step, model: EventOf<typeof parts, 'Model'>, vector: Vector): void {
  // @ts-expect-error The protocol has no such message.
  step.send('peer-00', { kind: 'Modle', round: 1, weights: step.state.own });
  // @ts-expect-error The message lacks a field.
  step.send('peer-00', { kind: 'Model', round: 1 });
  // @ts-expect-error The field has another type.
  step.send('peer-00', { kind: 'Model', round: 1, weights: [1, 2] });
  // @ts-expect-error The message has no such field.
  step.send('peer-00', { kind: 'Stop', round: 1 });
  // @ts-expect-error The protocol has no such observation.
  step.observe('scores', { loss: 1 });
  // @ts-expect-error The field is a number.
  step.observe('scored', { loss: 'low' });
  // @ts-expect-error There is no such option.
  step.set({ round: step.options.waiting });
  // @ts-expect-error The role does not know that role.
  step.send(step.known.server, { kind: 'Stop' });
  // @ts-expect-error The context has no such field.
  step.set({ rounds: 1 });
  // @ts-expect-error Orrery fills that field.
  step.set({ self: 'peer-01' });
  // @ts-expect-error The context is read-only.
  step.state.heard.push('peer-01');
  // @ts-expect-error The record is a number.
  step.save('last', 'none');
  // @ts-expect-error The field belongs to another message.
  step.reject(model.message.update);
  // @ts-expect-error The protocol of this role does not come from `learning`.
  train(step, { round: 1, weights: vector });

  // @ts-expect-error There is no such event.
  chart('peer', { ...parts, initial: 'a', states: { a: { on: { Modle: 'a' } } } });
  // @ts-expect-error There is no such state.
  chart('peer', { ...parts, initial: 'a', states: { a: { on: { Model: 'b' } } } });
  // @ts-expect-error There is no such first state.
  chart('peer', { ...parts, initial: 'b', states: { a: {} } });
  // @ts-expect-error There is no such delay.
  chart('peer', { ...parts, delays: { wait: () => '1s' }, initial: 'a', states: { a: { after: { wiat: 'a' } } } });
  // @ts-expect-error The action is for another event.
  chart('peer', { ...parts, initial: 'a', states: { a: { on: { Stop: { actions: onModel } } } } });
  // @ts-expect-error Any event may lead into a state.
  chart('peer', { ...parts, initial: 'a', states: { a: { entry: onModel } } });
  // @ts-expect-error An action cannot wait.
  chart('peer', { ...parts, initial: 'a', states: { a: { entry: async () => {} } } });
  // @ts-expect-error An action returns no context.
  chart('peer', { ...parts, initial: 'a', states: { a: { entry: () => ({ round: 1 }) } } });
  // @ts-expect-error A guard returns a boolean.
  chart('peer', { ...parts, initial: 'a', states: { a: { always: { guard: ({ context }) => context.round } } } });
  // @ts-expect-error Only a role that learns has this event.
  chart('peer', { ...parts, initial: 'a', states: { a: { on: { trained: 'a' } } } });

  // @ts-expect-error The protocol has no such message.
  learning(wire, { learners: 'device', updates: 'Updates' });
  role('device', {
    protocol: learning(wire, { learners: 'device' }),
    on: {
      // @ts-expect-error The job train gives no weights.
      trained: ({ round, weights }, node) => deliver(node, { round, weights }),
      // @ts-expect-error A job takes a Vector.
      Model: ({ round, weights }, node) => train(node, { round, weights }),
      // @ts-expect-error A part of a merge names its sender.
      Update: ({ update }, node) => merge(node, { round: 1, weights: vector, updates: [{ update }] }),
    },
  });
}
