/** Serves the operation `wallet.transfer`. Another part of the role must have opened the node's account. */
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { accountKey } from '../../../protocols/chain/ledger/entries.ts';
import { ledgerOptionsOf } from '../../../protocols/chain/ledger/options.ts';
import { isAccount, signTransfer } from '../../../protocols/chain/light-client/wallet-acts.ts';
import { walletOperations } from '../../../protocols/market/exchange/party-operations.ts';
import { definePart, serving, type Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf, mayOrder, placeOrderWith, shareAccount } from '../../chain/client/wallet.ts';

type Payment = { readonly to: string; readonly amount: Unsigned };

type State = {
  readonly waiting: readonly (Payment & { readonly call: string })[];
  /** The number of the wallet's order for the first waiting payment. */
  readonly order: number | null;
};

/** Marks the wallet's orders for payments, so that the other parts of the role ignore them. */
export const paymentLabel = 'payment';
const waitingMax = 16;

function queuePayment(step: ChainStep, own: Own<State>, call: string, { to, amount }: Payment): void {
  const { keys } = step.profile;
  const { waiting } = own.state;
  const named = Object.hasOwn(keys, to) || Object.keys(keys).length === 0;
  if (!named && !isAccount(to)) return step.decline(call, 'unknownName');
  if (waiting.length >= waitingMax) return step.decline(call, 'busy');
  own.set({ waiting: [...waiting, { call, to, amount }] });
}

/**
 * Signs the first waiting payment. The user's own wallet may have used nonces of this account, so the account must
 * first be proved at the newest block.
 */
function advance(step: ChainStep, own: Own<State>): void {
  const [next] = own.state.waiting;
  if (next === undefined) return;
  const account = accountOf(step, step.profile.self);
  if (!mayOrder(account)) return;
  if (account.provedAt < step.height) return read(step, accountKey(account.key));
  const order = { number: account.purse.taken, label: paymentLabel };
  const payment = { to: next.to, amount: next.amount, keys: step.profile.keys };
  own.set({ order: order.number });
  placeOrderWith(step, account.name, order, (ordered) => signTransfer.call({ ...ordered, ...payment }));
}

/** The part of a party that queues the user's payments and sends them one at a time. */
export const payments = definePart<State>({
  name: 'payments',
  acts: [signTransfer],
  initial: ({ config }) => (ledgerOptionsOf(config).market === undefined ? null : { waiting: [], order: null }),
  start: (step) => shareAccount(step, step.profile.self),
  operations: { 'wallet.transfer': serving(walletOperations['wallet.transfer'], queuePayment) },
  advance,
  ended(step, own, _, { number, label }, reason) {
    const [first, ...waiting] = own.state.waiting;
    if (first === undefined || label !== paymentLabel || number !== own.state.order) return;
    own.set({ waiting, order: null });
    if (reason === null) step.answer(first.call, { height: step.blockHeight });
    else step.decline(first.call, reason);
  },
});
