/**
 * Finds the `WorkDefinition` of a live network. Its *work* is what it does on request, as one of its systems defines
 * that.
 */
import type { SystemDefinition, WorkDefinition } from '../../../authoring/actors/system.ts';
import { workingRoleOf, type SignedRoster } from '../../../authoring/protocols/roster/signed-roster.ts';
import { parseNodeId, type KeyedNode } from '../../../kernel/ids.ts';
import { networkId } from '../../../scenario/identity.ts';
import type { Registry } from '../../../scenario/registry.ts';

/** For a network without such work. */
const none: WorkDefinition = {
  name: 'work',
  asker: { role: '', section: '', stopping: {} },
  quality: { name: 'quality', about: 'How good the result is.' },
  gauges: {},
  follow: () => ({
    observed: () => {},
    sent: () => {},
    heard: () => {},
    state: { phase: 'unknown', round: null, quality: null },
  }),
};

/** The work of the first system that defines any, or else a definition that does nothing. */
export const workOf = (systems: readonly SystemDefinition[]): WorkDefinition =>
  systems.find((system) => system.work !== undefined)?.work ?? none;

/** The system whose work the registrar of a roster requests. Such a network runs one scenario after another. */
export function systemAskedBy(
  roster: SignedRoster,
  { systems, own }: Pick<Registry, 'systems' | 'own'>,
): SystemDefinition | undefined {
  if (workingRoleOf(roster) !== undefined) return systems.find(({ work }) => work !== undefined);

  const role = parseNodeId(roster.registrar)?.role ?? '';
  return own.has(role) ? undefined : systems.find(({ work }) => work?.asker.role === role);
}

/** The id of a network that runs one scenario after another. It depends only on the founders. */
export const lastingNetworkId = (founders: readonly KeyedNode[]): string => networkId({}, 0, founders);
