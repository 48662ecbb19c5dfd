/** What the framework knows of the system `gossip` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';

export const gossipOutline: SystemOutline = {
  name: 'gossip',
  about: 'Nodes tell each other what they hear, by push and pull over datagrams.',
};
