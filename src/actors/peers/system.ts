/** Peers: strangers that prove their keys to each other, and then chat and work in private. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { peersOutline } from './outline.ts';
import { peer } from './peer.ts';
import { proxy } from './proxy.ts';
import { sessionAdversaries } from './session-adversaries.ts';

export const peers: SystemDefinition = {
  ...peersOutline,
  roles: [peer, proxy],
  adversaries: sessionAdversaries,
};
