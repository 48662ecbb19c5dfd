/** What the framework knows of the system `learning` without loading its roles. */
import type { SystemOutline } from '../system.ts';
import { withWeakenedAttacks } from './adversaries/weakened.ts';
import { withCompression } from './compression-report.ts';
import { roundReport } from './round-report.ts';
import { withSites } from './site-report.ts';
import { trainingWork } from './training-work.ts';

export const learningOutline: SystemOutline = {
  name: 'learning',
  about: 'Workers train, a committee of aggregators agrees on one model a round, and clients follow it.',
  progress: {
    opened: 'round-opened',
    closed: 'round-closed',
    field: 'round',
    count: 'rounds',
    quality: 'accuracy',
    isTrafficInSummary: ({ training }) => (training?.['compression'] ?? null) !== null,
  },
  leadership: { begun: 'leader-elected', ended: 'leader-stepped-down', term: 'term' },
  report: withCompression(withWeakenedAttacks(withSites(roundReport))),
  work: trainingWork,
  duties: { entrance: 'bootstrap', committee: 'aggregator', front: 'client' },
};
