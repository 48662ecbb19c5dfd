/**
 * Static keys for scenarios and models, whose nodes must know each other's public keys from the start. Never for live
 * networks.
 */
import { assert } from '../kernel/assert.ts';
import type { NodeSignatures } from './acts.ts';
import type { Primitives } from './primitives.ts';

export const scenarioKeyLabel = 'orrery scenario key of ';

/**
 * The secret key of a node, derived from its name. The checker treats it as a random value, which the intruder cannot
 * derive.
 *
 * @example
 * ```ts
 * import { defineAct, scenarioKey } from 'orrery';
 *
 * export const publicKeyOf = defineAct('keys/public', ({ node }: { node: string }, { primitives }) =>
 *   primitives.publicKey(scenarioKey(primitives, node)),
 * );
 * ```
 */
export function scenarioKey(primitives: Primitives, node: string): Uint8Array {
  assert(
    primitives.isDeployed !== true,
    'anyone can compute a scenarioKey, so a deployed node must not use one: use vault.random(32)',
  );
  return primitives.hash('SHA256', new TextEncoder().encode(scenarioKeyLabel + node));
}

/** The signatures of a node in a world without a roster. */
export function scenarioSignatures(primitives: Primitives, self: string): NodeSignatures {
  const secretOf = (node: string): Uint8Array => scenarioKey(primitives, `${node} in the roster`);
  const keys = new Map<string, Uint8Array>();
  return {
    sign: (bytes) => primitives.sign(secretOf(self), bytes),
    verify(node, bytes, signature) {
      if (!keys.has(node)) keys.set(node, primitives.verifyingKey(secretOf(node)));
      return primitives.verify(keys.get(node)!, bytes, signature);
    },
  };
}
