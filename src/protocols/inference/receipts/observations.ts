/** What servers and clients observe about receipts. `units` and `amount` of a receipt are cumulative. */
import type { NodeId } from '../../../kernel/ids.ts';

export type ReceiptObservations = {
  'work-accepted': { request: string; servers: readonly NodeId[]; units: readonly number[] };
  'work-forfeited': { server: NodeId; units: number };
  'work-written-off': { server: NodeId; request: string; units: number; reason: string };
  'receipt-signed': { client: NodeId; serial: number; units: number };
  'receipt-refused': { server: NodeId; reason: string };
  'receipt-countersigned': {
    server: NodeId;
    request: string;
    session: string;
    from: number;
    to: number;
    serial: number;
    units: number;
    amount: number;
  };
  'receipt-bounced': { client: NodeId; serial: number; amount: number; reason: string };
  'request-receipted': { request: string };
  'server-rated': { server: NodeId; score: number };
  'credit-refused': { client: NodeId; unpaid: number };
};

export const receiptRecords: Readonly<Record<keyof ReceiptObservations, string>> = {
  'work-accepted':
    'a client relies on further `units` of work by each of some `servers`; a unit is one layer at one position',
  'work-forfeited': 'a client will not pay a convicted `server` for `units` that it had not accepted yet',
  'work-written-off': 'a client got no receipt for `units` that it had accepted, for a `reason`',
  'receipt-signed':
    'a server signed a receipt for a `client`; its `units` include those of earlier receipts of its `serial` number',
  'receipt-refused': 'a client refused the receipt of a `server`, for a `reason`',
  'receipt-countersigned':
    'a client countersigned the receipt of a `server` for the layers `from` to before `to` of a `request`',
  'receipt-bounced': 'a server got no pay for a receipt: the `reason` is a refusal of the ledger, or `belowFee`',
  'request-receipted': 'a client has ended a `request`, and waits for none of its receipts',
  'server-rated': 'the `score` of a `server` in the eyes of a client, from −1,000 to 1,000',
  'credit-refused': 'a server refused a step, because the `client` has too many `unpaid` positions',
};
