/** The observations and properties of the local learner (local-learner.ts), as a protocol without messages. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { onlyWithConsent, repeatedWorkIsCharged } from '../private-training/invariants.ts';
import { epsilonMeasure, rowAccessRecords } from '../private-training/protocol.ts';
import { siteRecords } from '../training/site-delivery.ts';
import { federatedRounds, trainingWays } from '../training/site-options.ts';

const sectionKeys = trainingWays.filter((way) => way !== federatedRounds).map(({ key }) => key);

export const localLearnerProtocol = defineProtocol({
  name: 'local-learner',
  about: 'A node trains on its own rows, as far as its policy, the consents and the privacy budget allow.',
  version: 1,
  isUsed: (sections) =>
    sectionKeys.some((key) => (sections[key]?.['privacy'] ?? sections[key]?.['consent']) !== undefined),
  transport: 'stream',
  tolerates: {
    crash: 'any node; a training that it repeats is charged again',
    byzantine: 'a site keeps its budget even if all other nodes lie',
    liars: ['swarm-peer', 'async-worker', 'gossip-learner'],
  },
  messages: [],
  records: {
    ...rowAccessRecords,
    'site-evaluated': siteRecords['site-evaluated'],
    'site-compared': siteRecords['site-compared'],
    'site-released': siteRecords['site-released'],
    'site-too-small': siteRecords['site-too-small'],
    'figures-refused': siteRecords['figures-refused'],
    'site-left': 'a site found that its data or its count do not fit the scenario, and why',
    'update-released': "the `update` of a site's training entered an exchange, for the first time or again",
  },
  invariants: [repeatedWorkIsCharged, onlyWithConsent],
  phrases: [],
  measures: [epsilonMeasure],
});
