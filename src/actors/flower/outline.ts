/** What the framework knows of the system `flower` without loading its roles. */
import type { SystemOutline } from '../system.ts';

export const flowerOutline: SystemOutline = {
  name: 'flower',
  about: 'A Flower project runs unchanged on a simulated SuperLink and SuperNodes.',
  progress: { opened: 'flower-round-opened', closed: 'flower-round-closed', field: 'round', count: 'rounds' },
  projectKind: {
    file: 'pyproject.toml',
    mark: 'tool.flwr',
    section: 'flower',
    wrote: 'flower-ended',
    sources: { suffixes: ['.py', '.ipynb'], mark: 'flwr' },
  },
};
