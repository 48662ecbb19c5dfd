/** The work that a node's network does on request: that of the first system that defines any. */
import type { SystemDefinition, WorkDefinition } from '../../actors/system.ts';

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

export const workOf = (systems: readonly SystemDefinition[]): WorkDefinition =>
  systems.find((system) => system.work !== undefined)?.work ?? none;
