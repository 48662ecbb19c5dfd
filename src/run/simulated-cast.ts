/** The nodes of a simulated run, each with its role and configuration. Their keys follow from the seed. */
import type { SignatureScheme } from '../crypto/identity.ts';
import { SimulatedIdentities } from '../crypto/simulated-identities.ts';
import type { NodeSpecification } from '../host/node.ts';
import type { NodeId } from '../kernel/ids.ts';
import { BlobStore } from '../kernel/storage/blobs.ts';
import { prepare, type Supplies } from '../scenario/prepare.ts';
import type { Registry } from '../scenario/registry.ts';
import { startSeedOf, type ResolvedScenario } from '../scenario/resolved.ts';

export interface CastSupplies extends Pick<Supplies, 'files' | 'gunzip' | 'sha256'> {
  readonly signatures: SignatureScheme;
}

/** The specifications of a scenario's nodes, with the keys that the simulator gives them. */
export function simulatedCast(
  scenario: ResolvedScenario,
  registry: Registry,
  supplies: CastSupplies,
): readonly NodeSpecification[] {
  const { sha256, signatures: scheme } = supplies;
  const identities = new SimulatedIdentities({ seed: startSeedOf(scenario), sha256, scheme });
  const publicKeyOf = (node: NodeId): Uint8Array => identities.publicKeyOf(node);
  return prepare(scenario, registry, { ...supplies, publicKeyOf }, new BlobStore(sha256)).specifications;
}
