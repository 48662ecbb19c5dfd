/** A small role whose chart has one of everything that coverage and mutation look at. */
import { not } from 'xstate';
import {
  act,
  observe,
  roleSetup,
  save,
  send,
  type RoleDefinition,
  type RoleEvent,
} from '../../../../src/authoring/actors/define.ts';
import { buggify } from '../../../../src/kernel/node/buggify.ts';
import { roleOf } from '../../../support/actors/planted-role.ts';

interface LampContext {
  readonly presses: number;
}
type LampEvent = RoleEvent | ({ readonly type: 'press' | 'glare' } & RoleEvent);

const count = act<LampContext, LampEvent>(({ context }) => ({
  context: { presses: context.presses + 1 },
  commands: [save(`switch/${context.presses}`, context.presses, 'mine')],
}));
const tell = act<LampContext, LampEvent>(({ event }) => ({
  commands: [send('lamp-01', { kind: 'Lit' }), ...(buggify(event.dice, 'flicker') ? [observe('flickered', {})] : [])],
}));

const machine = roleSetup<LampContext, LampEvent>()
  .extend({
    guards: {
      isWorn: ({ context }) => context.presses >= 3,
      isSwitch: ({ event }) => event.type === 'saved' && String((event as { key?: string }).key).startsWith('switch/'),
    },
    delays: { soon: () => 10 },
    actions: { count, tell },
  })
  .createMachine({
    id: 'lamp',
    type: 'parallel',
    context: { presses: 0 },
    states: {
      light: {
        initial: 'off',
        states: {
          off: {
            on: {
              press: [
                { guard: 'isWorn', target: 'broken' },
                { target: 'waiting', actions: 'count' },
              ],
            },
          },
          waiting: { on: { saved: { guard: 'isSwitch', target: 'on' } } },
          on: { entry: 'tell', after: { soon: 'off' }, on: { glare: { guard: not('isWorn'), target: 'off' } } },
          broken: { type: 'final' },
        },
      },
      wear: { initial: 'new', states: { new: { always: { guard: 'isWorn', target: 'old' } }, old: {} } },
    },
  });

export const lamp: RoleDefinition = roleOf(machine, {
  buggifyPoints: { flicker: 'the lamp flickers', dim: 'nobody passes this one' },
});
