/** Gossip: nodes pass rumours on until all living nodes have heard them. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { gossiper } from './gossiper.ts';
import { gossipOutline } from './outline.ts';

export const gossip: SystemDefinition = {
  ...gossipOutline,
  roles: [gossiper],
};
