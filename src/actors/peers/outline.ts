/** What the framework knows of the system `peers` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { sessionReport } from './session-report.ts';

export const peersOutline: SystemOutline = {
  name: 'peers',
  about: 'Peers authenticate each other by key, and chat and work in encrypted sessions.',
  report: sessionReport,
};
