/** The settlement of receipts as a module of the ledger. */
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { LedgerModule } from '../chain/ledger/module.ts';
import { declaration, type Types } from './ledger-declaration.ts';
import { settleReceipt } from './receipts/settlement.ts';

export const ledgerModule: LedgerModule<Types> = {
  ...declaration,
  title: 'the settlement of receipts',
  phrases: [sometimesObserved('a receipt was settled', 'receipt-settled')],
  fundedRoles: () => ['layer-server', 'inference-client'],
  call: (draft, { from }, action) => settleReceipt(draft, from, action),
};
