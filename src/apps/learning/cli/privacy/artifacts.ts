/** `orrery privacy artifact` and `verify`. */
import { toHex } from '../../../../kernel/encoding/bytes.ts';
import { counted, printable } from '../../../../kernel/text/plain-words.ts';
import { parametersOfFile } from '../../../../ml/models/model-file.ts';
import { readSafetensors, SafetensorsRefused } from '../../../../ml/models/safetensors-reader.ts';
import { addVersion, removeVersion } from '../../../../platform/model-version.ts';
import { sha256Node } from '../../../../platform/sha256.ts';
import { version } from '../../../../platform/version.ts';
import { isOfOwnRoles } from '../../../../protocols/learning/own-roles/artifact.ts';
import { findSteps, recomputeEpsilon } from '../../../../protocols/learning/private-training/artifact-steps.ts';
import {
  Artifact,
  artifactLines,
  artifactSchemaId,
  artifactUnder,
  RowArtifact,
  rowArtifactSchemaId,
  assumptionLines,
  contradictionIn,
  findVersion,
  hasPrivacy,
  privateTermsOf,
} from '../../../../protocols/learning/private-training/artifact.ts';
import {
  deployedMetadataKeys,
  readMetadata,
  provenanceMetadataKeys,
  asTrainedSection,
} from '../../../../protocols/learning/training/provenance.ts';
import { boundWords } from '../../../../protocols/personal-data/budget.ts';
import { consentFaults, faultOfConsent } from '../../../../protocols/personal-data/consent.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import {
  checked,
  checkedConsent,
  now,
  readBytes,
  readDocuments,
  schemaIdOf,
  writeLines,
  type Found,
} from './document-files.ts';
import { nameOf } from './flag-values.ts';
import { compareWithRecord, recordedClaim, refuseUnnoised } from './recorded-claim.ts';
import { requireAggregators, loadTraining, withoutPrivacy } from './training-scenario.ts';

export interface ArtifactFlags {
  readonly model: string;
  readonly job?: string;
  readonly out?: string;
  readonly set: readonly string[];
}

export interface VerifyFlags {
  readonly model?: string;
  readonly signer?: string;
  readonly allowNotPrivate?: boolean;
}

const modelMebibytesMax = 512;
const unnamedWriter = 'It names no version, like every artifact of Orrery 0.1.0, of a data lease, or without an ε.';
const whyOnlyRows =
  "The unit is a row, because the artifact's writer has not learned that every site names `person`. A site tells that " +
  'with its scores. At a site that names `person`, the ε holds for a whole person.';

export async function artifact(name: string, flags: ArtifactFlags, surroundings: Surroundings): Promise<number> {
  const model = readBytes(flags.model, modelMebibytesMax);
  refuseUnnoised(flags.model, model);
  const { file, scenario, way, options } = await loadTraining(name, flags.set, 'deployed', surroundings);
  requireAggregators(file, way);
  const { model: shape } = asTrainedSection(options);
  try {
    parametersOfFile(shape, model);
  } catch (error) {
    if (!(error instanceof SafetensorsRefused)) throw error;
    throw new CommandRefused(`${flags.model} does not hold the model of ${file}: ${error.message}`);
  }
  const { metadata } = readSafetensors(model);
  if (metadata[deployedMetadataKeys.scenario] !== scenario.name) {
    const remedy = 'take the model from an aggregator with `orrery privacy model`. A run writes its own artifact';
    throw new CommandRefused(`${flags.model} is not from a deployed training of ${file}: ${remedy}`);
  }
  const round = Number(metadata[deployedMetadataKeys.round]);
  const planned = hasPrivacy(options) ? privateTermsOf(options) : undefined;
  const claim = recordedClaim(flags.model, metadata, round, planned);
  if (claim === undefined) throw withoutPrivacy(file, way);
  const { terms, doubts, notes } = claim;
  const roundsMax = provenanceMetadataKeys.privacy in metadata ? Infinity : Number(options['rounds']);
  if (!Number.isInteger(round) || round <= terms.origin.earlierRounds || round > roundsMax) {
    throw new CommandRefused(
      `${flags.model} is of round ${round}, which ${file} does not have: give the --set flags that the nodes had`,
    );
  }
  const job = flags.job === undefined ? scenario.name : nameOf('--job', flags.job);
  const finished = { job, modelDigest: toHex(sha256Node(model)), round, isSimulated: false, atUs: Date.now() * 1_000 };
  const isByPerson = metadata[deployedMetadataKeys.unit] === 'person';
  const stepsCharged = Math.max(0, Number(metadata[deployedMetadataKeys.steps]) || 0);
  const spent = { stepsCharged, ...(isByPerson && { isByPerson }) };
  const document = artifactUnder(terms, shape.name, { ...finished, spent, orrery: version() }, doubts);
  const { terminal } = surroundings;
  writeLines([JSON.stringify(document, null, 2)], flags.out, terminal);
  for (const line of [...notes, ...artifactLines(document)]) terminal.words(line);
  return exitCodes.pass;
}

/** Whether a file is the artifact's model but for the version that wrote it, as after an upgrade. */
function isOtherExport(model: Uint8Array, document: Artifact): boolean {
  const earlierForms = [removeVersion(model), addVersion(model, findVersion(document))];
  return earlierForms.some((bytes) => toHex(sha256Node(bytes)) === document.model.sha256);
}

/** Says what the accountant makes of the artifact's own figures. Throws `CommandRefused` if they give a larger ε. */
function recomputedLines(where: string, document: Artifact): string[] {
  if (document.epsilon === null) return [];

  const recomputed = recomputeEpsilon(document);
  if (recomputed.kind === 'contradicted') {
    throw new CommandRefused(`${where} is not a valid artifact: ${recomputed.reason}`);
  }
  if (recomputed.kind === 'unstated') return ['It states no number of steps, so its ε cannot be recomputed.'];

  const cost = `Recomputed from its ${counted(recomputed.steps, 'step')}: ${boundWords(recomputed.epsilon)}.`;
  if (recomputed.epsilon <= document.budget) return [cost];
  return [
    `${cost} The stated ${boundWords(document.budget)} is its budget, and holds only if each worker stopped there.`,
  ];
}

export function verifyArtifact(found: Found, { model, signer }: VerifyFlags): string[] {
  if (signer !== undefined) throw new CommandRefused('--signer goes with a file of consents: leave it out');
  const { where, value } = found;
  const isOfRows = schemaIdOf(found) === rowArtifactSchemaId;
  const id = isOfRows ? rowArtifactSchemaId : artifactSchemaId;
  if (schemaIdOf(found) === id && ((value as Partial<Artifact>).seedDigest ?? '') === '') {
    const why = 'so its first weights cannot be checked, and they could hide personal data';
    throw new CommandRefused(
      `${where} has no digest of its seed ("seedDigest"), ${why}: do not release the model with this artifact`,
    );
  }
  const document = checked<Artifact>(found, id, isOfRows ? RowArtifact : Artifact, 'an artifact');
  const contradiction = contradictionIn(document);
  if (contradiction !== undefined) throw new CommandRefused(`${where} is not a valid artifact: ${contradiction}`);
  const bytes = model === undefined ? undefined : readBytes(model, modelMebibytesMax);
  const digest = bytes && toHex(sha256Node(bytes));
  if (bytes !== undefined && digest !== document.model.sha256 && !isOtherExport(bytes, document)) {
    throw new CommandRefused(
      `${model} is not the model of ${where}: its SHA-256 is ${digest}, and not ${document.model.sha256}`,
    );
  }
  const { job, mechanism, rounds, guarantees } = document;
  const modelWords = model === undefined ? 'its model was not checked' : 'the model is its own';
  const orrery = findVersion(document);
  const recordComparison =
    document.private && bytes !== undefined ? compareWithRecord(document, model!, readMetadata(bytes) ?? {}) : [];
  const allowedSteps = isOfOwnRoles(document) ? findSteps(document) : undefined;
  const extent =
    allowedSteps === undefined ? counted(rounds, 'round') : `a budget of ${counted(allowedSteps, 'noisy step')}`;
  return [
    `The artifact of ${printable(job)} (${mechanism}, ${extent}) is intact; ${modelWords}.`,
    ...artifactLines(document),
    ...(isOfOwnRoles(document) && guarantees[0]?.unit === 'row' ? [whyOnlyRows] : []),
    ...recomputedLines(where, document),
    orrery === undefined
      ? unnamedWriter
      : `Orrery ${orrery} wrote it. If an earlier version began the training, its warnings apply.`,
    ...(document.private ? ['This assumes:', ...assumptionLines(guarantees)] : []),
    ...recordComparison,
  ];
}

function verifyConsent(found: Found, { model, signer }: VerifyFlags): string[] {
  const { value: consent } = checkedConsent(found);
  if (model !== undefined) {
    throw new CommandRefused(`${found.where} is a consent, and --model goes with an artifact: leave it out`);
  }
  const {
    subject,
    purpose,
    dataProduct,
    retention: { from, until },
  } = consent;
  const fault = faultOfConsent(consent, subject, { purpose, dataProduct, at: now() });
  const { signed, revocation } = consent;
  if (signer !== undefined && signed?.key !== signer.toLowerCase()) {
    throw new CommandRefused(`${found.where} is ${signed ? `signed by another key, ${signed.key}` : 'not signed'}`);
  }
  const signatures = signed ? [`The key ${signed.key} signed it at ${signed.at}, for the site ${signed.site}.`] : [];
  if (signed && revocation) {
    signatures.push(
      `Its withdrawal of ${revocation.at} is ${revocation.signature ? 'signed by that key' : 'not signed'}.`,
    );
  }
  const state = fault === undefined ? '' : `, but ${consentFaults[fault]}`;
  return [
    `The consent of ${subject} to ${purpose} on ${dataProduct}, from ${from} until ${until}, is intact${state}.`,
    ...signatures,
  ];
}

/** The exit code for intact artifacts. They fail if a model is not private, unless a flag allows that. */
export function judgePrivacy(artifacts: readonly Artifact[], flags: VerifyFlags, { terminal }: Surroundings): number {
  if (flags.allowNotPrivate === true || artifacts.every((document) => document.private)) return exitCodes.pass;
  terminal.words(
    'The model is not private, so it does not pass. To check only the files and the sums, add --allow-not-private.',
  );
  return exitCodes.fail;
}

function kindOf(found: Found): 'artifact' | 'consent' {
  const id = schemaIdOf(found);
  const kind = typeof id === 'string' ? /^urn:orrery:schema:(artifact|consent):/u.exec(id)?.[1] : undefined;
  if (kind === 'artifact' || kind === 'consent') return kind;
  throw new CommandRefused(
    `${found.where} is neither an artifact nor a consent: it has no "schema" such as "${artifactSchemaId}"`,
  );
}

/** Prints nothing unless every document is intact. */
export function verify(file: string, flags: VerifyFlags, surroundings: Surroundings): number {
  const documents = readDocuments(file);
  const lines = documents.flatMap((found) =>
    (kindOf(found) === 'artifact' ? verifyArtifact : verifyConsent)(found, flags),
  );
  for (const line of lines) surroundings.terminal.result(line);
  const artifacts = documents.filter((found) => kindOf(found) === 'artifact').map(({ value }) => value as Artifact);
  return judgePrivacy(artifacts, flags, surroundings);
}
