/** Static keys for scenarios and models, whose nodes must know each other's public keys from the start. Never for live networks. */
import { assert } from '../kernel/assert.ts';
import type { Primitives } from './primitives.ts';

export const scenarioKeyLabel = 'orrery scenario key of ';

/** The secret key of a node, derived from its name. The checker treats it as a random value, which the intruder cannot derive. */
export function scenarioKey(primitives: Primitives, node: string): Uint8Array {
  assert(primitives.isDeployed !== true, 'anyone can compute a scenarioKey, so a deployed node must not use one: use vault.random(32)');
  return primitives.hash('SHA256', new TextEncoder().encode(scenarioKeyLabel + node));
}
