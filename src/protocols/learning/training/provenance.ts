/** The settings that a model file carries in its metadata, and how a later training finds them. */
import type { PrepareInput } from '../../../authoring/protocols/define.ts';
import { checkpointFile } from '../../../authoring/protocols/results/checkpoints.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { fillForm } from '../../../kernel/text/stored-forms.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { parseEncoding, type Encoding } from '../../../ml/data/encoding.ts';
import { ownName } from '../../../ml/data/own-options.ts';
import type { RowMarks } from '../../../ml/data/row-marks.ts';
import { modelFileMarks, modelFileOf } from '../../../ml/models/model-file.ts';
import type { Model } from '../../../ml/models/models.ts';
import { readSafetensors, SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import type { Metadata } from '../../../ml/models/safetensors.ts';
import type { PrivateOptions } from '../private-training/options.ts';
import { parseCheckpointFile, type RecordedSplit } from './checkpoint-file.ts';

export const provenanceMetadataKeys = {
  model: 'orrery.model',
  /** The name of a built-in data set, or the `Encoding` of a user's. */
  dataset: 'orrery.dataset',
  encoding: 'orrery.encoding',
  /** The seed that has split a user's data set, unless it is `defaultTrainingSeed`. */
  seed: 'orrery.seed',
  /** The `RowMarks` of a user's data set. They have no noise and cannot be erased, so `privacy` and `consent` omit them. */
  rows: 'orrery.rows',
  /** One hash of all data and of their split (start-split.ts). Omitted like `rows`, and if the model has no score. */
  split: 'orrery.split',
  /**
   * Present if the model has learned from real persons' data, in this training or an earlier one: from a site's data,
   * or from *enrolled* rows, which `orrery privacy enrol` stores at a deployed worker.
   */
  personal: 'orrery.personal',
  /** The privacy settings of the model's trainings, as `termsText` (private-training/terms.ts) writes them. */
  privacy: 'orrery.privacy',
  /** Present if those settings protect nothing, because the training was simulated. Its value is `simulatedMark`. */
  notPrivate: 'orrery.notPrivate',
} as const;

export const defaultTrainingSeed = 1;

export const whySimulatedIsNotPrivate = "a simulated run's noise follows from its seed";

/** The metadata of a model that a simulation has trained under `privacy`. */
export const simulatedMark: Metadata = {
  [provenanceMetadataKeys.notPrivate]: `This model is not private: ${whySimulatedIsNotPrivate}.`,
};

/** The keys of the file's metadata from which `orrery privacy artifact` learns what it describes. */
export const deployedMetadataKeys = {
  round: 'orrery.deployed.round',
  scenario: 'orrery.deployed.scenario',
  steps: 'orrery.deployed.steps',
  unit: 'orrery.deployed.unit',
} as const;

/** What would show that a resumed model has learned from the same split: the user's `heldOutIsNew`, or only a mark. */
export type MissingProof = 'heldOutIsNew' | 'splitMark';

/** What preparing a scenario's training section finds out about the model's origin. Actors do not get this field. */
export type SectionProvenance = {
  readonly encoding?: string;
  readonly rowMarks?: RowMarks;
  /** Names the data and their split, unless the user names the test data (start-split.ts). */
  readonly splitMark?: number;
  /** Whether Orrery has found the test set among the data, as it finds a folder's test.csv or an array x_test. */
  readonly isTestFound?: boolean;
  /** Whether `encoding` has the scaling of the first weights, so that its means are not those of the data. */
  readonly hasScalingOfStart?: boolean;
  /** The names that a trainer has for the classes of its own data set. */
  readonly classNames?: readonly string[];
  /** Why the data could not be matched to the model that the training starts from. */
  readonly misfit?: string;
  /** The columns of the data set that ask for consent. */
  readonly askingConsent?: readonly string[];
  /** The columns of the data set that identify persons. */
  readonly identifying?: readonly string[];
  /** The first day on which a consent in the data set ends or begins, so that its rows must be chosen again. */
  readonly consentsChangeOn?: string;
  /** Whether the first weights have learned from enrolled rows. */
  readonly startsPersonal?: boolean;
  /** Whether the first weights are known to have learned from the training rows of this very data set. */
  readonly startsOnSameRows?: boolean;
  /** The frozen tensors that are drawn at random, and that the model file lacks. */
  readonly lostTensors?: readonly string[];
  /** The best model of the run that is resumed. */
  readonly bestModel?: BlobRef;
  /** The split of the run that is resumed. */
  readonly earlierSplit?: RecordedSplit;
  /** What that run's model file lacks to prove the same split. It counts only if there is no `earlierSplit`. */
  readonly missingProof?: MissingProof;
  /** Whether this run may hold out rows from which its first weights have learned. */
  readonly hasOtherSplit?: boolean;
  /** Whether that is only because Orrery cannot tell, so that `heldOutIsNew` decides. */
  readonly isSplitUnknown?: boolean;
  /** Whether the file of `start` also shows no split, so that keeping the earlier one would give no score. */
  readonly startsWithoutSplit?: boolean;
  /** For a user's own roles: the pieces of the run's file that lists who has which rows. */
  readonly rowList?: readonly BlobRef[];
};

/** What the prepared sections of all ways of training have in common. */
export type TrainedSection = Pick<PrivateOptions, 'consent' | 'privacy'> & {
  readonly model: Model;
  readonly dataset?: string;
  readonly seed?: number;
  readonly modelProvenance?: SectionProvenance;
  /** A run adds this before it makes its model files, if its world is simulated. */
  readonly isSimulated?: boolean;
};

export const asTrainedSection = (section: ValueMap): ValueMap & TrainedSection => section as ValueMap & TrainedSection;

/** Whether the data are a table whose training rows may not be those of the model that the training starts from. */
export const hasOtherTable = ({ encoding, startsOnSameRows = false }: SectionProvenance = {}): boolean =>
  Boolean(parseEncoding(encoding)?.columns) && !startsOnSameRows;

/** Begins the note on data that are encoded otherwise than those of the first weights. Another order is enough for that. */
export const differentDataNote =
  'The earlier model was trained on data that differ from these, if only in their order or split.';

/** Adds its probable cause to a message about tensors that do not fit. */
export const withMisfit = (message: string, { misfit }: SectionProvenance = {}): string =>
  misfit === undefined ? message : `${message}; ${misfit}`;

/** How a model file names a model that has settings. Stored files are read by these forms, so they must not change. */
export const modelForms = { mlp: 'mlp with {} hidden units', layers: 'layers ({}) with the loss {}' } as const;

export function describeModel(model: Model): string {
  if (model.name === 'layers') return fillForm(modelForms.layers, model.layers.join(', '), model.loss);
  return model.name === 'mlp' ? fillForm(modelForms.mlp, model.hidden) : model.name;
}

export function buildMetadata(section: TrainedSection): Metadata {
  const {
    model,
    dataset,
    consent,
    privacy,
    isSimulated = false,
    seed = defaultTrainingSeed,
    modelProvenance = {},
  } = section;
  const { encoding, rowMarks, splitMark, hasOtherSplit, startsPersonal = false } = modelProvenance;
  const mayMark = (privacy ?? consent) === undefined;
  const marksRows = mayMark && rowMarks !== undefined;
  const marksSplit = mayMark && splitMark !== undefined && hasOtherSplit !== true;
  // A stored section has its keys in another order, which must not change the file.
  const rows = marksRows && {
    count: rowMarks.count,
    rows: rowMarks.rows,
    split: hasOtherSplit === true ? null : rowMarks.split,
  };
  const isNamed = dataset !== undefined && dataset !== 'sites';
  const isBuiltIn = isNamed && ownName(dataset) === undefined && model.name !== 'bowl';
  return {
    ...modelFileMarks,
    [provenanceMetadataKeys.model]: describeModel(model),
    ...(isBuiltIn && { [provenanceMetadataKeys.dataset]: dataset }),
    ...(encoding !== undefined && { [provenanceMetadataKeys.encoding]: encoding }),
    ...(isNamed &&
      encoding !== undefined &&
      seed !== defaultTrainingSeed && { [provenanceMetadataKeys.seed]: String(seed) }),
    ...(rows && { [provenanceMetadataKeys.rows]: JSON.stringify(rows) }),
    ...(marksSplit && { [provenanceMetadataKeys.split]: String(splitMark) }),
    ...((startsPersonal || consent?.rows === 'enrolled' || dataset === 'sites') && {
      [provenanceMetadataKeys.personal]: 'true',
    }),
    ...(isSimulated && privacy !== undefined && simulatedMark),
  };
}

export const trainedModelFile = (trained: TrainedSection, weights: Uint8Array, more: Metadata = {}): Uint8Array =>
  modelFileOf(trained.model, weights, { ...buildMetadata(trained), ...more });

/** The metadata of a safetensors file; undefined if the file cannot be read. */
export function readMetadata(file: Uint8Array): Metadata | undefined {
  try {
    return readSafetensors(file).metadata;
  } catch (error) {
    if (error instanceof SafetensorsRefused) return undefined;
    throw error;
  }
}

/** A peer's model file describes its table under the key `data` instead. */
export function encodingIn(metadata: Metadata): Encoding | undefined {
  if (provenanceMetadataKeys.encoding in metadata) return parseEncoding(metadata[provenanceMetadataKeys.encoding]);
  const { classes, features, means, deviations }: Record<string, unknown> = Object(parseJson(metadata['data']));
  return parseEncoding(
    JSON.stringify({
      kind: 'columns',
      shape: [1, 1, Array.isArray(means) ? means.length : 0],
      columns: features,
      label: null,
      predicts: 'classes',
      outputs: classes,
      features: { means, deviations },
      targets: null,
    }),
  );
}

/** The files of a run's folder from which a training resumes. */
export function resumePathsIn(
  folder: string,
): Readonly<Record<'checkpoint' | 'model' | 'measures' | 'artifact', string>> {
  const parts = folder.split('/').filter((part) => part !== '' && part !== '.');
  const under = (name: string): string => [...parts, name].join('/');
  return {
    checkpoint: under(checkpointFile),
    model: under('model.safetensors'),
    measures: under('measures.csv'),
    artifact: under('artifact.json'),
  };
}

export type RawStartOptions = { readonly start?: string; readonly resume?: string; readonly heldOutIsNew?: boolean };

/** The metadata of the model that a training starts from, if any. The reader of its weights reports a bad file. */
export function readStartMetadata(
  { start = '', resume }: RawStartOptions,
  files: PrepareInput['files'],
): Metadata | undefined {
  const checkpoint = resume === undefined ? undefined : files.get(resumePathsIn(resume).checkpoint);
  const read = checkpoint && parseCheckpointFile(checkpoint);
  if (typeof read === 'string') return undefined;
  const file = read?.modelFile ?? files.get(resume === undefined ? start : resumePathsIn(resume).model);
  return file && readMetadata(file);
}

/** A deployed model of an earlier Orrery does not say whether its rows were enrolled, so they may have been. */
export const isPersonal = (metadata: Metadata): boolean =>
  provenanceMetadataKeys.personal in metadata ||
  (deployedMetadataKeys.round in metadata && !(provenanceMetadataKeys.model in metadata));
