/** Calls its numbers. The story is in cries.ts. */
import { act, defineRole, roleSetup, send, type RoleEvent } from '../../src/authoring/actors/define.ts';
import type { NodeId } from '../../src/kernel/ids.ts';
import { cries, criesProtocol, type Cried } from './cries.ts';

type Context = { readonly listener: NodeId; readonly number: number };

const cry = act<Context, RoleEvent<Cried>>(({ context: { listener, number } }) =>
  number >= cries
    ? { context: { number: number + 1 } }
    : { context: { number: number + 1 }, commands: [send(listener, { kind: 'Cried', number: number + 1 })] },
);

export default defineRole({
  name: 'crier',
  about: 'Calls numbers, and waits for nothing.',
  protocols: [criesProtocol],
  knows: ['listener'],
  tasks: [],
  concludes: true,
  machine: roleSetup<Context, RoleEvent<Cried>>()
    // Some steps more than there are cries, so that the last ones are heard.
    .extend({ guards: { silent: ({ context }) => context.number > cries + 10 }, delays: { breath: 30 } })
    .createMachine({
      context: ({ input }) => ({ listener: (input.config['known'] as { listener: NodeId[] }).listener[0]!, number: 0 }),
      initial: 'calling',
      states: {
        calling: {
          always: { guard: 'silent', target: 'silent' },
          after: { breath: { target: 'calling', reenter: true, actions: cry } },
        },
        silent: { type: 'final' },
      },
    }),
});
