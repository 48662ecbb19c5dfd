/** What the framework knows of the system `swarm` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { learnerProgress } from '../learning/learner-progress.ts';
import { swarmReport } from './report.ts';

export const swarmOutline: SystemOutline = {
  name: 'swarm',
  about: 'Peers train one model without a server: by all-reduce in groups, by DiLoCo, or by gossip.',
  progress: learnerProgress,
  report: swarmReport,
  foundings: ['swarm-peer', 'gossip-learner'].map((role) => ({ founder: role, invited: role })),
};
