/** Whether the files of a round are those that a lease names, and whether they follow its terms. */
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { readSafetensors, SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { Artifact, contradictionIn } from '../../learning/private-training/artifact.ts';
import { isPersonal, readMetadata } from '../../learning/training/provenance.ts';
import { hasOwnHash } from '../../personal-data/documents.ts';
import { defineTask } from '../exchange/tasks.ts';
import { possessionOf, trainingDigest, type LeaseTraining } from '../home/terms.ts';
import { roundOfArtifact, type DataLease } from './entries.ts';
import { jsonIn } from './stated-artifact.ts';

export const deliveryFaults = {
  invalidArtifact: 'the artifact is damaged, or contradicts itself',
  artifactOfOtherLease: 'the artifact is of another lease',
  unrecordedArtifact: 'the ledger has the hash of another artifact',
  otherModel: 'the model is not the one that the artifact names',
  invalidModel: 'the model is no safetensors file',
  otherTerms: 'the terms are not those of the lease',
  termsNotFollowed: 'the artifact states other privacy settings or first weights than the terms',
  otherManifests: 'the list of consents is not that of the lease',
} as const;

export type DeliveryFault = keyof typeof deliveryFaults;

/** `model` and `manifests` are the SHA-256 of those files. */
type Delivered = { readonly artifact: Artifact; readonly model: Digest; readonly manifests: Digest };

/** A requester names the SHA-256 of a file with first weights, and so does the artifact. */
function followsTerms(artifact: Artifact, training: LeaseTraining): boolean {
  return (
    artifact.mechanism === 'dp-sgd' &&
    artifact.budget === training.epsilon &&
    artifact.delta === training.delta &&
    artifact.clip === training.clip &&
    artifact.samplingRate === training.samplingRate &&
    (training.start === null || artifact.seedDigest === training.start)
  );
}

export function faultOfDelivery(lease: DataLease, training: LeaseTraining, delivered: Delivered): DeliveryFault | null {
  const { artifact, model, manifests } = delivered;
  if (!hasOwnHash(artifact) || contradictionIn(artifact) !== undefined) return 'invalidArtifact';
  if (artifact.job !== lease.id) return 'artifactOfOtherLease';
  if (roundOfArtifact(lease, artifact.hash) === undefined) return 'unrecordedArtifact';
  if (model !== artifact.model.sha256) return 'otherModel';
  if (trainingDigest(training) !== lease.terms) return 'otherTerms';
  if (!followsTerms(artifact, training)) return 'termsNotFollowed';
  return manifests === lease.manifests ? null : 'otherManifests';
}

export type RoundFiles = { readonly model: BlobRef; readonly artifact: BlobRef; readonly manifests: BlobRef };
type Check = RoundFiles & { readonly lease: DataLease; readonly training: LeaseTraining };

/** `hash` is that of a sound artifact. */
export type Checked = { readonly fault: DeliveryFault } | { readonly hash: Digest };

const artifactBytesMax = 64 * 1024;
const acceptsArtifact = makeValidator(Artifact, 'refused');
const isArtifact = (value: unknown): value is Artifact => acceptsArtifact(value);

function isSafetensors(bytes: Uint8Array): boolean {
  try {
    readSafetensors(bytes);
    return true;
  } catch (error) {
    if (error instanceof SafetensorsRefused) return false;
    throw error;
  }
}

export const checkDeliveryTask = defineTask<Check, Checked>(
  'check-delivery',
  ({ model }) => model.bytes,
  ({ lease, training, ...files }, { read }) => {
    const artifact = files.artifact.bytes > artifactBytesMax ? undefined : jsonIn(read(files.artifact));
    if (!isArtifact(artifact)) return { fault: 'invalidArtifact' };
    const fault = faultOfDelivery(lease, training, {
      artifact,
      model: files.model.blob,
      manifests: files.manifests.blob,
    });
    if (fault !== null) return { fault };
    return isSafetensors(read(files.model)) ? { hash: artifact.hash } : { fault: 'invalidModel' };
  },
);

/** Whether first weights have learned from personal rows. The artifacts of a lease then say that it is not private. */
export const isPersonalStart = (file: Uint8Array): boolean => isPersonal(readMetadata(file) ?? {});

export type KeptWeights = { readonly start: BlobRef; readonly possession: Digest };

/** Null if the bytes are no safetensors file. */
export const keepWeightsTask = defineTask<
  { readonly bytes: Uint8Array; readonly requester: string },
  KeptWeights | null
>(
  'keep-weights',
  ({ bytes }) => bytes.length,
  ({ bytes, requester }, { write }) =>
    isSafetensors(bytes) ? { start: write(bytes), possession: possessionOf(requester, bytes) } : null,
);

const pieceBytes = 4 * 1024 * 1024;

export const readPieceTask = defineTask<{ readonly file: BlobRef; readonly offset: number }, Uint8Array>(
  'read-piece',
  ({ file }) => Math.min(file.bytes, pieceBytes),
  ({ file, offset }, { read }) => read(file).slice(offset, offset + pieceBytes),
);

export const leasingTasks = [checkDeliveryTask, keepWeightsTask, readPieceTask];
