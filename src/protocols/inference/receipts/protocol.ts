/** Receipts for the work of inference, and their settlement where there is a ledger. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { allSettled, paidOnce, receiptInvariants, receiptPhrases, settledInTheEnd } from './invariants.ts';
import { receiptMessages } from './messages.ts';
import { receiptRecords } from './observations.ts';
import { receiptsSection } from './options.ts';

const tolerates = {
  crash: 'any nodes: a server loses the pay for what was not countersigned',
  byzantine: 'any servers and clients: each gets a bounded amount of work that is not signed for',
  liars: ['layer-server', 'inference-client'],
};

export const receiptsProtocol = defineProtocol({
  name: 'receipts',
  about: 'A server signs for its share of a request, and the client countersigns what it has verified.',
  version: 1,
  transport: 'stream',
  tolerates,
  messages: receiptMessages,
  records: receiptRecords,
  section: receiptsSection,
  invariants: receiptInvariants,
  phrases: receiptPhrases,
  measures: [],
});

/** This protocol has no messages of its own, because servers send transactions of the chain. */
export const settlementProtocol = defineProtocol({
  name: 'receipt-settlement',
  about: 'Servers cash their countersigned receipts on the ledger.',
  version: 1,
  transport: 'stream',
  tolerates,
  messages: [],
  records: {},
  invariants: [paidOnce],
  phrases: [allSettled, settledInTheEnd],
  measures: [],
});
