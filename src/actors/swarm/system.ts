/** Learning without a server: peers average what they have learned, in groups or by gossip. */
import { learnerProgress } from '../learning/learner-role.ts';
import type { SystemDefinition } from '../system.ts';
import { allReduceAdversaries } from './adversaries/all-reduce.ts';
import { falseShares } from './checkpoints-adversary.ts';
import { negatedModel } from './gossip-adversary.ts';
import { gossipLearner } from './gossip-learner.ts';
import { falseState } from './peer-adversary.ts';
import { swarmPeer } from './peer.ts';
import { swarmReport } from './report.ts';

export const swarm: SystemDefinition = {
  name: 'swarm',
  about: 'Peers train one model without a server: by all-reduce in groups, by DiLoCo, or by gossip.',
  roles: [swarmPeer, gossipLearner],
  adversaries: [negatedModel, falseShares, falseState, ...allReduceAdversaries],
  progress: learnerProgress,
  report: swarmReport,
};
