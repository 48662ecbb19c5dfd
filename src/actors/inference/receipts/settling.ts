/**
 * Where there are validators, a server is also a light client of the chain, and cashes its receipts one at a time. The
 * ledger pays none twice, so a server that has restarted may send one again.
 */
import type { Stamp, StartInput } from '../../../kernel/contract.ts';
import type { Micros } from '../../../kernel/time.ts';
import { isLess } from '../../../protocols/chain/ledger/amounts.ts';
import {
  nextToSettle,
  settlementEnded,
  writeOffSmall,
  type Earnings,
} from '../../../protocols/inference/receipts/earnings.ts';
import { embeddedClient, type EmbeddedContext } from '../../chain/client/chart.ts';
import { definePart } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { mayOrder, placeAction } from '../../chain/client/wallet.ts';
import type { InferencePart, InferenceStep } from '../chart.ts';
import { questionIn, withReceipts } from './terms.ts';

export type Settling = { readonly chain: EmbeddedContext; readonly tickAt: Micros } | null;
type Node = { receipts: Earnings; settling: Settling };
type Happened = Stamp & { readonly type: string; readonly ticket?: string };

const client = embeddedClient([
  definePart({
    name: 'settling',
    initial: () => ({}),
    accounts: (_, self) => ({ own: [self], others: [] }),
    start: () => undefined,
  }),
]);

export function startSettling(input: StartInput): Settling {
  if (!('ledger' in input.config)) return null;
  const chain = client.first(input);
  return { chain, tickAt: chain.profile.statusEvery };
}

/** The purse still holds the transaction of an order that has just ended. */
function takeEndedOrders(step: InferenceStep<Node>, { notices, context }: ChainStep): void {
  const [account] = context.accounts;
  for (const notice of notices) {
    if (notice.type !== 'ended') continue;
    const action = account!.purse.slots.find(({ order }) => order.number === notice.order.number)?.transaction.action;
    if (action?.type === 'settle-receipt') {
      withReceipts(step, (own) => settlementEnded(own, action.receipt, notice.reason));
    }
  }
}

function orderNext(step: InferenceStep<Node>, chainStep: ChainStep): void {
  const { accounts, fee } = chainStep.context;
  const [account] = accounts;
  if (account === undefined || !mayOrder(account)) return;
  const isWorthFee = (amount: number): boolean => !isLess(amount, fee);
  withReceipts(step, (own) => writeOffSmall(own, isWorthFee));
  const held = nextToSettle(step.state.receipts, step.mono, isWorthFee);
  if (held === undefined) return;
  const { receipt, countersignature, payer } = held;
  placeAction(
    chainStep,
    account.name,
    { number: account.purse.taken, label: null },
    {
      type: 'settle-receipt',
      payer: payer!,
      receipt,
      countersignature,
    },
  );
}

function pass(step: InferenceStep<Node>, event: Happened): void {
  const { settling } = step.state;
  if (settling === null || questionIn(event.ticket ?? null) !== undefined) return;
  const chainStep = client.step(settling.chain, event);
  takeEndedOrders(step, chainStep);
  // After a failed write, the next order waits for the next tick.
  if (event.type !== 'vaultRefused') orderNext(step, chainStep);
  step.set({ settling: { ...settling, chain: chainStep.context as EmbeddedContext } });
  step.issue(...chainStep.commands);
}

export const serverSettling: InferencePart<Node> = {
  on: Object.fromEntries(client.types.filter((type) => !type.startsWith('compute')).map((type) => [type, pass])),
  dueAt: ({ settling }) => settling?.tickAt ?? Infinity,
  wake(step) {
    const { chain } = step.state.settling!;
    step.set({ settling: { chain, tickAt: step.mono + chain.profile.statusEvery } });
    pass(step, { type: 'tick', at: 0, mono: step.mono, dice: step.dice });
  },
};
