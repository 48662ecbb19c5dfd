/** The options of a training with `dataset: trainer`, whose samples stay in the trainer (docs/learning/trainers.md). */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { TaskRefused } from '../../../kernel/node/tasks.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { parseReply, programFileName } from '../../../kernel/user-code/programs.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import { meaningOfColumn } from '../../../ml/data/persons/column-names.ts';
import { holdingOf } from '../../../ml/data/persons/person-names.ts';
import { quoted } from '../../../ml/data/table/values.ts';
import { ListedDataset, splitTrainerDataset, type TrainerSplit } from '../../../ml/data/trainer-dataset.ts';
import { detach } from '../../../ml/training/attachments.ts';
import { ownOptionsOf, requireFittingWords, type ReadingOptions } from '../../data-sets/words.ts';
import { defined } from '../round-commit/carried.ts';

type RawOptions = ReadingOptions & {
  readonly trainer?: string;
  readonly privacy?: unknown;
  readonly consent?: unknown;
  readonly clientTest?: number;
};

/** Refuses what cannot be right with such data, whatever they are. Throws `SectionRefused`. */
export function refuseUnfitForTrainerData(raw: RawOptions): void {
  const asFiles = 'save the samples as files, and name those under dataset';
  if (raw.trainer === undefined) {
    const remedy = 'name the program that gives serve_torch its dataset, as in trainer: python train.py';
    throw new SectionRefused(`the data are those of a trainer, and there is none: ${remedy}`, ['dataset']);
  }
  if (raw.privacy !== undefined) {
    const why = "the code of a Dataset can make one sample from other persons' data, which no ε would cover";
    throw new SectionRefused(`${why}: leave out privacy, or ${asFiles}`, ['privacy']);
  }
  if (raw.consent !== undefined) {
    throw new SectionRefused(`Orrery cannot erase a sample of a Dataset: leave out consent, or ${asFiles}`, [
      'consent',
    ]);
  }
  if (raw.partition === 'vertical') {
    const why = 'Orrery has only the indices of a Dataset, and no columns to deal';
    throw new SectionRefused(`${why}: take another partition, or ${asFiles}`, ['partition']);
  }
  if (Array.isArray(raw.label)) {
    throw new SectionRefused('name one column of the Dataset, which may hold several numbers', ['label']);
  }
  requireFittingWords(raw);
}

/** The key `dataset` of the first request, which says how the trainer is to list its samples. */
export function describeWantedDataset(raw: RawOptions): ValueMap {
  refuseUnfitForTrainerData(raw);
  const { label, inputs, ignore, person, predict, given, partitionBy } = ownOptionsOf(raw);
  return defined({ label, inputs, ignore, person, predict, given, partitionBy });
}

/** The rows that the trainer's first reply lists. Throws `SectionRefused`. */
export function loadTrainerData(raw: RawOptions, files: PrepareInput['files']): TrainerSplit & ListedDataset {
  refuseUnfitForTrainerData(raw);
  const bytes = files.get(programFileName);
  const reply = bytes && parseReply(bytes);
  const listed = reply?.head['dataset'];
  if (reply === undefined || !Schema.is(ListedDataset)(listed)) {
    const remedy = 'write serve_torch(make_model, dataset=…), with 2 to 65,535 classes and at most 10 million samples';
    throw new SectionRefused(`the trainer has listed no data set that Orrery can deal: ${remedy}`, ['dataset']);
  }
  refuseColumnsOfPersons(raw, listed.columns);
  if (raw.clientTest && listed.isOnlyAugmented) {
    const remedy = 'give serve_torch a plain_dataset, which has the same samples without augmentation';
    throw new SectionRefused(`workers would score augmented samples: ${remedy}`, ['clientTest']);
  }

  try {
    return {
      ...listed,
      ...splitTrainerDataset(listed, detach(reply, 'the trainer').attached ?? {}, ownOptionsOf(raw)),
    };
  } catch (error) {
    if (!(error instanceof DatasetRefused || error instanceof TaskRefused)) throw error;
    throw new SectionRefused(printable(error.message), ['dataset']);
  }
}

/** Orrery sees no cell of a Dataset, so it cannot act on such columns by itself, as it does in a table. */
function refuseColumnsOfPersons({ person }: RawOptions, columns: readonly string[]): void {
  const ofConsent = columns.find((column) =>
    ['unambiguous', 'qualified'].includes(meaningOfColumn(column)?.match ?? ''),
  );
  if (ofConsent !== undefined) {
    const why = `the column ${quoted(ofConsent)} seems to tell who consents, and Orrery applies no consents to a Dataset`;
    throw new SectionRefused(printable(`${why}: filter the Dataset by it, and then remove the column`), ['dataset']);
  }

  const ofPersons = columns.find((column) => ['person id', 'person'].includes(holdingOf(column) ?? ''));
  if (ofPersons !== undefined && person === undefined) {
    const why = `the column ${quoted(ofPersons)} seems to name persons, whose samples must stay on one side of the split`;
    throw new SectionRefused(printable(`${why}: name it under person, or write person: off`), ['dataset']);
  }
}
