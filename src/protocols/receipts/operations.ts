/** What the owner of a live server or client may ask about its receipts. */
import * as Schema from 'effect/Schema';
import { inIdOrder } from '../../kernel/ids.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { NodeIdSchema } from '../define.ts';
import { costFactorOfServer, unsignedPositions } from './dues.ts';
import type { Dues } from './dues.ts';
import { hasCredit, isUnsettled, unpaidPositions } from './earnings.ts';
import type { Earnings } from './earnings.ts';
import type { Receipt } from './receipt.ts';

/** Reading needs the owner's token too (`changes`), because receipts show who uses which server. */
export const serverReceiptOperations = {
  'receipts.status': { about: 'What the node has earned, or how it rates its servers.', changes: true, input: Schema.Struct({}) },
} as const;

export const clientReceiptOperations = {
  ...serverReceiptOperations,
  'receipts.pardon': {
    about: 'Forgets the reputation of a server, and its conviction. Declines with unknownServer.',
    changes: true,
    input: Schema.Struct({ server: NodeIdSchema }),
  },
} as const;

const receiptsShownMax = 32;

export type ServerStatus = {
  readonly side: 'server';
  /** Countersigned units, and tokens that clients have paid on the ledger, since the node's disk was new. */
  readonly units: number;
  readonly paid: number;
  readonly clients: readonly { readonly client: NodeId; readonly unpaidPositions: number; readonly hasCredit: boolean }[];
  /** The latest ones. */
  readonly receipts: readonly (Receipt & { readonly state: 'kept' | 'waiting' | 'bounced' | 'settled' })[];
};

export type ClientStatus = {
  readonly side: 'client';
  readonly servers: readonly {
    readonly server: NodeId; readonly score: number; readonly units: number; readonly unsignedPositions: number;
    readonly standing: 'used' | 'barred' | 'convicted';
  }[];
};

export function serverStatus(earnings: Earnings): ServerStatus {
  const { totals: { units, paid }, debts, held, bounced } = earnings;
  const clients = inIdOrder([...new Set([...Object.keys(debts), ...held.map(({ receipt }) => receipt.client)])]);
  return {
    side: 'server', units, paid,
    clients: clients.map((client) => ({ client, unpaidPositions: unpaidPositions(earnings, client), hasCredit: hasCredit(earnings, client) })),
    receipts: held.slice(-receiptsShownMax).map((one) => {
      const unsettled = bounced.includes(one.receipt.client) ? 'bounced' : 'waiting';
      return { ...one.receipt, state: one.payer === null ? 'kept' : isUnsettled(one) ? unsettled : 'settled' };
    }),
  };
}

export function clientStatus(dues: Dues): ClientStatus {
  return {
    side: 'client',
    servers: inIdOrder(Object.keys(dues.reputations)).map((server) => {
      const { score, units, isConvicted } = dues.reputations[server]!;
      const standing = isConvicted ? 'convicted' : costFactorOfServer(dues, server) === Infinity ? 'barred' : 'used';
      return { server, score, units, unsignedPositions: unsignedPositions(dues, server), standing };
    }),
  };
}
