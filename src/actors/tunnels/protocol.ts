/** The protocol `tunnels`, put together from protocols/tunnels/tunnel for roles that are written as handlers. */
import { protocol } from '../../authoring/actors/handlers/protocol.ts';
import { tunnelInvariants, tunnelPhrases } from '../../protocols/tunnels/tunnel/invariants.ts';
import { routeMessages } from '../../protocols/tunnels/tunnel/messages.ts';
import { tunnelMeasures, tunnelObservations } from '../../protocols/tunnels/tunnel/observations.ts';
import {
  adviceOn,
  checkedOptions,
  idleTunnelKeys,
  tunnelOptions,
  whyNoTunnelOpens,
} from '../../protocols/tunnels/tunnel/options.ts';
import { placedOptions, withRouteDefaults } from '../../protocols/tunnels/tunnel/placing.ts';
import { castGateways } from '../../protocols/tunnels/tunnel/stand-ins.ts';

const bare = protocol('tunnels', {
  about: 'A session between a client and a server that moves between routes.',
  tolerates: { crash: 'any route; the crash of an end ends its sessions', byzantine: 'any route', liars: ['gateway'] },
  messages: routeMessages,
  keys: { Open: ['link'], Opened: ['link'], Refused: ['link'], Bytes: ['link'], Close: ['link'] },
  observations: tunnelObservations,
  options: tunnelOptions,
  measures: tunnelMeasures,
});

export const tunnelProtocol: typeof bare = {
  ...bare,
  invariants: tunnelInvariants,
  phrases: tunnelPhrases,
  section: {
    ...bare.section!,
    about: 'The routes of tunnels, and how clients choose between them.',
    withDefaults: withRouteDefaults,
    prepare: checkedOptions,
    place: placedOptions,
    castStandIns: castGateways,
    idleKeys: idleTunnelKeys,
    advise: adviceOn,
    deploymentRefusal: whyNoTunnelOpens,
  },
};
