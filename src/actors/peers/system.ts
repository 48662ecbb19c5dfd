/** Peers: strangers that prove their keys to each other, and then chat and work in private. */
import type { SystemDefinition } from '../system.ts';
import { peer } from './peer.ts';
import { proxy } from './proxy.ts';
import { sessionAdversaries } from './session-adversaries.ts';
import { sessionReport } from './session-report.ts';

export const peers: SystemDefinition = {
  name: 'peers',
  about: 'Peers authenticate each other by key, and chat and work in encrypted sessions.',
  roles: [peer, proxy],
  adversaries: sessionAdversaries,
  report: sessionReport,
};
