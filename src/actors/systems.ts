/**
 * The registry: the systems that ship. The framework works with any other list, the empty one included.
 *
 * After adding a system here, or a role or a top-level verb to a system, run `npm run reference`. It derives the lists
 * through which commands load systems on demand; tools/reference/system-lists.ts says which files it looks for.
 */
import type { SystemDefinition } from '../authoring/actors/system.ts';
import { asynchronous } from './asynchronous/system.ts';
import { chain } from './chain/system.ts';
import { flower } from './flower/system.ts';
import { gossip } from './gossip/system.ts';
import { inference } from './inference/system.ts';
import { learning } from './learning/system.ts';
import { market } from './market/system.ts';
import { mesh } from './mesh/system.ts';
import { mixnet } from './mixnet/system.ts';
import { peers } from './peers/system.ts';
import { swarm } from './swarm/system.ts';
import { tunnels } from './tunnels/system.ts';

export const systems: readonly SystemDefinition[] = [
  learning,
  gossip,
  peers,
  chain,
  market,
  tunnels,
  mixnet,
  mesh,
  asynchronous,
  swarm,
  inference,
  flower,
];
