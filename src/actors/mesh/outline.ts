/** What the framework knows of the system `mesh` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { meshReport } from './report.ts';

export const meshOutline: SystemOutline = {
  name: 'mesh',
  about: 'Phones flood, carry and sync messages over a short-range radio, without internet.',
  report: meshReport,
};
