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
import type { Step } from '../../chain/client/step.ts';
import { mayOrder, placeAction } from '../../chain/client/wallet.ts';
import type { IssuedCommand } from '../../define.ts';
import type { Part, Turn } from '../turn.ts';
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
function takeEndedOrders(
  turn: Turn<Node>,
  {
    notices,
    context: {
      accounts: [account],
    },
  }: Step,
): void {
  for (const notice of notices) {
    if (notice.type !== 'ended') continue;
    const action = account!.purse.slots.find(({ order }) => order.number === notice.order.number)?.transaction.action;
    if (action?.type === 'settle-receipt')
      withReceipts(turn, (own) => settlementEnded(own, action.receipt, notice.reason));
  }
}

function orderNext(turn: Turn<Node>, step: Step): void {
  const {
    accounts: [account],
    fee,
  } = step.context;
  if (account === undefined || !mayOrder(account)) return;
  const isWorthFee = (amount: number): boolean => !isLess(amount, fee);
  withReceipts(turn, (own) => writeOffSmall(own, isWorthFee));
  const held = nextToSettle(turn.node.receipts, turn.now, isWorthFee);
  if (held === undefined) return;
  const { receipt, countersignature, payer } = held;
  placeAction(
    step,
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

function pass(turn: Turn<Node>, event: Happened): void {
  const { settling } = turn.node;
  if (settling === null || questionIn(event.ticket ?? null) !== undefined) return;
  const step = client.step(settling.chain, event);
  takeEndedOrders(turn, step);
  // After a failed write, the next order waits for the next tick.
  if (event.type !== 'vaultRefused') orderNext(turn, step);
  turn.node.settling = { ...settling, chain: step.context as EmbeddedContext };
  turn.commands.push(...(step.commands as IssuedCommand[]));
}

export const serverSettling: Part<Node> = {
  on: Object.fromEntries(client.types.filter((type) => !type.startsWith('compute')).map((type) => [type, pass])),
  dueAt: ({ settling }) => settling?.tickAt ?? Infinity,
  wake(turn) {
    const { chain } = turn.node.settling!;
    turn.node.settling = { chain, tickAt: turn.now + chain.profile.statusEvery };
    pass(turn, { type: 'tick', at: 0, mono: turn.now, dice: turn.dice });
  },
};
