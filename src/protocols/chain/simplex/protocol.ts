/** Simplex: validators agree on one chain of blocks. The voting rules are in rules.ts. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { simplexInvariants, simplexPhrases } from './invariants.ts';
import { simplexMessages } from './messages.ts';
import { simplexSection } from './options.ts';

export const simplexProtocol = defineProtocol({
  name: 'simplex',
  about:
    'Byzantine fault-tolerant consensus: a leader proposes a block, and two rounds of votes notarize and finalize it.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash:
      'any validators; the chain grows while more than two thirds of the voting power are up, honest and connected',
    byzantine: 'validators with less than a third of the voting power',
    liars: ['validator'],
  },
  messages: simplexMessages,
  records: {
    'epoch-entered': 'a validator began to follow an epoch, with its members and their power',
    'view-entered': 'a validator entered a view, and which node leads it',
    'block-proposed': 'a leader proposed a block; `parent` is a view',
    'proposal-refused': 'a validator found the proposal of its view invalid, and why',
    'vote-cast': 'a validator has a vote on its disk and sends it; after a restart it observes the vote again',
    'certificate-accepted':
      'a validator made or verified the certificate of a quorum; `signers` is a bitmap of members',
    'block-finalized':
      'a final block is on the disk of a validator; `view` first proposed it, and `parent` is a digest',
    'double-vote-found': 'a validator holds two conflicting votes of the node `accused`',
    'signing-suspended': 'a validator has lost the record of its votes, and signs nothing until it is past them',
    'signing-resumed': 'such a validator signs again, in views after this one',
  },
  section: simplexSection,
  invariants: simplexInvariants,
  phrases: simplexPhrases,
  measures: [
    {
      name: 'finalHeight',
      about: 'Final blocks.',
      unit: 'blocks',
      bounds: { min: 0 },
      kind: 'block-finalized',
      field: 'height',
      summary: 'largest',
    },
  ],
});
