/**
 * What the requester and the owner of a data lease give each other. The one that lacks something repeats its request,
 * and verifies the answer against the digests of the lease.
 */
import * as Schema from 'effect/Schema';
import { BlobRefSchema, defineMessage, DigestSchema } from '../../define.ts';
import { LeaseTraining } from './terms.ts';

/** Of the first weights, and of the trained model. */
export const modelFileBytesMax = 64 * 1024 * 1024;

const lease = DigestSchema;
const inline = { exact: true, blobsMax: 0 };
const withFiles = { exact: true, largestBlob: () => modelFileBytesMax };

export type TrainingWanted = typeof trainingWanted.Type;
const trainingWanted = defineMessage('TrainingWanted', { lease }, [], inline);

export type TrainingGiven = typeof trainingGiven.Type;
const trainingGiven = defineMessage(
  'TrainingGiven',
  { lease, training: LeaseTraining, start: Schema.NullOr(BlobRefSchema), possession: Schema.optionalKey(DigestSchema) },
  [],
  withFiles,
);

export type ResultWanted = typeof resultWanted.Type;
const resultWanted = defineMessage('ResultWanted', { lease }, [], inline);

/** model.safetensors, artifact.json, and the `manifestsFile` of the persons. */
export type ResultGiven = typeof resultGiven.Type;
const resultGiven = defineMessage(
  'ResultGiven',
  { lease, model: BlobRefSchema, artifact: BlobRefSchema, manifests: BlobRefSchema },
  [],
  withFiles,
);

export const homeMessages = [trainingWanted, trainingGiven, resultWanted, resultGiven];
