/** Learning without a server: peers average what they have learned, in groups or by gossip. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { privacyGauges } from '../learning/privacy-gauges.ts';
import { allReduceAdversaries } from './adversaries/all-reduce.ts';
import { falseShares } from './checkpoints-adversary.ts';
import { negatedModel } from './gossip-adversary.ts';
import { gossipLearner } from './gossip-learner.ts';
import { swarmOutline } from './outline.ts';
import { falseState } from './peer-adversary.ts';
import { swarmPeer } from './peer.ts';

export const swarm: SystemDefinition = {
  ...swarmOutline,
  roles: [swarmPeer, gossipLearner],
  gauges: privacyGauges,
  adversaries: [negatedModel, falseShares, falseState, ...allReduceAdversaries],
};
