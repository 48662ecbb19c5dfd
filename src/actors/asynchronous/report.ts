/** What the report of an asynchronous training shows: each worker's updates, and what was discarded. */
import type { ReportDefinition, ReportReader } from '../../authoring/actors/system.ts';
import { observing } from '../../kernel/properties.ts';
import { tableOf } from '../../kernel/text/table.ts';
import type { AsynchronousData } from '../../protocols/asynchronous/observations.ts';

const { isKind } = observing<AsynchronousData>();

function read(): ReportReader {
  const workers = new Map<string, { applied: number; lag: number }>();
  const troubles = new Map<string, { what: string; times: number; first: string }>();
  return {
    observation(observation) {
      const { kind, data } = observation;
      if (kind === 'result-discarded' || kind === 'parameter-server-waiting') {
        const what = String(data.reason ?? 'waiting');
        const { times, first } = troubles.get(what) ?? { times: 0, first: String(data.words) };
        troubles.set(what, { what, times: times + 1, first });
      }
      if (!isKind(observation, 'buffer-applied')) return;
      const { round, updates } = observation.data;
      for (const { worker, version } of updates) {
        const { applied, lag } = workers.get(worker) ?? { applied: 0, lag: 0 };
        workers.set(worker, { applied: applied + 1, lag: lag + round - 1 - version });
      }
    },
    tables: () => ({
      'async-workers': tableOf(
        ['worker', 'updates', 'staleness'],
        [...workers.keys()].sort().map((worker) => {
          const { applied, lag } = workers.get(worker)!;
          return { worker, updates: applied, staleness: Math.round((100 * lag) / applied) / 100 };
        }),
      ),
      'async-troubles': tableOf(['what', 'times', 'first'], troubles.values()),
    }),
    spans: () => [],
  };
}

export const asynchronousReport: ReportDefinition = {
  facts: {
    section: 'asynchronous',
    keys: ['dataset', 'model', 'rounds', 'buffer', 'stalenessMax', 'aggregate', 'compression'],
  },
  charts: [],
  read,
  listings: [
    {
      title: 'Updates by worker',
      data: 'async-workers',
      lead: 'How many updates of each worker are in the model, and their mean lag.',
    },
    {
      title: 'Discarded updates and long waits',
      data: 'async-troubles',
      isInSummary: true,
      lead: 'By reason, with the first of each.',
    },
  ],
};
