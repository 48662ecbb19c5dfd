/** Fetches a job's blobs from other parties, and serves them to the nodes that the ledger entitles to them. */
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
import { changeJobFolder, ensureComputed, eraOf, heldStateOf, itemOf, putItem, stateLabel } from './folders.ts';
import { jobFolderOf, type Folder, type JobScope, type PartyState } from './state.ts';

/** Status periods after which a party asks again, and for which it remembers a request. */
const askTicks = 2;
const requestsMax = 256;
const requestsOfNodeMax = 32;

export const bundleLabel = 'bundle';
const offeredLabel = (from: NodeId): string => `bundle of ${from}`;

function labelOf(wanted: Wanted): string {
  if (wanted.kind === 'BundleWanted') return bundleLabel;
  return wanted.kind === 'StateWanted' ? stateLabel(wanted.state) : `opening ${wanted.lease} ${wanted.place}`;
}

/** Sends a request to its sources, and repeats it after a pause. A bundle is large, so at first only one is asked. */
function ask(at: JobScope, wanted: Wanted, sources: readonly NodeId[]): void {
  const { step, own, job } = at;
  const { asking } = jobFolderOf(at);
  const label = labelOf(wanted);
  const { ticks } = step.context;
  const before = asking[label];
  if (before !== undefined) {
    const pause = before.at === before.since ? 1 : askTicks;
    if (ticks - before.at < pause) return;
  }
  const nodes = [...new Set(sources)].filter((node) => node !== step.profile.self);
  changeJobFolder(own, job.id, { asking: { ...asking, [label]: { nodes, since: before?.since ?? ticks, at: ticks } } });
  const receivers = before === undefined && label === bundleLabel ? nodes.slice(0, 1) : nodes;
  for (const node of receivers) step.send(node, wanted);
}

/** Whether a blob is still missing, although all its sources have had a whole status period to answer. */
export const hasAskedInVain = (at: JobScope): boolean =>
  Object.entries(jobFolderOf(at).asking).some(
    ([label, { since }]) => itemOf(at, label) === undefined && at.step.context.ticks > since + 1,
  );

/** Returns the job's data once a source has given a bundle that matches the job's terms, and asks for it until then. */
export function fetchBundle(at: JobScope, sources: readonly NodeId[]): BlobRef | undefined {
  const { id, terms } = at.job;
  const held = itemOf<BlobRef>(at, bundleLabel);
  if (held !== undefined) return held;
  for (const node of sources) {
    const bundle = itemOf<BlobRef>(at, offeredLabel(node));
    if (bundle === undefined) continue;
    const isSound = ensureComputed(at, `terms of ${bundle.blob}`, checkBundleTask, { bundle, terms });
    if (isSound === undefined) return undefined;
    if (!isSound) continue;
    putItem(at.own, id, bundleLabel, 0, bundle);
    return bundle;
  }
  const untried = sources.filter((node) => itemOf(at, offeredLabel(node)) === undefined);
  ask(at, { kind: 'BundleWanted', job: id }, untried);
  return undefined;
}

/** Returns a blob from the folder, and asks the sources for it while it is missing. */
function fetchBlob(at: JobScope, wanted: Wanted, sources: readonly NodeId[]): BlobRef | undefined {
  const held = itemOf<BlobRef>(at, labelOf(wanted));
  if (held === undefined) ask(at, wanted, sources);
  return held;
}

export const fetchState = (at: JobScope, state: Digest, sources: readonly NodeId[]): BlobRef | undefined =>
  fetchBlob(at, { kind: 'StateWanted', job: at.job.id, state }, sources);

export const fetchOpening = (at: JobScope, place: number): BlobRef | undefined =>
  fetchBlob(at, { kind: 'OpeningWanted', job: at.job.id, lease: at.job.lease!.number, place }, [at.job.lease!.node]);

/** Checks whether the party could defend each step of the job before the referee. Undefined until that task has ended. */
export function ensureFitChecked(at: JobScope, bundle: BlobRef, state: BlobRef): Fit | undefined {
  const input = { bundle, state, stepGas: at.job.terms.stepGas, ...pickWitnessLimit(at.own.state.parameters) };
  return ensureComputed(at, 'fit', checkFitTask, input);
}

function requestFor(given: Given, limit: WitnessLimit): [Wanted, BlobRef, bytesMax: number] {
  const { job } = given;
  if (given.kind === 'BundleGiven') return [{ kind: 'BundleWanted', job }, given.bundle, bundleBytesMax];
  // The name of a blob is its digest, so the host has verified the bytes.
  if (given.kind === 'StateGiven') {
    return [{ kind: 'StateWanted', job, state: given.state.blob }, given.state, witnessLimitOf(limit)];
  }
  return [{ kind: 'OpeningWanted', job, lease: given.lease, place: given.place }, given.opening, openingBytesMax];
}

/** Takes a blob that the party asked for. Only a node's first answer counts, so it cannot keep the party checking. */
export function takeGiven(step: ChainStep, own: Own<PartyState>, from: NodeId, given: Given): void {
  const folder = own.state.folders[given.job];
  const [wanted, blob, bytesMax] = requestFor(given, own.state.parameters);
  const label = labelOf(wanted);
  if (folder?.asking[label]?.nodes.includes(from) !== true) return step.reject('notAsked', { from });
  if (blob.bytes > bytesMax) return step.reject('tooLarge', { from });
  putItem(own, given.job, label === bundleLabel ? offeredLabel(from) : label, eraOf(folder.job!), blob);
}

const offeredNodeOf = ({ job, offered }: Folder): NodeId | undefined =>
  offered !== null && offered.worker === job?.offer?.worker ? offered.node : undefined;

const isRightful = (folder: Folder, from: NodeId, wanted: Wanted): boolean =>
  folder.job !== null && mayHave(folder.job, offeredNodeOf(folder), from, wanted);

function readOffered(step: ChainStep, folder: Folder): void {
  const worker = folder.job?.offer?.worker;
  if (worker !== undefined && offeredNodeOf(folder) === undefined) read(step, memberKey(worker));
}

/**
 * Queues a request for a blob. The limits apply only to nodes that are not entitled to it. The ledger bounds the other
 * requests, since it names few nodes and each may have few blobs.
 */
export function takeWanted(step: ChainStep, own: Own<PartyState>, from: NodeId, wanted: Wanted): void {
  const { folders, requests } = own.state;
  if (!(wanted.job in folders)) return step.reject('unknownJob', { from });
  const others = requests.filter((one) => one.from === from);
  if (others.some((one) => one.wanted.job === wanted.job && labelOf(one.wanted) === labelOf(wanted))) return;
  const isFull =
    requests.length >= requestsMax || others.filter(({ isServed }) => !isServed).length >= requestsOfNodeMax;
  if (isFull && !isRightful(folders[wanted.job]!, from, wanted)) {
    changeJobFolder(own, wanted.job, { isCrowded: true });
    return step.reject('rateLimited', { from });
  }
  own.set({ requests: [...requests, { from, wanted, at: step.context.ticks, isServed: false }] });
}

/** Returns a role's opening of a sampled segment, or undefined while the role has none. */
export type Opener = (at: JobScope, place: number) => BlobRef | undefined;

function prepareAnswer(at: JobScope, wanted: Wanted, opener: Opener | undefined): Given | undefined {
  const { job } = wanted;
  if (wanted.kind === 'OpeningWanted') {
    const opening = opener?.(at, wanted.place);
    return opening && { kind: 'OpeningGiven', job, lease: wanted.lease, place: wanted.place, opening };
  }
  if (wanted.kind === 'BundleWanted') {
    const bundle = itemOf<BlobRef>(at, bundleLabel);
    return bundle && { kind: 'BundleGiven', job, bundle };
  }
  const state = heldStateOf(at, wanted.state);
  return state && { kind: 'StateGiven', job, state };
}

/** Answers the queued requests, and drops old ones. A request may arrive before the proof that entitles its sender. */
export function serveBlobRequests(step: ChainStep, own: Own<PartyState>, opener: Opener | undefined): void {
  const { folders } = own.state;
  for (const id of Object.keys(folders).sort()) if (folders[id]!.isCrowded) readOffered(step, folders[id]!);
  if (own.state.requests.length === 0) return;
  const requests = own.state.requests.flatMap((request) => {
    const { from, wanted, at: since, isServed } = request;
    const folder = own.state.folders[wanted.job];
    if (step.context.ticks - since >= askTicks || folder === undefined) {
      if (!isServed) step.reject('notServed', { from });
      return [];
    }
    const { job } = folder;
    if (isServed || job === null) return request;
    if (!isRightful(folder, from, wanted)) {
      readOffered(step, folder);
      return request;
    }
    const given = prepareAnswer({ step, own, job }, wanted, opener);
    if (given === undefined) return request;
    step.send(from, given);
    return { ...request, isServed: true };
  });
  own.set({ requests });
}
