/** The workload: each payer pays the other payers in turn. A lone payer pays the first validator. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { isLess, plus, shareOf } from '../../../protocols/chain/ledger/amounts.ts';
import { accountKey } from '../../../protocols/chain/ledger/entries.ts';
import { lightClientOptionsOf, type LightClientOptions } from '../../../protocols/chain/light-client/options.ts';
import { definePart, type Own } from '../client/part.ts';
import { read } from '../client/reader.ts';
import type { Account, ChainStep } from '../client/step.ts';
import { accountOf, isIdle, mayOrder, pendingOf, placeAction } from '../client/wallet.ts';

type State = LightClientOptions['transfers'] & {
  readonly self: NodeId;
  /** Names until the start, and then keys. */
  readonly payees: readonly string[];
  readonly dueAt: Micros;
  readonly isFinished: boolean;
};

/** The nonce tells a payer that has lost its disk how often it has paid. */
const nextNumber = ({ purse, entry }: Account): number => Math.max(purse.taken, entry?.nonce ?? 0);

function canAfford(step: ChainStep, { amount }: State, account: Account): boolean {
  return !isLess(
    account.entry?.balance ?? 0,
    shareOf(plus(amount, step.context.fee), pendingOf(account).length + 1, 1),
  );
}

function advance(step: ChainStep, own: Own<State>): void {
  const { self, payees, payers, count, every, inFlight, amount, dueAt, isFinished } = own.state;
  const account = accountOf(step, self);
  const number = nextNumber(account);
  if (number >= count && isIdle(account) && !isFinished) {
    own.set({ isFinished: true });
    step.observe('transfers-finished', { count, refused: account.purse.refused, payers });
  }
  if (number >= count || step.now < dueAt || !mayOrder(account, inFlight) || !canAfford(step, own.state, account)) {
    return;
  }
  // The part has no timer of its own, so it makes up for the time between two heads.
  own.set({ dueAt: Math.max(dueAt + every, step.now - (inFlight - 1) * every) });
  placeAction(step, self, { number, label: null }, { type: 'transfer', to: payees[number % payees.length]!, amount });
}

export const transfers = definePart<State>({
  name: 'transfers',
  initial({ self, config }) {
    const options = lightClientOptionsOf(config).transfers;
    const known = config['known'] as Readonly<Record<string, readonly NodeId[]>>;
    const payers = known['light-client']!.slice(0, options.payers);
    if (!payers.includes(self)) return null;
    const payees = payers.length > 1 ? payers.filter((node) => node !== self) : known['validator']!.slice(0, 1);
    return { ...options, self, payees, dueAt: 0, isFinished: false };
  },
  accounts: ({ self, payees }) => ({ own: [self], others: payees }),
  start: (_, own, payees) => own.set({ payees }),
  poll(step, { state }) {
    const account = accountOf(step, state.self);
    if (!state.isFinished && !canAfford(step, state, account)) read(step, accountKey(account.key));
  },
  advance,
});
