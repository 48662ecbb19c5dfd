/**
 * Verifies the chain of evidence from a model to its privacy artifact, its data lease and that lease's consents. It
 * reads only files, and asks no node.
 */
import { dirname, join } from 'node:path';
import * as Schema from 'effect/Schema';
import { toHex } from '../../../../../kernel/encoding/bytes.ts';
import { alignRows } from '../../../../../kernel/text/aligned-lines.ts';
import { counted } from '../../../../../kernel/text/plain-words.ts';
import { requireText } from '../../../../../kernel/text/text-encoding.ts';
import { sha256Node } from '../../../../../platform/sha256.ts';
import { Artifact, artifactSchemaId } from '../../../../../protocols/learning/private-training/artifact.ts';
import { deliveryFaults, faultOfDelivery } from '../../../../../protocols/market/data-leases/delivery.ts';
import {
  dataLeaseKey,
  DataLeaseSchema,
  roundOfArtifact,
  type DataLease,
} from '../../../../../protocols/market/data-leases/entries.ts';
import { LeaseTraining, manifestsFile } from '../../../../../protocols/market/home/terms.ts';
import { consentFaults, faultOfConsent, type AnyConsent } from '../../../../../protocols/personal-data/consent.ts';
import { withHash } from '../../../../../protocols/personal-data/documents.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { readFile } from '../../../../chain/cli/files.ts';
import { decimal } from '../../../../chain/cli/flags.ts';
import { ChainFailed } from '../../../../chain/cli/outcomes.ts';
import { verifiedProof } from '../../../../chain/cli/trusting.ts';
import { Verifier } from '../../../../chain/cli/verifier.ts';
import { verifyArtifact } from '../../../../learning/cli/privacy/artifacts.ts';
import {
  checked,
  checkedConsent,
  readBytes,
  readDocuments,
  type Found,
} from '../../../../learning/cli/privacy/document-files.ts';
import { leaseFiles } from './folder.ts';
import { shortHex, statusWords } from './reports.ts';

export type Given = { readonly checkpoint: string; readonly model?: string; readonly consent?: readonly string[] };

/** A model whose links hold, up to the list of consents. `height` is that of the proof. */
export type Linked = {
  readonly artifact: Artifact;
  readonly artifactLines: readonly string[];
  readonly lease: DataLease;
  readonly height: number;
  readonly round: number;
  readonly terms: LeaseTraining;
  readonly listed: ReadonlySet<string>;
};

const manifestsMebibytesMax = 64;

export function onlyDocumentOf(file: string): Found {
  const [found, ...others] = readDocuments(file);
  if (others.length > 0) throw new CommandRefused(`${file} holds several documents: expected one`);
  return found!;
}

async function provedLease(file: string, checkpoint: string): Promise<{ lease: DataLease; height: number }> {
  const verifier = new Verifier({ ...(await readFile('checkpoint', checkpoint)), file: checkpoint });
  const { key, value, header } = await verifiedProof(file, verifier).catch((error: unknown) => {
    throw error instanceof ChainFailed ? new CommandRefused(`${file} is ${error.message}`) : error;
  });
  if (!Schema.is(DataLeaseSchema)(value) || key !== dataLeaseKey(value.id)) {
    throw new CommandRefused(`${file} proves no data lease: take the one that \`orrery market model\` wrote`);
  }
  return { lease: value, height: header.height };
}

function termsIn(file: string): LeaseTraining {
  const { value } = onlyDocumentOf(file);
  if (Schema.is(LeaseTraining)(value)) return value;
  throw new CommandRefused(`${file} does not hold the terms of a lease: get an unchanged copy`);
}

/** A copy may have other line ends or another encoding. */
function hashesOf(file: string): string[] {
  return requireText(file, readBytes(file, manifestsMebibytesMax), CommandRefused).match(/\S+/gu) ?? [];
}

/** Returns the hash that the consent had before any revocation. One after the training does not undo that. */
function checkConsent(
  { where, value }: Found<AnyConsent>,
  lease: DataLease,
  listed: Linked['listed'],
  at: string,
): string {
  const granted = withHash({ ...value, revocation: null });
  const asItWas = value.revocation !== null && value.revocation.at < at ? value : granted;
  const fault = faultOfConsent(asItWas, value.subject, { dataProduct: lease.name, purpose: lease.purpose, at });
  if (fault !== undefined) {
    throw new CommandRefused(`${where} does not cover this training, of ${at}: ${consentFaults[fault]}`);
  }
  if (listed.has(granted.hash)) return granted.hash;
  const causes = `it was made or changed later, or ${value.subject} took no part`;
  throw new CommandRefused(`${where} is not among the consents of lease ${shortHex(lease.id)}: ${causes}`);
}

export const readConsents = ({ consent = [] }: Given): Found<AnyConsent>[] =>
  consent.flatMap((file) => readDocuments(file).map((one) => checkedConsent(one)));

/** Checks that these consents cover a lease, and says how many of its list they are. */
export function checkConsents(
  consents: readonly Found<AnyConsent>[],
  linked: Linked,
  { consent: files }: Given,
): string {
  const { lease, listed } = linked;
  const named = `it names ${counted(listed.size, 'consent')} to ${lease.purpose} on ${lease.name}`;
  if (files === undefined) return `${named}; none was read, which --consent FILE does`;
  if (consents.length === 0) return `${named}; none of them was given`;

  const at = linked.artifact.createdAt;
  const found = new Set(consents.map((one) => checkConsent(one, lease, listed, at)));
  const source = files.length === 1 ? `${files[0]} has` : 'the files have';
  const signed = new Set(consents.flatMap(({ value }) => value.signed?.signature ?? [])).size;
  const signedNote = signed === 0 ? '' : `, ${signed} with a valid signature`;
  return `${named}; ${source} ${found.size === listed.size ? 'all' : found.size} of them, valid at ${at}${signedNote}`;
}

export const trustLines = (owner: string, checkpoint: string): string[] => [
  'Trusted:',
  `  ${owner}: that the persons exist and gave these consents, that it heeded their revocations, and its clock.`,
  `  ${owner}: that it trained on their rows alone, as the terms say, and added the noise.`,
  `  ${checkpoint}: that it is of the true chain, whose validators signed no other history.`,
];

/** Throws `CommandRefused` at the first link that does not hold. */
export async function checkLinks(artifactFile: string, modelFile: string, checkpoint: string): Promise<Linked> {
  const pathOfLeaseFile = (name: keyof typeof leaseFiles): string => join(dirname(artifactFile), leaseFiles[name]);
  const found = onlyDocumentOf(artifactFile);
  const artifactLines = verifyArtifact(found, { model: modelFile });
  const artifact = checked<Artifact>(found, artifactSchemaId, Artifact, 'an artifact');
  const { lease, height } = await provedLease(pathOfLeaseFile('proof'), checkpoint);
  const hashes = hashesOf(pathOfLeaseFile('manifests'));
  const model = artifact.model.sha256;
  const manifests = toHex(sha256Node(manifestsFile(hashes)));
  const terms = termsIn(pathOfLeaseFile('terms'));
  const fault = faultOfDelivery(lease, terms, { artifact, model, manifests });
  if (fault !== null) {
    const what = `${artifactFile} does not lead to lease ${shortHex(lease.id)} of ${pathOfLeaseFile('proof')}`;
    throw new CommandRefused(`${what}: ${deliveryFaults[fault]}. Get an unchanged copy of the folder`);
  }

  const round = roundOfArtifact(lease, artifact.hash)!;
  return { artifact, artifactLines, lease, height, round, terms, listed: new Set(hashes) };
}

/** From its second round on, one owner's model has also learned from the persons of the others. */
const partLines = (joint: string): string[] => [
  'Not checked:',
  `  The other leases and consents of joint lease ${shortHex(joint)}, of which this is one part. Verify its whole folder.`,
];

/** What the links prove, and the artifacts to which they lead. */
export type Followed = { readonly lines: readonly string[]; readonly artifacts: readonly Artifact[] };

/** Checks the links of a single lease and the given consents, and says what they prove. */
export async function followLinks(artifactFile: string, given: Given): Promise<Followed> {
  const pathOfLeaseFile = (name: keyof typeof leaseFiles): string => join(dirname(artifactFile), leaseFiles[name]);
  const { checkpoint, model: modelFile = pathOfLeaseFile('model') } = given;
  const linked = await checkLinks(artifactFile, modelFile, checkpoint);
  const { artifact, artifactLines, lease, height, round, terms } = linked;

  const place = `round ${round} of ${lease.rounds}${round > lease.done ? ', which the requester had not confirmed' : ''}`;
  const links = alignRows([
    ['  model → artifact', `the artifact names the SHA-256 of ${modelFile}, ${shortHex(artifact.model.sha256)}`],
    ['  artifact → lease', `final block ${height} has its hash, ${shortHex(artifact.hash)}, for ${place}`],
    [
      '  lease → terms',
      `the lease commits to the values in ${pathOfLeaseFile('terms')}, and the artifact agrees with them`,
    ],
    ['  lease → consent', checkConsents(readConsents(given), linked, given)],
  ]);
  const lines = [
    ...artifactLines,
    `At block ${height} the lease was ${statusWords(lease)}.`,
    `The owner ${lease.owner} had got ${decimal(lease.spent)} from ${shortHex(lease.requester)}.`,
    'Proved:',
    ...links,
    ...trustLines('The owner', checkpoint),
    ...(terms.joint === undefined ? [] : partLines(terms.joint.id)),
  ];
  return { lines, artifacts: [artifact] };
}
