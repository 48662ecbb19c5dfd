/** The verbs that send one transaction. Each checks its arguments before it asks a node. */
import { choices, type Action } from '../../../protocols/chain/ledger/transactions.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { amountOf, idOf, motionOf, type Call } from './flags.ts';
import { furthestOf, validatorsOf } from './nodes.ts';
import type { Shown } from './outcomes.ts';
import { sendTransaction } from './sending.ts';
import { accountOf } from './wallets.ts';

const sendAction = (call: Call, action: Action): Promise<Shown> => sendTransaction(call, () => action);

export const transfer = (call: Call, to: string, amount: string): Promise<Shown> =>
  sendAction(call, { type: 'transfer', to: accountOf(to, call), amount: amountOf(amount, 'the amount') });

export const stake = (call: Call, amount: string): Promise<Shown> =>
  sendAction(call, { type: 'stake', amount: amountOf(amount, 'the amount') });

export const unstake = (call: Call, amount: string): Promise<Shown> =>
  sendAction(call, { type: 'unstake', amount: amountOf(amount, 'the amount') });

export const unjail = (call: Call): Promise<Shown> => sendAction(call, { type: 'unjail' });

export function register(call: Call, name: string): Promise<Shown> {
  const candidates = validatorsOf(call, name);
  return sendTransaction(call, async (account, { chain }) => {
    const { validator } = await furthestOf(candidates, chain);
    const { node, key, proof } = await validator.ask('chain.possession', { account });
    return { type: 'register', node, key, possession: proof };
  });
}

export const propose = (call: Call, title: string, changes: readonly string[]): Promise<Shown> =>
  sendAction(call, { type: 'propose', ...motionOf(title, changes) });

export function vote(call: Call, proposal: string, written: string): Promise<Shown> {
  const choice = choices.find((one) => one === written);
  if (choice === undefined) throw new CommandRefused(`a vote is one of: ${choices.join(', ')}`);
  return sendAction(call, { type: 'vote', proposal: idOf(proposal, 'proposal'), choice });
}
