/** The modules of the ledger. Their hooks run in this order, that of their systems' names. */
// Written by `npm run reference` from src/actors/systems.ts and the folders of the systems. Do not edit.
import type { LedgerModule } from '../chain/ledger/module.ts';
import { ledgerModule as inference } from '../inference/ledger-module.ts';
import { ledgerModule as market } from '../market/ledger-module.ts';

export const ledgerModules: readonly LedgerModule[] = [inference, market];
