/** The membership protocol: nodes discover each other through well-known bootstraps. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { bootstrapsAgree } from './agreement.ts';
import { bootstrapReturned, knowledgeOnlyGrows, learnedByExchange, peerExpired } from './invariants.ts';
import { membershipMessages } from './messages.ts';
import { membershipSection } from './options.ts';

export const membershipProtocol = defineProtocol({
  name: 'membership',
  about: 'Which nodes are present: nodes announce themselves to bootstraps, which exchange what they know.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'all bootstraps but one; a bootstrap that comes back learns again from announcements and exchanges',
    byzantine: 'nodes that lie about themselves alone; a bootstrap that lies about addresses is believed',
    liars: ['worker', 'client'],
  },
  messages: membershipMessages,
  records: {
    'bootstrap-started': 'a bootstrap started, with no known peers',
    'peer-known': 'a bootstrap learned of a node, of its restart, of its return or of its departure',
    'view-held': 'a bootstrap, in each exchange: how many nodes it counts as present, and the digest of their ids',
    'peer-expired': 'a bootstrap removed a node that had not announced itself in time',
    'presence-registered': 'a bootstrap acknowledged the first announcement since a node started',
    'peers-found': 'a node was told the addresses of a role',
  },
  section: membershipSection,
  invariants: [knowledgeOnlyGrows],
  phrases: [learnedByExchange, peerExpired, bootstrapReturned, bootstrapsAgree],
  measures: [],
});
