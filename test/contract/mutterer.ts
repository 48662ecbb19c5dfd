/** Talks to itself. The story is in mutters.ts. */
import { act, defineRole, observe, roleSetup, send, type RoleEvent } from '../../src/authoring/actors/define.ts';
import type { NodeId } from '../../src/kernel/ids.ts';
import { firstWords, muttersProtocol, secondWords, type Muttered } from './mutters.ts';

type Context = { readonly self: NodeId; readonly first: number };

const words = (self: NodeId, count: number, from: number) =>
  Array.from({ length: count }, (_, index) => send(self, { kind: 'Muttered', number: from + index }));

const begin = act<Context, RoleEvent<Muttered>>(({ context: { self } }) => ({ commands: words(self, firstWords, 0) }));

const hear = act<Context, RoleEvent<Muttered>>(({ context: { self, first }, event }) => {
  if (event.type !== 'Muttered') return {};
  const isFirst = event.message.number < firstWords;
  // The simulator hands over what came at one moment in an order of its own.
  return {
    context: { first: isFirst ? first + 1 : first },
    commands: first === 0 ? words(self, secondWords, firstWords) : [],
  };
});

const conclude = act<Context, RoleEvent<Muttered>>(({ context: { first } }) => ({
  commands: [observe('mutters-heard', { first })],
}));

export default defineRole({
  name: 'mutterer',
  about: 'Tells itself more than it can hear.',
  protocols: [muttersProtocol],
  knows: [],
  tasks: [],
  concludes: true,
  machine: roleSetup<Context, RoleEvent<Muttered>>()
    .extend({ delays: { silence: 500 } })
    .createMachine({
      context: ({ input }) => ({ self: input.self, first: 0 }),
      initial: 'waking',
      states: {
        waking: { on: { restored: { target: 'muttering', actions: begin } } },
        muttering: {
          on: { Muttered: { target: 'muttering', reenter: true, actions: hear } },
          after: { silence: { target: 'silent', actions: conclude } },
        },
        silent: { type: 'final' },
      },
    }),
});
