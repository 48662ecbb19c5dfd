/** The keys of `training` that say how many steps a worker takes in a round, and what it remembers of earlier rounds. */
import * as Schema from 'effect/Schema';
import { between, SectionRefused } from '../../../authoring/protocols/define.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { faultOfSteps } from '../../../ml/tasks/local-training.ts';
import { localStepsMax, WorkerMomentum } from '../../../ml/tasks/task-inputs.ts';
import { isAtSites, type RawPrivateOptions } from '../private-training/options.ts';
import { isFlower } from './flower.ts';

/** The part of the section `training` that this file is about. */
export const localWorkOptionFields = {
  localSteps: Schema.optionalKey(between(1, localStepsMax)).annotateKey({
    description: 'Steps that a worker takes a round, in place of localEpochs.',
  }),
  localStepsMin: Schema.optionalKey(between(1, localStepsMax)).annotateKey({
    description: 'A worker whose localEpochs are fewer steps than this takes this many instead.',
  }),
  workerMomentum: Schema.optionalKey(WorkerMomentum).annotateKey({
    description: 'β of a momentum that each worker keeps between rounds, and sends: m ← βm + (1 − β) · update.',
  }),
} as const;

type RawOptions = Schema.Struct.Type<typeof localWorkOptionFields> &
  RawPrivateOptions & { readonly dataset: string; readonly batch: number; readonly trainer?: string };

/**
 * Removes the default of `localEpochs` beside `localSteps`, so that a run's own file has only one of them. Throws
 * `SectionRefused`.
 */
export function withoutEpochsIfStepsAreSet(section: ValueMap, { isWritten }: DefaultsInput): ValueMap {
  if (section['localSteps'] === undefined) return section;
  if (isWritten(['training', 'localEpochs'])) {
    throw new SectionRefused('localSteps takes the place of localEpochs: remove one of the two', ['localSteps']);
  }
  const { localEpochs: _, ...others } = section;
  return others;
}

/** Sets `localEpochs` to 1 where `localSteps` replaces it, because tasks always take a number of epochs. */
export const withPlaceholderEpochs = (section: ValueMap): ValueMap =>
  section['localSteps'] === undefined ? section : { ...section, localEpochs: 1 };

type WorkOptions = Pick<RawOptions, 'localSteps' | 'localStepsMin' | 'batch'> & { readonly localEpochs: number };

/**
 * The steps that a worker takes in a round, given its number of rows; undefined if it makes `localEpochs` passes
 * instead.
 */
export function chooseSteps(options: WorkOptions, rows: number): number | undefined {
  const { localSteps, localStepsMin = 0, localEpochs, batch } = options;
  if (localSteps !== undefined) return localSteps;
  // A count of 0 stands for rows that only a trainer or the vault knows.
  return rows > 0 && localEpochs * Math.ceil(rows / batch) < localStepsMin ? localStepsMin : undefined;
}

/** Throws `SectionRefused` if one of these keys cannot work beside the other keys. */
export function refuseUnfitLocalWork(raw: RawOptions): void {
  if (raw.localSteps !== undefined && isFlower(raw.trainer)) {
    const remedy = 'remove this key, and give the client its steps under trainerConfig';
    throw new SectionRefused(`a Flower client has its own loop: ${remedy}`, ['localSteps']);
  }

  // Under DP-SGD, the momentum is made of updates that have their noise and have been paid for.
  if (!raw.workerMomentum || raw.privacy?.mechanism === 'dp-sgd') return;
  const hasPersons = raw.consent !== undefined || (isAtSites(raw) && raw.privacy !== undefined);
  if (!hasPersons) return;
  const why = "a worker's momentum has no noise, and would carry a person's rows past their budget and consent";
  throw new SectionRefused(`${why}: remove this key, or set privacy.mechanism to dp-sgd`, ['workerMomentum']);
}

/** Throws `SectionRefused` if the samples of a round's steps do not fit into memory. DP-SGD holds one step at a time. */
export function refuseTooManySteps({ localSteps, batch, privacy }: RawOptions, train: Dataset): void {
  if (localSteps === undefined || privacy?.mechanism === 'dp-sgd') return;
  const fault = faultOfSteps(train, localSteps, Math.min(batch, train.labels.length));
  if (fault !== undefined) throw new SectionRefused(fault, ['localSteps']);
}
