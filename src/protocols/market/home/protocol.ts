/** A training on data that stays at home. The ledger has the lease; this protocol moves its terms and its result. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { jointInvariants, jointPhrases, jointRecords } from '../joint-leases/properties.ts';
import { homeMessages } from './messages.ts';

export const homeProtocol = defineProtocol({
  name: 'home-training',
  about: "An owner trains a requester's model on its persons' rows, and gives only the noised result.",
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes; a lease whose owner stays down is refunded',
    byzantine: 'any requesters; an owner is trusted to train as it states',
    liars: ['requester', 'owner'],
  },
  messages: homeMessages,
  records: jointRecords,
  invariants: jointInvariants,
  phrases: jointPhrases,
  measures: [],
});
