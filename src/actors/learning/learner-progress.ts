/** How the systems that train in local steps (protocols/learning/learner) count their rounds. */
import type { ProgressDefinition } from '../../authoring/actors/system.ts';

export const learnerProgress: ProgressDefinition = {
  opened: 'round-opened',
  closed: 'round-finished',
  field: 'round',
  count: 'rounds',
  quality: 'accuracy',
  isTrafficInSummary: () => true,
};
