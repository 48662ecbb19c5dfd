/** Live phones use a radio in place of libp2p. */
import { radioUseOf } from '../../actors/define.ts';
import type { LiveServices } from '../../live/service/live-services.ts';

export const services: LiveServices = {
  transport(request) {
    if (radioUseOf(request.specification.role) === undefined) return undefined;
    return import('./start-radio.ts').then(({ startRadio }) => startRadio(request));
  },
  deployed({ scenario }) {
    if (scenario.sections['mesh'] === undefined) return undefined;
    return import('../../deploy/network-plan.ts').then(({ nodePort }) => ({
      files: new Map(),
      ports: [{ protocol: 'UDP', port: nodePort }],
      words: ['Phones use UDP: let their neighbours reach the port numbers of the roster by UDP, not TCP.'],
    }));
  },
};
