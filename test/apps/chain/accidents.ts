/** The commands of apps/chain, for test/end-to-end/accidents. */
import { below, deployChain, withChain } from '../../end-to-end/accidents/inputs.ts';
import type { Commands } from '../../end-to-end/accidents/of-systems.ts';

export const commands: Commands = {
  readers: [
    ...below('chain', 'status, block, account, validators, parameters, model, transfer, stake, unstake, register'),
    ...below(
      'chain',
      'unjail, propose, vote, proposal, trust, verify, key show, key replace, council show, council send',
    ),
  ],
  delegates: {
    'chain start': 'node',
    'chain council cancel': 'chain council schedule',
    'chain council pause': 'chain council schedule',
    'chain council resume': 'chain council schedule',
    'chain council members': 'chain council schedule',
  },
  writers: [
    { line: 'chain init --validators 1', usedBy: deployChain },
    { line: 'chain key new carol', prepare: withChain, usedBy: 'chain key show carol', isOnce: true },
    { line: 'chain council sign chain/order.json --from alice', prepare: withChain, updates: /order\.json$/u },
  ],
};
