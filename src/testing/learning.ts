/** Starts the learning backend inside a test process, only where some role trains. */
import { startBackends } from '../compute/backends.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

/**
 * Starts the backend if a node of the scenario has tasks. Rejects with `BackendUnavailable` where this
 * machine cannot run it.
 */
export async function startLearning({ nodes }: ResolvedScenario, { roles }: Registry): Promise<void> {
  const computes = Object.entries(nodes).some(
    ([role, indices]) => indices.length > 0 && (roles.get(role)?.tasks.length ?? 0) > 0,
  );
  if (computes) await startBackends();
}
