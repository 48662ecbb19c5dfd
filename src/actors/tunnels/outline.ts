/** What the framework knows of the system `tunnels` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { tunnelReport } from './report.ts';

export const tunnelsOutline: SystemOutline = {
  name: 'tunnels',
  about: 'A client chooses among routes to a server, and moves its session when one fails.',
  report: tunnelReport,
};
