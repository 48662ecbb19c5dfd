/** The real routes of tunnels that carry other nodes in a deployment. */
import type { LiveServices } from '../../live/service/live-services.ts';
import type { TunnelOptions } from '../../protocols/tunnels/tunnel/options.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';

/** Every run loads this module, so it imports nothing of the protocol. */
const carriesOverSockets = ({ carry, sections }: ResolvedScenario): boolean =>
  carry?.some(({ over }) => over === 'tunnels') === true &&
  (sections['tunnels'] as TunnelOptions | undefined)?.routes.some(({ address }) => address?.includes('://')) === true;

export const services: LiveServices = {
  transport(request) {
    const { network, specification, isDeployed } = request;
    const isEnd = specification.role.carrier?.name === 'tunnels';
    if (!isDeployed || !isEnd || !carriesOverSockets(network.scenario)) return undefined;
    return import('./carrying/start-routes.ts').then(({ startRoutes }) => startRoutes(request));
  },
  askOverCarrier(contact) {
    if (!contact.mate.startsWith('tunnel-client-')) return undefined;
    return import('./carrying/first-contact.ts').then(({ askThroughTunnel }) => askThroughTunnel(contact));
  },
  deployed(request) {
    if (!carriesOverSockets(request.scenario)) return undefined;
    return import('./carrying/deployment.ts').then(({ deployRoutes }) => deployRoutes(request));
  },
};
