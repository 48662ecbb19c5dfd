/**
 * The protocol by which a network with invitations runs one training after another.
 *
 * Its parties are *stewards*: each node has one, a second actor that manages the node's membership. One steward, the
 * *registrar*, signs the list of trainings, and the others are *followers* (authoring/protocols/roster/supervision.ts).
 * A node *plays* a training while its actor runs in that training.
 */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { defineTopic } from '../../../authoring/protocols/roster/messages.ts';
import { queueInvariants } from './invariants.ts';
import { queueRecordFields } from './observations.ts';

export const queueProtocol = defineProtocol({
  name: 'training-queue',
  about: 'The registrar signs the list of trainings, and each follower has its node load, play and leave them in turn.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes; while the registrar is down, a training goes on, but none begins or ends',
    byzantine: 'followers may send any list and any report; the registrar is trusted',
  },
  messages: [...defineTopic('trainings'), ...defineTopic('committee')],
  records: {
    'queue-changed': 'a `node` saved a list in which the training of this `number` and `id` has a new `state`',
    'queue-owner-awaited': 'a `node` has asked its owner to approve a training, and waits for the answer',
    'queue-owner-answered': 'in the simulator: the owner of a `node` has said whether a training `isApproved`',
    'queue-playing':
      'a `node` starts its actor for a training; `hasNeverRun` if it is certain that it never did before',
    'queue-declined': 'a `node` takes no part, or no further part, in a training, for a `reason`',
    'queue-account-read': "in the simulator, after a charge: the noised `steps` of all trainings in a site's account",
    'queue-delivered': 'a `node` has the results of an ended training',
  },
  recordFields: queueRecordFields,
  invariants: queueInvariants,
  phrases: [],
  measures: [],
});
