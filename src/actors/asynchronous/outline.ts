/** What the framework knows of the system `asynchronous` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { learnerProgress } from '../learning/learner-progress.ts';
import { asynchronousReport } from './report.ts';

export const asynchronousOutline: SystemOutline = {
  name: 'asynchronous',
  about: 'Workers train at their own pace, and a parameter server applies their updates without rounds.',
  progress: learnerProgress,
  report: asynchronousReport,
  foundings: [
    {
      founder: 'parameter-server',
      invited: 'async-worker',
      // With other data, an invited worker runs its own copy of the scenario once, which users' commands rely on.
      appliesTo: ({ asynchronous }) => asynchronous?.['dataset'] === 'sites',
    },
  ],
};
