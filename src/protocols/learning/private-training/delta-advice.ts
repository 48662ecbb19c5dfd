/**
 * Warns of a large δ that a user has written. From δ = 1 / n on, publishing the data of one of n persons would satisfy
 * the guarantee. Where even the default is too large, the scenario is refused, and a site declines any such δ.
 */
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { quadraticSamplesPerWorker } from '../../../ml/models/quadratic.ts';
import { loadTrainAndTest } from '../training/data.ts';
import { defaultDelta, isAtSites, type ConsentOptions, type PrivacyOptions } from './options.ts';

type RawOptions = Parameters<typeof loadTrainAndTest>[0] & {
  readonly privacy?: Pick<PrivacyOptions, 'mechanism' | 'delta'>;
  readonly consent?: ConsentOptions;
};

/** The largest δ that passes without a warning where the number of persons is unknown. */
const enrolledDeltaMax = 1e-4;

export function adviseOnLargeDelta(
  delta: number,
  count: number,
  unit: 'person' | 'worker',
  sectionKey: string = 'training',
): string[] {
  if (delta < 1 / count) return [];
  const danger = `it would allow publishing a ${unit}'s whole data`;
  return [
    `${sectionKey}.privacy.delta ${delta} is too large for ${counted(count, unit)}: ${danger}. Choose it well below 1/${count}.`,
  ];
}

/** How many of the dealt rows belong to one person; undefined if a worker's whole share is one person's. */
const rowsPerPersonOf = ({ privacy, consent }: RawOptions): number | undefined =>
  consent?.rowsPerPerson ?? (privacy?.mechanism === 'dp-sgd' ? 1 : undefined);

/** What can be said without the data. */
export function deltaAdvice(raw: RawOptions, workers: number): string[] {
  if (raw.privacy === undefined) return [];
  const { delta, mechanism } = raw.privacy;
  const workerAdvice = mechanism === 'dp-fedavg' ? adviseOnLargeDelta(delta, workers, 'worker') : [];
  if (workerAdvice.length > 0) return workerAdvice;
  if (isAtSites(raw)) return [];
  if (raw.consent?.rows === 'enrolled') {
    const found = `training.privacy.delta ${delta} is too large if ${Math.ceil(1 / delta)} or more persons are enrolled`;
    return delta > enrolledDeltaMax ? [`${found}. Choose it well below 1 / persons of all workers.`] : [];
  }
  const rowsPerPerson = rowsPerPersonOf(raw);
  if (raw.model !== 'bowl' || rowsPerPerson === undefined) return [];
  return adviseOnLargeDelta(delta, workers * Math.ceil(quadraticSamplesPerWorker / rowsPerPerson), 'person');
}

/** What follows from the number of dealt rows. */
export function notesOnDelta(raw: RawOptions, input: Pick<PrepareInput, 'files' | 'gunzip'>): string[] {
  if (isAtSites(raw)) return [];
  const { privacy, consent, model } = raw;
  const rowsPerPerson = rowsPerPersonOf(raw);
  if (privacy === undefined || rowsPerPerson === undefined || consent?.rows === 'enrolled' || model === 'bowl') {
    return [];
  }
  if (privacy.delta <= defaultDelta) return [];
  try {
    const persons = Math.ceil(loadTrainAndTest(raw, input).train.labels.length / rowsPerPerson);
    return adviseOnLargeDelta(privacy.delta, persons, 'person').map((sentence) => `warning: ${sentence}`);
  } catch (error) {
    if (error instanceof SectionRefused) return []; // Preparing the section reports it.
    throw error;
  }
}
