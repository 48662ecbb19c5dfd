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
  noteFailedSave,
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
import type { InferencePart, InferenceStep } from '../chart.ts';
import { questionIn, termsOf, withReceipts, workOf } from './terms.ts';

type Node = { receipts: Earnings };

export const serverReceiptActs = [signReceipt, checkReceipt, ...clientNeeds.acts];

export const startServerReceipts = (input: StartInput): Earnings => firstEarnings(termsOf(input));

export const admitsClient = (step: InferenceStep<Node>, client: NodeId): boolean =>
  withReceipts(step, (own) => admit(own, client));

export function chargeStep(
  step: InferenceStep<Node>,
  client: NodeId,
  layerStep: LayerStep,
  count: number,
  output: Payload,
): void {
  withReceipts(step, (own) => charge(own, client, workOf(layerStep, count, layerStep, output)));
}

export const serverReceipts: InferencePart<Node, ReceiptMessage> = {
  on: {
    restored: (step, { records }) => withReceipts(step, (own) => restoreEarnings(own, records)),
    ReceiptWanted: (step, { from, message, at }) => withReceipts(step, (own) => offerReceipt(own, from, message, at)),
    ReceiptCountersigned: (step, { from, message }) =>
      withReceipts(step, (own) => takeCountersigned(own, from, message)),
    saved: (step, { key, ticket }) => withReceipts(step, (own) => receiptSaved(own, key, ticket)),
    saveFailed: (step, { key, ticket }) => withReceipts(step, (own) => noteFailedSave(own, key, ticket)),
    vaultDone(step, { ticket, results: [result] }) {
      const question = questionIn(ticket) as ServerQuestion | undefined;
      if (question !== undefined) withReceipts(step, (own) => serverAnswered(own, question, result!));
    },
    vaultRefused(step, { ticket, reason }) {
      const question = questionIn(ticket) as ServerQuestion | undefined;
      if (question !== undefined) step.reject(reason, { from: question.client });
    },
    operation(step, { id, name }) {
      if (name === 'receipts.status') step.answer(id, serverStatus(step.state.receipts));
    },
  },
  dueAt: ({ receipts }) => earningsDueAt(receipts),
  wake: (step) => withReceipts(step, tickEarnings),
};
