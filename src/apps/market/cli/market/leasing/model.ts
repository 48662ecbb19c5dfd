/** `orrery market model` for a data lease: a folder with the model and all that its verification needs. */
import { existsSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { concatBytes, toHex } from '../../../../../kernel/encoding/bytes.ts';
import { printable } from '../../../../../kernel/text/plain-words.ts';
import { DatasetRefused } from '../../../../../ml/data/dataset.ts';
import { gunzipData } from '../../../../../platform/gunzip.ts';
import { sha256Node } from '../../../../../platform/sha256.ts';
import { replaceFolder } from '../../../../../platform/whole-file.ts';
import { listResultLines } from '../../../../../protocols/learning/result/description.ts';
import type { TrainingResult } from '../../../../../protocols/learning/result/training-result.ts';
import type { DataLease } from '../../../../../protocols/market/data-leases/entries.ts';
import type { leaseOperations, LeaseReport } from '../../../../../protocols/market/data-leases/operations.ts';
import { type LeaseTraining } from '../../../../../protocols/market/home/terms.ts';
import { makeLeaseResult, type TestTable } from '../../../../../protocols/market/result/lease-result.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { textOfFile } from '../../../../chain/cli/files.ts';
import { folderOf, type Call } from '../../../../chain/cli/flags.ts';
import type { Shown } from '../../../../chain/cli/outcomes.ts';
import { readerOf } from '../../../../chain/cli/reader.ts';
import { handoversBefore } from '../../../../chain/cli/trusting.ts';
import { notVerified } from '../../../../chain/cli/verifier.ts';
import { readDeclarations } from '../../../../learning/cli/consent-flags.ts';
import { now, readBytes } from '../../../../learning/cli/privacy/document-files.ts';
import type { ModelFlags } from '../posting/model.ts';
import { jointFiles, jointFormat, leaseFiles } from './folder.ts';
import { followJointLinks } from './joint-links.ts';
import { followLinks } from './links.ts';
import {
  awaitLease,
  leaseFailed,
  leasingNodeOf,
  shortHex,
  shownLease,
  statusWords,
  type LeasingNode,
} from './reports.ts';

type File = { readonly sha256: string; readonly size: number };

async function fetchFile(node: LeasingNode, lease: string, { sha256, size }: File): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  for (let offset = 0; offset < size;) {
    const advice = { unknownFile: 'a later round has just arrived: try again' };
    const { bytes } = await node.ask('market.leaseFile', { lease, sha256, offset }, advice);
    if (bytes.length === 0) break;
    pieces.push(bytes);
    offset += bytes.length;
  }
  const file = concatBytes(...pieces);
  if (toHex(sha256Node(file)) !== sha256) throw notVerified('damagedFile', `${node.name} gave a damaged file`);
  return file;
}

type LeaseResult = (typeof leaseOperations)['market.leaseResult']['result']['Type'];
type Files = [name: string, content: string | Uint8Array][];
type Fetched = { readonly files: Files; readonly model: File; readonly terms: unknown; readonly product?: string };

const jsonText = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

async function fetchRound(call: Call, node: LeasingNode, lease: string, result: LeaseResult): Promise<Files> {
  const { chain, proved, terms, model, artifact, manifests } = result;
  const handovers = proved.header.epoch === 0 ? [] : await handoversBefore(proved.header, await readerOf(call));
  return [
    [leaseFiles.model, await fetchFile(node, lease, model)],
    [leaseFiles.artifact, await fetchFile(node, lease, artifact)],
    [leaseFiles.manifests, await fetchFile(node, lease, manifests)],
    [leaseFiles.terms, jsonText(terms)],
    [leaseFiles.proof, textOfFile('proof', { chain, ...proved, handovers })],
  ];
}

async function fetchSingle(call: Call, lease: string): Promise<Fetched> {
  const node = leasingNodeOf(call);
  const result = await node.ask('market.leaseResult', { lease });
  const { model, terms, proved } = result;
  return {
    files: await fetchRound(call, node, lease, result),
    model,
    terms,
    product: (proved.value as DataLease).name,
  };
}

async function fetchJoint(call: Call, lease: string): Promise<Fetched> {
  const node = leasingNodeOf(call);
  const { chain, terms, model, members } = await node.ask('market.jointResult', { lease });
  const files: Files = [
    [leaseFiles.model, await fetchFile(node, lease, model)],
    [jointFiles.index, jsonText({ ...jointFormat, leases: members.length })],
  ];

  for (const [place, member] of members.entries()) {
    const own = await fetchRound(call, node, lease, { ...member, chain, terms });
    for (const [index, part] of member.earlier.entries()) {
      own.push([jointFiles.earlier(index + 1), await fetchFile(node, lease, part)]);
    }
    for (const [name, content] of own) files.push([join(jointFiles.member(place + 1), name), content]);
  }
  return { files, model, terms };
}

const testMebibytesMax = 256;

function readTestTable(flags: ModelFlags): TestTable {
  const { testData: name, person } = flags;
  if (name === undefined) return 'For exact figures, give rows of your own with --test-data.';
  return {
    name,
    bytes: readBytes(name, testMebibytesMax),
    gunzip: gunzipData,
    person,
    consentColumns: readDeclarations(flags),
    consentDate: now(),
  };
}

function makeResult(report: LeaseReport, { files, terms, product = '' }: Fetched, table: TestTable): TrainingResult {
  const [file, ...parts] = files.flatMap(([name, bytes]) =>
    basename(name) === leaseFiles.model ? [bytes as Uint8Array] : [],
  );
  const members = report.members?.map(({ name, merged: rounds, leftBecause }) => ({
    name,
    rounds,
    part: rounds === 0 ? undefined : parts.shift(),
    reason: leftBecause ?? undefined,
  })) ?? [{ name: product, rounds: report.modelRound! }];
  const stopped = report.status === 'settled' ? undefined : `the lease is ${statusWords(report)}`;

  try {
    return makeLeaseResult({ file: file!, members, stopped, terms: terms as LeaseTraining }, table);
  } catch (error) {
    throw error instanceof DatasetRefused ? new CommandRefused(printable(error.message)) : error;
  }
}

function refuseExisting(folder: string): void {
  if (existsSync(folder)) {
    throw new CommandRefused(`${folder} exists already, and stays as it is: name a new folder with --out`);
  }
}

/** Waits for the end of the lease. The requester's node has verified the proof, and `--checkpoint` does so again. */
export async function leaseModel(call: Call<ModelFlags>, first: LeaseReport): Promise<Shown> {
  const { lease } = first;
  const { out: folder = `lease-${shortHex(lease)}`, state, unfinished, checkpoint } = call.flags;
  if (state !== undefined) throw new CommandRefused('a data lease has no state of the VM: leave out --state');
  if (folder.endsWith('.safetensors')) {
    throw new CommandRefused('the model of a data lease comes with its artifact and proof: name a folder with --out');
  }
  refuseExisting(folder);
  const table = readTestTable(call.flags);
  const report = await awaitLease(call, first, ({ hasEnded }) => hasEnded);
  if (report.modelRound === null) throw leaseFailed(report, 'the requester has no model');
  if (report.status !== 'settled' && unfinished !== true) {
    throw leaseFailed(report, `the lease did not settle: --unfinished takes the model of round ${report.modelRound}`);
  }

  const isJoint = report.members !== undefined;
  const fetched = await (isJoint ? fetchJoint : fetchSingle)(call, lease);
  const result = makeResult(report, fetched, table);
  refuseExisting(folder);
  replaceFolder(folder, [...fetched.files, ['metrics.json', jsonText(result)]], { mode: 0o600 });
  try {
    if (checkpoint !== undefined && isJoint) await followJointLinks(folder, { checkpoint });
    else if (checkpoint !== undefined) await followLinks(join(folder, leaseFiles.artifact), { checkpoint });
  } catch (error) {
    // The folder is new, and the requester keeps its files.
    rmSync(folder, { recursive: true, force: true });
    throw error;
  }

  const { json, lines } = shownLease(report);
  const file = join(folder, leaseFiles.model);
  const verify = `orrery privacy verify ${folder} --checkpoint ${checkpoint ?? join(folderOf(call), 'genesis.json')}`;
  return {
    json: { ...json, folder, file, model: fetched.model.sha256, result },
    lines: [
      ...lines,
      `${file} is the model of round ${report.modelRound}.`,
      ...listResultLines(result),
      `\`${verify}\` checks it offline.`,
    ],
  };
}
