/** What a training sends over a carrier between two of its time-outs. */
import { counted, grouped } from '../../../kernel/plain-words.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import type { CarriedCount, TimedTransfer } from '../../timed-transfers.ts';
import { updateBytesOf } from './blob-sizes.ts';
import type { TrainingOptions } from './options.ts';
import { workersPerRound } from './participation.ts';

export function carriedByTraining(
  options: TrainingOptions,
  { worker: all = 0, aggregator = 1 }: Readonly<Record<string, number>>,
  carried: CarriedCount,
): TimedTransfer[] {
  const count = carried('aggregator', 'worker');
  if (count === 0) return [];
  // Aggregators share the workers, and a round has only the selected ones.
  const workers = Math.ceil((count * workersPerRound(options, all)) / all / aggregator);
  const [modelBytes, updateBytes] = [4 * parameterCount(options.model), updateBytesOf(options)];
  const sent = `a model of ${grouped(modelBytes)} bytes for ${counted(workers, 'worker')}`;
  const round = {
    what: `${sent} and an update of ${grouped(updateBytes)} bytes`,
    bytes: workers * modelBytes + updateBytes,
    largestBytes: Math.max(modelBytes, updateBytes),
    withinUs: options.roundTimeout,
    key: 'roundTimeout',
  };
  const [shareBytes, served] = [Math.floor((options.train?.bytes ?? 0) / all), Math.ceil(count / aggregator)];
  const shares = {
    what: `the data, about ${grouped(shareBytes)} bytes each for ${counted(served, 'worker')},`,
    bytes: served * shareBytes,
    largestBytes: shareBytes,
    withinUs: options.joinTimeout,
    key: 'joinTimeout',
  };
  return shareBytes === 0 ? [round] : [round, shares];
}
