/** The report's sections on compression: the bytes that it has saved, and the updates that could not be read. */
import type { ReportDefinition, ReportReader, SeenObservation } from '../../authoring/actors/system.ts';
import { tableOf } from '../../kernel/text/table.ts';

const roundToScale = (value: number, scale: 10 | 10_000): number => Math.round(value * scale) / scale;

function withCompressionTables(reader: ReportReader): ReportReader {
  const total = { method: '', updates: 0, bytes: 0, 'uncompressed bytes': 0, accuracy: null as number | null };
  const refused = new Map<string, { worker: string; updates: number; 'last round': number; 'last reason': string }>();
  const count = ({ kind, data }: SeenObservation): void => {
    if (kind === 'round-evaluated' && 'accuracy' in data) {
      total.accuracy = roundToScale(Number(data['accuracy']), 10_000);
    }
    if (kind === 'update-compressed') {
      total.method = String(data['method']);
      total.updates += 1;
      total.bytes += Number(data['bytes']);
      total['uncompressed bytes'] += Number(data['plainBytes']);
    }
    if (kind === 'update-refused' && typeof data['detail'] === 'string') {
      const worker = String(data['worker']);
      const updates = (refused.get(worker)?.updates ?? 0) + 1;
      refused.set(worker, { worker, updates, 'last round': Number(data['round']), 'last reason': data['detail'] });
    }
  };
  const rows = () =>
    total.bytes === 0 ? [] : [{ ...total, 'times fewer': roundToScale(total['uncompressed bytes'] / total.bytes, 10) }];
  return {
    observation(observation) {
      count(observation);
      reader.observation(observation);
    },
    tables: () => ({
      ...reader.tables(),
      'compressed-updates': tableOf(
        ['method', 'updates', 'bytes', 'uncompressed bytes', 'times fewer', 'accuracy'],
        rows(),
      ),
      'unreadable-updates': tableOf(['worker', 'updates', 'last round', 'last reason'], [...refused.values()]),
    }),
    spans: (endUs) => reader.spans(endUs),
  };
}

/** The same report with sections on compression. */
export function withCompressionReport(report: ReportDefinition): ReportDefinition {
  const lead =
    'The updates that workers compressed, what they would be as float32, and the accuracy of the last model.';
  return {
    ...report,
    listings: [
      { title: 'Compression', lead, data: 'compressed-updates', isInSummary: true },
      {
        title: 'Unreadable updates',
        lead: 'Compressed updates that their rounds went on without.',
        data: 'unreadable-updates',
      },
      ...(report.listings ?? []),
    ],
    read: () => withCompressionTables(report.read()),
  };
}
