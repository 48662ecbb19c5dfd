/**
 * Training on the chain. The ledger has the job and its rounds (protocols/chain/ledger/jobs); this protocol moves the
 * vectors.
 */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { chainTrainingInvariants, chainTrainingPhrases } from './invariants.ts';
import { chainTrainingMessages } from './messages.ts';
import { chainTrainingSection } from './options.ts';

export const chainTrainingProtocol = defineProtocol({
  name: 'chain-training',
  about:
    'A sponsor merges the updates that contributors have named on the chain, and light clients verify each model and its earners.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes; rounds close while the chain grows and the sponsor and one contributor are up',
    byzantine:
      'malformed updates and false sample counts earn nothing; a contributor can bias the mean, and a sponsor name any model',
    liars: ['validator', 'light-client', 'sponsor', 'contributor'],
  },
  messages: chainTrainingMessages,
  records: {
    'update-trained': 'a contributor trained its shard on the model `base`, which a proof had shown to be current',
    'update-declined': 'a sponsor will not accept the contribution of a node, and why',
    'model-merged': 'a sponsor merged the updates of a round; `missing` counts the contributors that it left out',
    'model-current': 'a proof showed a sponsor that one of its models is current, with the accuracy that it measured',
    'model-lost': 'the chain names a model that its sponsor no longer has, so the job cannot go on',
    'model-verified': 'a light client verified the current model of a job, its evidence, and who earned it',
  },
  section: chainTrainingSection,
  invariants: chainTrainingInvariants,
  phrases: chainTrainingPhrases,
  measures: [
    {
      name: 'chainAccuracy',
      about: 'The share of test samples that the current model of a job on the chain classifies correctly.',
      bounds: { min: 0, max: 1 },
      kind: 'model-current',
      field: 'accuracy',
      roundField: 'round',
    },
  ],
});
