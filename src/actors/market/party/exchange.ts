/**
 * Downloads a job's blobs from other parties, and serves them to the nodes that the ledger entitles to them.
 *
 * A job has three kinds of blobs. Its *bundle* holds the code and the batches of the training. A *state* is the model
 * at one step of the training. An *opening* is a worker's evidence for one sampled segment of its work, which an
 * auditor checks.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { memberKey } from '../../../protocols/market/entries.ts';
import { bundleBytesMax, type Given, type Wanted } from '../../../protocols/market/exchange/messages.ts';
import { mayHave } from '../../../protocols/market/exchange/rules.ts';
import { checkBundleTask, checkFitTask, type Fit } from '../../../protocols/market/exchange/tasks.ts';
import { openingBytesMax } from '../../../protocols/market/work-proof/audits.ts';
import { pickWitnessLimit, witnessLimitOf, type WitnessLimit } from '../../../protocols/market/work-proof/referee.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { changeJobFolder, ensureComputed, heldStateOf, itemOf, leaseNumberOf, putItem, stateLabel } from './folders.ts';
import { jobFolderOf, type Folder, type JobScope, type PartyState } from './state.ts';

/** A party repeats its own request after this many status periods, and remembers another node's request for as long. */
const retryTicks = 2;
/** The most requests that a party queues, in all and unserved from one node. Entitled nodes may exceed both limits. */
const requestsMax = 256;
const requestsOfNodeMax = 32;

/** The label of the item that holds the job's verified bundle. */
export const bundleLabel = 'bundle';
/**
 * The label of the bundle that a node has sent. It becomes the job's bundle once it is known to match the job's terms.
 */
const unverifiedBundleLabel = (from: NodeId): string => `bundle of ${from}`;

/** The label under which the job's folder keeps the requested blob. */
function labelOf(wanted: Wanted): string {
  if (wanted.kind === 'BundleWanted') return bundleLabel;
  return wanted.kind === 'StateWanted' ? stateLabel(wanted.state) : `opening ${wanted.lease} ${wanted.place}`;
}

/**
 * Requests a blob from its sources, unless the last request is too recent. The first retry comes after one status
 * period, and later retries after `retryTicks`. A bundle is large, so the first request for it goes to one source only.
 */
function requestBlob(scope: JobScope, wanted: Wanted, sources: readonly NodeId[]): void {
  const { step, own, job } = scope;
  const { asking } = jobFolderOf(scope);
  const label = labelOf(wanted);
  const { ticks } = step.context;
  const download = asking[label];
  if (download !== undefined) {
    const { since: firstAskedTick, at: lastAskedTick } = download;
    const pauseTicks = lastAskedTick === firstAskedTick ? 1 : retryTicks;
    if (ticks - lastAskedTick < pauseTicks) return;
  }
  const nodes = [...new Set(sources)].filter((node) => node !== step.profile.self);
  changeJobFolder(own, job.id, {
    asking: { ...asking, [label]: { nodes, since: download?.since ?? ticks, at: ticks } },
  });
  const isFirstBundleRequest = download === undefined && label === bundleLabel;
  const receivers = isFirstBundleRequest ? nodes.slice(0, 1) : nodes;
  for (const node of receivers) step.send(node, wanted);
}

/** Whether a blob is still missing, although all its sources have had a whole status period to answer. */
export const isFetchOverdue = (scope: JobScope): boolean =>
  Object.entries(jobFolderOf(scope).asking).some(
    ([label, { since }]) => itemOf(scope, label) === undefined && scope.step.context.ticks > since + 1,
  );

/** Returns the job's data once a source has given a bundle that matches the job's terms, and asks for it until then. */
export function fetchBundle(scope: JobScope, sources: readonly NodeId[]): BlobRef | undefined {
  const { id, terms } = scope.job;
  const heldBlob = itemOf<BlobRef>(scope, bundleLabel);
  if (heldBlob !== undefined) return heldBlob;
  for (const node of sources) {
    const bundle = itemOf<BlobRef>(scope, unverifiedBundleLabel(node));
    if (bundle === undefined) continue;
    const matchesTerms = ensureComputed(scope, `terms of ${bundle.blob}`, checkBundleTask, { bundle, terms });
    if (matchesTerms === undefined) return undefined;
    if (!matchesTerms) continue;
    putItem(scope.own, id, bundleLabel, 0, bundle);
    return bundle;
  }
  const untriedSources = sources.filter((node) => itemOf(scope, unverifiedBundleLabel(node)) === undefined);
  requestBlob(scope, { kind: 'BundleWanted', job: id }, untriedSources);
  return undefined;
}

/** Returns a blob from the folder, and asks the sources for it while it is missing. */
function fetchBlob(scope: JobScope, wanted: Wanted, sources: readonly NodeId[]): BlobRef | undefined {
  const heldBlob = itemOf<BlobRef>(scope, labelOf(wanted));
  if (heldBlob === undefined) requestBlob(scope, wanted, sources);
  return heldBlob;
}

/** Returns the model state with this digest, and requests it from the sources while it is missing. */
export const fetchState = (scope: JobScope, state: Digest, sources: readonly NodeId[]): BlobRef | undefined =>
  fetchBlob(scope, { kind: 'StateWanted', job: scope.job.id, state }, sources);

/**
 * Returns the opening of the sampled segment at `place`, and requests it from the lease's worker while it is missing.
 */
export function fetchOpening(scope: JobScope, place: number): BlobRef | undefined {
  const lease = scope.job.lease!;
  return fetchBlob(scope, { kind: 'OpeningWanted', job: scope.job.id, lease: lease.number, place }, [lease.node]);
}

/**
 * Checks whether the job's steps stay within the limits of gas and witness size, so that the party could prove any step
 * in a dispute. Returns undefined until the task of that check has ended.
 */
export function ensureFitChecked(scope: JobScope, bundle: BlobRef, state: BlobRef): Fit | undefined {
  const input = { bundle, state, stepGas: scope.job.terms.stepGas, ...pickWitnessLimit(scope.own.state.parameters) };
  return ensureComputed(scope, 'fit', checkFitTask, input);
}

/** The request that a message answers, the blob in the message, and the largest size that such a blob may have. */
function unpackAnswer(answer: Given, limit: WitnessLimit): [Wanted, BlobRef, bytesMax: number] {
  const { job } = answer;
  if (answer.kind === 'BundleGiven') return [{ kind: 'BundleWanted', job }, answer.bundle, bundleBytesMax];
  // A blob is named by its digest, and the host has verified the bytes. So the name shows which state was sent.
  if (answer.kind === 'StateGiven') {
    return [{ kind: 'StateWanted', job, state: answer.state.blob }, answer.state, witnessLimitOf(limit)];
  }
  return [{ kind: 'OpeningWanted', job, lease: answer.lease, place: answer.place }, answer.opening, openingBytesMax];
}

/**
 * Stores a blob that the party has requested from this node. Only a node's first answer counts, so that the node cannot
 * keep the party busy with checking one false blob after another.
 */
export function receiveBlob(step: ChainStep, own: Own<PartyState>, from: NodeId, answer: Given): void {
  const folder = own.state.folders[answer.job];
  const [wanted, blob, bytesMax] = unpackAnswer(answer, own.state.parameters);
  const label = labelOf(wanted);
  if (folder?.asking[label]?.nodes.includes(from) !== true) return step.reject('notAsked', { from });
  if (blob.bytes > bytesMax) return step.reject('tooLarge', { from });
  const itemLabel = label === bundleLabel ? unverifiedBundleLabel(from) : label;
  putItem(own, answer.job, itemLabel, leaseNumberOf(folder.job!), blob);
}

/** The node of the worker to which the job is offered now, if a proof has shown that node. */
const candidateNodeOf = ({ job, offered }: Folder): NodeId | undefined =>
  offered !== null && offered.worker === job?.offer?.worker ? offered.node : undefined;

/** Whether the job's proved entry entitles a node to the blob that it requests. */
const isEntitled = (folder: Folder, from: NodeId, wanted: Wanted): boolean =>
  folder.job !== null && mayHave(folder.job, candidateNodeOf(folder), from, wanted);

/** Asks the chain for the node of the worker to which the job is offered, unless that node is known. */
function readCandidate(step: ChainStep, folder: Folder): void {
  const worker = folder.job?.offer?.worker;
  if (worker !== undefined && candidateNodeOf(folder) === undefined) read(step, memberKey(worker));
}

/**
 * Queues another node's request for a blob. The rate limits apply only to nodes that are not entitled to the blob.
 * Entitled requests need no limit, because the ledger entitles only a few nodes, each to a few blobs.
 */
export function queueBlobRequest(step: ChainStep, own: Own<PartyState>, from: NodeId, wanted: Wanted): void {
  const { folders, requests } = own.state;
  if (!(wanted.job in folders)) return step.reject('unknownJob', { from });
  const sendersRequests = requests.filter((queued) => queued.from === from);
  const isDuplicate = sendersRequests.some(
    (queued) => queued.wanted.job === wanted.job && labelOf(queued.wanted) === labelOf(wanted),
  );
  if (isDuplicate) return;
  const unservedRequests = sendersRequests.filter(({ isServed }) => !isServed);
  const isFull = requests.length >= requestsMax || unservedRequests.length >= requestsOfNodeMax;
  if (isFull && !isEntitled(folders[wanted.job]!, from, wanted)) {
    changeJobFolder(own, wanted.job, { isCrowded: true });
    return step.reject('rateLimited', { from });
  }
  own.set({ requests: [...requests, { from, wanted, at: step.context.ticks, isServed: false }] });
}

/** Returns a role's opening of a sampled segment, or undefined while the role has no such opening. */
export type Opener = (scope: JobScope, place: number) => BlobRef | undefined;

function prepareAnswer(scope: JobScope, wanted: Wanted, opener: Opener | undefined): Given | undefined {
  const { job } = wanted;
  if (wanted.kind === 'OpeningWanted') {
    const opening = opener?.(scope, wanted.place);
    return opening && { kind: 'OpeningGiven', job, lease: wanted.lease, place: wanted.place, opening };
  }
  if (wanted.kind === 'BundleWanted') {
    const bundle = itemOf<BlobRef>(scope, bundleLabel);
    return bundle && { kind: 'BundleGiven', job, bundle };
  }
  const state = heldStateOf(scope, wanted.state);
  return state && { kind: 'StateGiven', job, state };
}

/**
 * Answers the queued requests that are entitled, and drops the expired requests. The other requests stay in the queue,
 * because a request may arrive before the proof that entitles its sender.
 */
export function serveBlobRequests(step: ChainStep, own: Own<PartyState>, opener: Opener | undefined): void {
  const { folders } = own.state;
  for (const id of Object.keys(folders).sort()) if (folders[id]!.isCrowded) readCandidate(step, folders[id]!);
  if (own.state.requests.length === 0) return;
  const requests = own.state.requests.flatMap((request) => {
    const { from, wanted, at: receivedTick, isServed } = request;
    const folder = own.state.folders[wanted.job];
    if (step.context.ticks - receivedTick >= retryTicks || folder === undefined) {
      if (!isServed) step.reject('notServed', { from });
      return [];
    }
    const { job } = folder;
    if (isServed || job === null) return request;
    if (!isEntitled(folder, from, wanted)) {
      readCandidate(step, folder);
      return request;
    }
    const answer = prepareAnswer({ step, own, job }, wanted, opener);
    if (answer === undefined) return request;
    step.send(from, answer);
    return { ...request, isServed: true };
  });
  own.set({ requests });
}
