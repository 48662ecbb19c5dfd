/** What the framework knows of the system `mixnet` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';

export const mixnetOutline: SystemOutline = {
  name: 'mixnet',
  about: 'Clients exchange Sphinx packets through layers of mixes, with random delays and cover traffic.',
};
