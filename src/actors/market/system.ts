/** The market: strangers train for money on the chain, and cheating does not pay. */
import type { SystemDefinition } from '../system.ts';
import { auditor } from './auditor.ts';
import { marketplace } from './marketplace.ts';
import { provider } from './provider.ts';
import { marketReport } from './report.ts';
import { requester } from './requester.ts';

export const market: SystemDefinition = {
  name: 'market',
  about: 'Sponsors pay strangers for training, auditors sample the work, and the ledger referees disputes.',
  roles: [requester, provider, auditor, marketplace],
  report: marketReport,
};
