/** Light clients and wallets as a protocol. Its messages are those of protocols/chain. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { lightClientInvariants, lightClientPhrases } from './invariants.ts';
import { lightClientSection } from './options.ts';

export const lightClientProtocol = defineProtocol({
  name: 'light-client',
  about: 'A node verifies final headers and proofs of the state, and gets each of its transactions executed once.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes',
    byzantine:
      'validators with less than a third of the power; former validators, while one honest validator answers each survey',
    liars: [
      'validator',
      'light-client',
      'sponsor',
      'contributor',
      'layer-server',
      'inference-client',
      'requester',
      'owner',
    ],
  },
  messages: [],
  records: {
    'checkpoint-restored': 'a client started, and trusts this final block of its disk or the genesis',
    'head-verified': 'a client verified a final header and trusts it; `epoch` is that of the validators after it',
    'head-refused': 'a validator showed a client a head that its trusted validators did not finalize',
    'source-left': 'a client stopped following a validator, and why',
    'pause-noticed': 'a client saw that the council has paused or resumed the chain; its transactions wait in a pause',
    'proof-verified': 'a client verified an entry of the state under a root; a small `value` is shown',
    'proof-refused': 'a validator gave a client a proof that is wrong or too old',
    'order-signed':
      'a wallet has a transaction for an order on its disk; after a restart it observes the transaction again',
    'order-confirmed': 'a proof showed a wallet that an order was executed',
    'order-refused': 'a wallet gave up an order, and why',
    'transfers-finished': 'a payer of the workload has no transfer left',
    'step-ended': 'a step of the script was executed, or refused for `reason`; steps count from 1',
    'script-finished': 'every step of the script has ended',
  },
  section: lightClientSection,
  invariants: lightClientInvariants,
  phrases: lightClientPhrases,
  measures: [
    {
      name: 'verifiedHeight',
      about: 'The newest final block that a light client has verified.',
      unit: 'blocks',
      bounds: { min: 0 },
      kind: 'head-verified',
      field: 'height',
      summary: 'largest',
    },
  ],
});
