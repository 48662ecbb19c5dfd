/** Writes down what it hears. The story is in cries.ts. */
import { act, defineRole, observe, roleSetup, type RoleEvent } from '../../src/authoring/actors/define.ts';
import { criesProtocol, type Cried } from './cries.ts';

const hear = act<object, RoleEvent<Cried>>(({ event }) =>
  event.type === 'Cried' ? { commands: [observe('cry-heard', { number: event.message.number })] } : {},
);

export default defineRole({
  name: 'listener',
  about: 'Hears numbers.',
  protocols: [criesProtocol],
  knows: [],
  tasks: [],
  machine: roleSetup<object, RoleEvent<Cried>>().createMachine({
    context: {},
    initial: 'listening',
    states: { listening: { on: { Cried: { actions: hear } } } },
  }),
});
