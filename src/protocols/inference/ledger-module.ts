/** The settlement of receipts as a module of the ledger. */
import type { LedgerModule } from '../chain/ledger/module.ts';
import { settleReceipt } from '../chain/ledger/receipts.ts';
import { declaration, type Types } from './ledger-declaration.ts';

export const ledgerModule: LedgerModule<Types> = {
  ...declaration,
  title: 'the settlement of receipts',
  fundedRoles: () => ['layer-server', 'inference-client'],
  call: (draft, { from }, action) => settleReceipt(draft, from, action),
};
