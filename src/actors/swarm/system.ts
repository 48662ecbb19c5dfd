/** Learning without a server: peers average what they have learned, in groups or by gossip. */
import { learnerProgress } from '../learning/learner-role.ts';
import type { SystemDefinition } from '../system.ts';

export const swarm: SystemDefinition = {
  name: 'swarm',
  about: 'Peers train one model without a server: by all-reduce in groups, by DiLoCo, or by gossip.',
  roles: [],
  adversaries: [],
  progress: learnerProgress,
};
