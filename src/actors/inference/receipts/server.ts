/** A server's part in receipts. */
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { LayerStep, Payload } from '../../../protocols/inference/messages.ts';
import { checkReceipt, signReceipt } from '../../../protocols/inference/receipts/acts.ts';
import {
  admit,
  charge,
  earningsDueAt,
  firstEarnings,
  offerReceipt,
  receiptSaved,
  restoreEarnings,
  serverAnswered,
  takeCountersigned,
  tickEarnings,
  type Earnings,
  type ServerQuestion,
} from '../../../protocols/inference/receipts/earnings.ts';
import type { ReceiptMessage } from '../../../protocols/inference/receipts/messages.ts';
import { serverStatus } from '../../../protocols/inference/receipts/operations.ts';
import { clientNeeds } from '../../chain/client/chart.ts';
import { answer, reject, type RoleEvent } from '../../define.ts';
import type { Part, Turn } from '../turn.ts';
import { questionIn, termsOf, withReceipts, workOf } from './terms.ts';

type Node = { receipts: Earnings };
type Happened<Type> = Extract<RoleEvent<ReceiptMessage>, { readonly type: Type }>;

export const serverReceiptActs = [signReceipt, checkReceipt, ...clientNeeds.acts];

export const startServerReceipts = (input: StartInput): Earnings => firstEarnings(termsOf(input));

export const admitsClient = (turn: Turn<Node>, client: NodeId): boolean =>
  withReceipts(turn, (own) => admit(own, client));

export function chargeStep(turn: Turn<Node>, client: NodeId, step: LayerStep, count: number, output: Payload): void {
  withReceipts(turn, (own) => charge(own, client, workOf(step, count, step, output)));
}

export const serverReceipts: Part<Node> = {
  on: {
    restored: (turn, { records }: Happened<'restored'>) => withReceipts(turn, (own) => restoreEarnings(own, records)),
    ReceiptWanted: (turn, { from, message, at }: Happened<'ReceiptWanted'>) =>
      withReceipts(turn, (own) => offerReceipt(own, from, message, at)),
    ReceiptCountersigned: (turn, { from, message }: Happened<'ReceiptCountersigned'>) =>
      withReceipts(turn, (own) => takeCountersigned(own, from, message)),
    saved: (turn, { key, ticket }: Happened<'saved'>) => withReceipts(turn, (own) => receiptSaved(own, key, ticket)),
    vaultDone(turn, { ticket, results: [result] }: Happened<'vaultDone'>) {
      const question = questionIn(ticket) as ServerQuestion | undefined;
      if (question !== undefined) withReceipts(turn, (own) => serverAnswered(own, question, result!));
    },
    vaultRefused(turn, { ticket, reason }: Happened<'vaultRefused'>) {
      const question = questionIn(ticket) as ServerQuestion | undefined;
      if (question !== undefined) turn.commands.push(reject(reason, { from: question.client }));
    },
    operation(turn, { id, name }: Happened<'operation'>) {
      if (name === 'receipts.status') turn.commands.push(answer(id, serverStatus(turn.node.receipts)));
    },
  },
  dueAt: ({ receipts }) => earningsDueAt(receipts),
  wake: (turn) => withReceipts(turn, tickEarnings),
};
