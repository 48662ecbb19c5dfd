/** Tunnels: sessions that survive the routes that carry them. */
import type { SystemDefinition } from '../system.ts';
import { routeAdversaries } from './adversaries.ts';
import { tunnelClient } from './client.ts';
import { gateway } from './gateway.ts';
import { tunnelReport } from './report.ts';
import { tunnelServer } from './server.ts';

export const tunnels: SystemDefinition = {
  name: 'tunnels',
  about: 'A client chooses among routes to a server, and moves its session when one fails.',
  roles: [tunnelClient, tunnelServer, gateway],
  adversaries: routeAdversaries,
  report: tunnelReport,
};
