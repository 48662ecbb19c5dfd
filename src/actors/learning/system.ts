/** Federated learning: workers train, a committee of aggregators agrees on one model in each round, clients follow the training. */
import type { SystemDefinition } from '../system.ts';
import { curious } from './adversaries/curious.ts';
import { equivocation } from './adversaries/equivocation.ts';
import { forgeries } from './adversaries/forgeries.ts';
import { labelFlip } from './adversaries/label-flip.ts';
import { silence } from './adversaries/silence.ts';
import { splitView } from './adversaries/split-view.ts';
import { staleReplay } from './adversaries/stale-replay.ts';
import { withWeakenedAttacks } from './adversaries/weakened.ts';
import { aggregator } from './aggregator.ts';
import { bootstrap } from './bootstrap.ts';
import { client } from './client.ts';
import { withCompression } from './compression-report.ts';
import { roundReport } from './round-report.ts';
import { trainingWork } from './training-work.ts';
import { worker } from './worker.ts';

export const learning: SystemDefinition = {
  name: 'learning',
  about: 'Workers train, a committee of aggregators agrees on one model a round, and clients follow it.',
  roles: [aggregator, bootstrap, client, worker],
  adversaries: [...forgeries, staleReplay, labelFlip, equivocation, silence, splitView, curious],
  progress: {
    opened: 'round-opened', closed: 'round-closed', field: 'round', count: 'rounds', quality: 'accuracy',
    isTrafficInSummary: ({ training }) => (training?.['compression'] ?? null) !== null,
  },
  leadership: { begun: 'leader-elected', ended: 'leader-stepped-down', term: 'term' },
  report: withCompression(withWeakenedAttacks(roundReport)),
  work: trainingWork,
  duties: { entrance: 'bootstrap', committee: 'aggregator', front: 'client' },
};
