/** The services of the systems in Node. The framework works with any other list, the empty one included. */
// Written by `npm run reference` from src/actors/systems.ts and the folders of the systems. Do not edit.
import { services as learning } from '../apps/learning/services.ts';
import { services as peers } from '../apps/peers/services.ts';
import { services as tunnels } from '../apps/tunnels/services.ts';
import { services as mesh } from '../apps/mesh/services.ts';
import { services as inference } from '../apps/inference/services.ts';
import type { SystemServices } from './services.ts';

export const systemServices: readonly SystemServices[] = [
  learning,
  peers,
  tunnels,
  mesh,
  inference,
];
