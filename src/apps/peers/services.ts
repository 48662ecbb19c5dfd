/** A peer that `orrery node` runs serves the same API as that of `orrery peer start`. */
import type { LiveServices } from '../../live/service/live-services.ts';

export const services: LiveServices = {
  async extendPlay(play) {
    const { role, isOwn } = play.loaded.specification;
    if (role.name !== 'peer' || isOwn === true || play.configuration.control === undefined) return undefined;
    const { serveDeployedPeer } = await import('./deployed-peer.ts');
    return serveDeployedPeer(play);
  },
};
