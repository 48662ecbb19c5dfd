/** Tunnels: sessions that survive the routes that carry them. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { routeAdversaries } from './adversaries.ts';
import { tunnelClient } from './client.ts';
import { gateway } from './gateway.ts';
import { tunnelsOutline } from './outline.ts';
import { tunnelServer } from './server.ts';

export const tunnels: SystemDefinition = {
  ...tunnelsOutline,
  roles: [tunnelClient, tunnelServer, gateway],
  adversaries: routeAdversaries,
};
