/** A run in the page's memory, with the same interface as a stored one. */
import type { withoutFiles } from '../../src/browser/simulation.ts';
import { sha256Pure } from '../../src/crypto/digest.ts';
import { ed25519Pure } from '../../src/crypto/ed25519.ts';
import { ShownRun, type ScenarioWithRoles } from '../../src/explorer/shown-run.ts';
import type { RunInMemory } from '../../src/run/run-in-memory.ts';
import { simulatedCast } from '../../src/run/simulated-cast.ts';

export function simulatedRun(
  recorded: RunInMemory,
  scenarioText: string,
  roled: ScenarioWithRoles,
  data: typeof withoutFiles,
): ShownRun {
  const contents = {
    standing: recorded.verdict,
    scenarioText,
    trace: recorded.chain('trace'),
    observations: recorded.chain('observations'),
    events: recorded.events(),
  };
  const supplies = { ...data, sha256: sha256Pure, signatures: ed25519Pure };
  return new ShownRun(contents, {
    systems: roled.registry.systems,
    scenario: async () => roled,
    cast: async () => new Map(simulatedCast(roled.scenario, roled.registry, supplies).map((one) => [one.id, one])),
  });
}
