/** What the report of a run shows of the mesh. */
import { median } from 'd3-array';
import type { ReportDefinition, ReportReader } from '../../authoring/actors/system.ts';
import { tableOf } from '../../kernel/text/table.ts';
import { crossingUs, emptyHistory, fatesOf, note, type Fate } from '../../protocols/mesh/reach.ts';

const groups: Readonly<Record<string, readonly Fate['reach'][]>> = {
  'within the TTL': ['path'],
  'by couriers': ['couriers'],
  reachable: ['path', 'couriers'],
  unreachable: ['none'],
  all: ['path', 'couriers', 'none'],
};

const pointsMax = 200;

const delaysOf = (fates: readonly Fate[]): number[] =>
  fates.flatMap(({ delayUs }) => delayUs ?? []).sort((a, b) => a - b);
const percent = (part: number, whole: number): number => Math.round((10_000 * part) / whole) / 100;
const seconds = (us: number): number => Math.round(us / 10_000) / 100;

function read(): ReportReader {
  const history = emptyHistory();
  let endAt = 0;
  return {
    observation(observation) {
      note(history, observation);
      endAt = observation.at;
    },
    tables() {
      const all = fatesOf(history, endAt);
      const kinds = ['private', 'public'].map((kind) => ({ kind, fates: all.filter((fate) => fate.kind === kind) }));
      const shares = kinds.flatMap(({ kind, fates }) =>
        Object.entries(groups).flatMap(([recipients, reaches]) => {
          const group = fates.filter(({ reach }) => reaches.includes(reach));
          const delays = delaysOf(group);
          const median_s = delays.length === 0 ? null : seconds(median(delays)!);
          const count = group.length;
          const delivered = delays.length;
          return count === 0
            ? []
            : [{ kind, recipients, count, delivered, percent: percent(delivered, count), median_s }];
        }),
      );
      const curves = kinds.flatMap(({ kind, fates }) =>
        delaysOf(fates)
          .map((us, index) => ({ kind, delay_s: seconds(us), percent: percent(index + 1, fates.length) }))
          .filter((_, index, { length }) => (length - 1 - index) % Math.ceil(length / pointsMax) === 0),
      );
      return {
        reach: tableOf(['kind', 'recipients', 'count', 'delivered', 'percent', 'median_s'], shares),
        'mesh-delivery': tableOf(['kind', 'delay_s', 'percent'], curves),
      };
    },
    spans: () => [],
  };
}

export const meshReport: ReportDefinition = {
  facts: { section: 'mesh', keys: ['ttl', 'copies'] },
  charts: [
    {
      name: 'mesh-delivery',
      title: 'Delivery against time',
      data: 'deliveries',
      caption: 'The share of all recipients, reachable or not, that had a message so long after it was sent.',
    },
  ],
  read,
  listings: [
    {
      title: 'Messages of the mesh',
      data: 'reach',
      isInSummary: true,
      lead:
        'Recipients by how the radio links could have reached them, and how many got their message. ' +
        `A link counts only if it stands for ${seconds(crossingUs)} s. Messages often cross faster, so some "unreachable" ones get theirs.`,
    },
  ],
};
