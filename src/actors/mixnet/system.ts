/**
 * A mixnet: clients exchange messages through layers of mixes, which hide from an observer of all links who writes to
 * whom.
 */
import { defineRole, roleSetup } from '../../authoring/actors/define.ts';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { mixnetProtocol } from '../../protocols/mixnet/protocol.ts';
import { mixnetAdversaries } from './adversaries.ts';
import { mixClient } from './client.ts';
import { mixDirectory } from './directory.ts';
import { mix } from './mix.ts';
import { mixnetOutline } from './outline.ts';
import type { MixnetEvent } from './step.ts';

const mixObserver = defineRole({
  name: 'mix-observer',
  about: 'Takes no part in a mixnet. It is the node that the adversary link-observer wraps.',
  machine: roleSetup<object, MixnetEvent>().createMachine({
    id: 'mix-observer',
    context: {},
    initial: 'idle',
    states: { idle: {} },
  }),
  protocols: [mixnetProtocol],
  knows: [],
  tasks: [],
});

export const mixnet: SystemDefinition = {
  ...mixnetOutline,
  roles: [mix, mixClient, mixDirectory, mixObserver],
  adversaries: mixnetAdversaries,
};
