/** The protocol around consensus: catching up, the gossip of transactions, and proofs for light clients. */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { chainInvariants, chainPhrases } from './invariants.ts';
import { chainMessages } from './messages.ts';
import { chainSection } from './options.ts';
import { chainRecoveryMeasures } from './recovery.ts';

export const chainProtocol = defineProtocol({
  name: 'chain',
  about: 'Validators pass on transactions, and give blocks, snapshots, heads and proofs to nodes that verify them.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes',
    byzantine:
      'any nodes, while the trusted validator set is honest by two thirds and one honest validator can be reached',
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
  messages: chainMessages,
  records: {
    'chain-restored': 'a validator started, at this final block of its disk',
    'state-synced': 'a validator has a snapshot of another one on its disk, and skipped the blocks before it',
    'blocks-synced': 'a validator caught up by final blocks of another one',
    'blocks-pruned': 'a validator removed the blocks below a height',
    'checkpoint-expired': 'a node was shown a final block that lies an unbonding period after the one that it trusts',
    'checkpoint-trusted': 'a node took a new checkpoint',
    'chain-halted': 'a final block does not execute at a validator, which then follows the chain no further',
  },
  section: chainSection,
  invariants: chainInvariants,
  phrases: chainPhrases,
  measures: chainRecoveryMeasures,
});
