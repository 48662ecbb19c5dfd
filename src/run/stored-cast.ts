/**
 * Rebuilds the *cast* of a stored run: its nodes, each with its role and configuration. Replaying their inputs needs
 * it.
 */
import type { NodeSpecification } from '../host/node.ts';
import type { NodeId } from '../kernel/ids.ts';
import { ed25519Node } from '../platform/ed25519.ts';
import { gunzipData } from '../platform/gunzip.ts';
import { sha256Node } from '../platform/sha256.ts';
import type { OpenRun } from './folder/open.ts';
import { simulatedCast } from './simulated-cast.ts';
import type { StoredScenario } from './stored-scenario.ts';

/** The nodes of a simulated run, built with Node's implementations of keys and digests. */
export function castOfSimulated({ scenario, registry, files }: StoredScenario): readonly NodeSpecification[] {
  return simulatedCast(scenario, registry, { files, gunzip: gunzipData, sha256: sha256Node, signatures: ed25519Node });
}

/** The nodes of any run. Throws `FolderRefused` where a live run lacks its roster. */
export async function storedCast(
  stored: Pick<OpenRun, 'path'>,
  scenario: StoredScenario,
): Promise<ReadonlyMap<NodeId, NodeSpecification>> {
  if (scenario.scenario.world === 'sim') return new Map(castOfSimulated(scenario).map((one) => [one.id, one]));
  const { castAgain } = await import('./live/replay-live.ts');
  return castAgain(stored, scenario);
}
