import type { PrepareInput } from '../../../authoring/protocols/define.ts';
import { checkpointFile } from '../../../authoring/protocols/results/checkpoints.ts';
/** The settings that a model file carries in its metadata, and how a later training finds them. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { fillForm } from '../../../kernel/text/stored-forms.ts';
import { parseEncoding, parseJson, type Encoding } from '../../../ml/data/encoding.ts';
import { ownName } from '../../../ml/data/own-options.ts';
import { modelFileMarks, modelFileOf } from '../../../ml/models/model-file.ts';
import type { Model } from '../../../ml/models/models.ts';
import { readSafetensors, SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import type { Metadata } from '../../../ml/models/safetensors.ts';
import type { PrivateOptions } from '../private-training/options.ts';
import { readCheckpoint } from './checkpoint-file.ts';

export const provenanceMarks = {
  model: 'orrery.model',
  /** The name of a built-in data set, or the `Encoding` of a user's. */
  dataset: 'orrery.dataset',
  encoding: 'orrery.encoding',
  /** Present if the model has learned from enrolled rows or at sites, in this training or an earlier one. */
  personal: 'orrery.personal',
  /** See `termsText`. */
  privacy: 'orrery.privacy',
} as const;

/** The keys of the file's metadata from which `orrery privacy artifact` learns what it describes. */
export const deployedMarks = {
  round: 'orrery.deployed.round',
  scenario: 'orrery.deployed.scenario',
  steps: 'orrery.deployed.steps',
  unit: 'orrery.deployed.unit',
} as const;

/** The key `modelProvenance` of a prepared section, which actors do not get. */
export type SectionProvenance = {
  readonly encoding?: string;
  /** Why the data could not be matched to the model that the training starts from. */
  readonly misfit?: string;
  /** Whether the first weights have learned from enrolled rows. */
  readonly startsPersonal?: boolean;
  /** The best model of the run that is resumed. */
  readonly bestModel?: BlobRef;
};

/** What the prepared sections of all ways of training have in common. */
export type Trained = Pick<PrivateOptions, 'consent'> & {
  readonly model: Model;
  readonly dataset?: string;
  readonly modelProvenance?: SectionProvenance;
};

export const trainedOf = (section: ValueMap): ValueMap & Trained => section as ValueMap & Trained;

/** Adds its probable cause to a message about tensors that do not fit. */
export const withMisfit = (message: string, { misfit }: SectionProvenance = {}): string =>
  misfit === undefined ? message : `${message}; ${misfit}`;

/** How a model file names a model that has settings. Stored files are read by these forms, so they must not change. */
export const modelForms = { mlp: 'mlp with {} hidden units', layers: 'layers ({}) with the loss {}' } as const;

export function modelWords(model: Model): string {
  if (model.name === 'layers') return fillForm(modelForms.layers, model.layers.join(', '), model.loss);
  return model.name === 'mlp' ? fillForm(modelForms.mlp, model.hidden) : model.name;
}

export function marksOf({ model, dataset, consent, modelProvenance = {} }: Trained): Metadata {
  const { encoding, startsPersonal = false } = modelProvenance;
  const isNamed = dataset !== undefined && dataset !== 'sites';
  const isBuiltIn = isNamed && ownName(dataset) === undefined && model.name !== 'bowl';
  return {
    ...modelFileMarks,
    [provenanceMarks.model]: modelWords(model),
    ...(isBuiltIn && { [provenanceMarks.dataset]: dataset }),
    ...(encoding !== undefined && { [provenanceMarks.encoding]: encoding }),
    ...((startsPersonal || consent?.rows === 'enrolled' || dataset === 'sites') && {
      [provenanceMarks.personal]: 'true',
    }),
  };
}

export const trainedModelFile = (trained: Trained, weights: Uint8Array, more: Metadata = {}): Uint8Array =>
  modelFileOf(trained.model, weights, { ...marksOf(trained), ...more });

/** Undefined for a file that cannot be read. */
export function marksIn(file: Uint8Array): Metadata | undefined {
  try {
    return readSafetensors(file).metadata;
  } catch (error) {
    if (error instanceof SafetensorsRefused) return undefined;
    throw error;
  }
}

/** A peer's model file describes its table under the key `data` instead. */
export function encodingIn(marks: Metadata): Encoding | undefined {
  if (provenanceMarks.encoding in marks) return parseEncoding(marks[provenanceMarks.encoding]);
  const { classes, features, means, deviations }: Record<string, unknown> = Object(parseJson(marks['data']));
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
export function namesIn(folder: string): Readonly<Record<'checkpoint' | 'model' | 'measures', string>> {
  const parts = folder.split('/').filter((part) => part !== '' && part !== '.');
  const under = (name: string): string => [...parts, name].join('/');
  return { checkpoint: under(checkpointFile), model: under('model.safetensors'), measures: under('measures.csv') };
}

export type StartWords = { readonly start?: string; readonly resume?: string };

/** The metadata of the model that a training starts from, if any. The reader of its weights reports a bad file. */
export function earlierMarks({ start = '', resume }: StartWords, files: PrepareInput['files']): Metadata | undefined {
  const checkpoint = resume === undefined ? undefined : files.get(namesIn(resume).checkpoint);
  const read = checkpoint && readCheckpoint(checkpoint);
  if (typeof read === 'string') return undefined;
  const file = read?.modelFile ?? files.get(resume === undefined ? start : namesIn(resume).model);
  return file && marksIn(file);
}

/** A deployed model of an earlier Orrery does not say whether its rows were enrolled, so they may have been. */
export const isPersonal = (marks: Metadata): boolean =>
  provenanceMarks.personal in marks || (deployedMarks.round in marks && !(provenanceMarks.model in marks));
