/** What the framework knows of the system `flower` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { readSiteUpdates } from './report.ts';

export const flowerOutline: SystemOutline = {
  name: 'flower',
  about: 'A Flower project runs unchanged on a simulated SuperLink and SuperNodes.',
  progress: { opened: 'flower-round-opened', closed: 'flower-round-closed', field: 'round', count: 'rounds' },
  report: { charts: [], read: readSiteUpdates },
  projectKind: {
    file: 'pyproject.toml',
    mark: 'tool.flwr',
    section: 'flower',
    wrote: 'flower-ended',
    sources: { suffixes: ['.py', '.ipynb'], mark: 'flwr' },
  },
};
