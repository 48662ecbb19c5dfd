/** The chain: validators agree on a ledger under attack, and light clients verify what it says. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { conflicter, forker, impersonator, nullifier, outdated } from './adversaries/false-votes.ts';
import { forger } from './adversaries/forger.ts';
import { equivocator, validatorTwins } from './adversaries/two-copies.ts';
import { contributor } from './contributor.ts';
import { chainView } from './explorer.ts';
import { lightClient } from './light-client.ts';
import { chainOutline } from './outline.ts';
import { sponsor } from './sponsor.ts';
import { validator } from './validator.ts';

export const chain: SystemDefinition = {
  ...chainOutline,
  roles: [validator, lightClient, sponsor, contributor],
  adversaries: [conflicter, equivocator, forger, forker, impersonator, nullifier, outdated, validatorTwins],
  view: chainView,
  gauges: [
    {
      name: 'orrery_chain_height',
      about: 'The height of the newest final block that the node has or has verified.',
      kinds: ['block-finalized', 'state-synced', 'chain-restored', 'head-verified', 'checkpoint-restored'],
      field: 'height',
    },
  ],
};
