/** What the framework knows of the system `market` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { marketReport } from './report.ts';

export const marketOutline: SystemOutline = {
  name: 'market',
  about: 'Sponsors pay strangers for training, auditors sample the work, and the ledger referees disputes.',
  report: marketReport,
};
