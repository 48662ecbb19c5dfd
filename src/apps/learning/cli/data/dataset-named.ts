/** Finds the data set that a command names; the error for an unknown name suggests the closest known one. */
import { datasets, findDataset, type DatasetDefinition } from '../../../../ml/data/datasets.ts';
import type { OwnOptions } from '../../../../ml/data/own-options.ts';
import { nearestWord } from '../../../../scenario/nearest-word.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';

/** Finds a data set by its name. Throws `CommandRefused` for an unknown name, and suggests a similar one. */
export function datasetNamed(name: string, options?: OwnOptions): DatasetDefinition {
  const dataset = findDataset(name, options);
  if (dataset !== undefined) return dataset;
  const nearest = nearestWord(
    name,
    datasets.map((one) => one.name),
  );
  // What is written as a path was meant as a file.
  if (/[./\\]/u.test(name)) throw new CommandRefused(`there is no file ${name}, and no data set of that name`);
  throw new CommandRefused(
    `there is no data set "${name}"${nearest === undefined ? '' : ` (did you mean ${nearest}?)`}`,
  );
}
