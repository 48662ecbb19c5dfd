/** Live phones use a radio in place of libp2p. */
import { radioUseOf } from '../../authoring/actors/define.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import type { LiveServices } from '../../live/service/live-services.ts';

export const services: LiveServices = {
  transport(request) {
    if (radioUseOf(request.specification.role) === undefined) return undefined;
    return import('./start-radio.ts').then(({ startRadio }) => startRadio(request));
  },
  deployed({ scenario }) {
    if (scenario.sections['mesh'] === undefined) return undefined;
    // The nodes of a machine take consecutive ports.
    const offsets = (scenario.machines ?? []).flatMap((machine) =>
      machine.flatMap((node, offset) => (parseNodeId(node)!.role === 'phone' ? [offset] : [])),
    );
    return import('../../deploy/network-plan.ts').then(({ nodePort }) => ({
      files: new Map(),
      ports: [...new Set([0, ...offsets])].map((offset) => ({ protocol: 'UDP', port: nodePort + offset })),
      words: ['Phones use UDP: let their neighbours reach the port numbers of the roster by UDP, not TCP.'],
    }));
  },
};
