/** Computes, saves, restores and drops the items of a job's folder. role.ts explains the `ensure…` functions. */
import { makePrefixer } from '../../../authoring/protocols/remembered.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { omitKey, omitKeys } from '../../../kernel/collections/maps.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { neededStatesOf } from '../../../protocols/market/audits/unaudited.ts';
import type { Effort } from '../../../protocols/market/economy/profits.ts';
import type { MarketJob } from '../../../protocols/market/entries.ts';
import type { MarketTask } from '../../../protocols/market/exchange/tasks.ts';
import { askVault, type Happened, type Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import {
  jobFolderOf,
  observeEffort,
  type Folder,
  type FolderItem,
  type JobScope,
  type PartyState,
  type PendingItem,
} from './state.ts';

/** The most tasks and calls of the vault that a party runs at once. Further ones wait. */
const pendingItemsMax = 64;
const recordPrefix = 'market/item/';

type StoredItem = { readonly job: Digest; readonly label: string; readonly era: number; readonly value: Value };

const emptyFolder: Folder = { job: null, shownAt: 0, items: {}, asking: {}, offered: null, isCrowded: false };

/** The number of a job's current lease, or of its next one if it has none. */
export const leaseNumberOf = ({ lease, leases }: MarketJob): number => lease?.number ?? leases + 1;
/** The label of the item that holds the model state with this digest. */
export const stateLabel: (digest: Digest) => string = makePrefixer('state ');

/** Changes fields of a job's folder, and opens the folder if there is none. */
export function changeJobFolder(own: Own<PartyState>, id: Digest, changes: Partial<Folder>): void {
  const { folders } = own.state;
  own.set({ folders: { ...folders, [id]: { ...(folders[id] ?? emptyFolder), ...changes } } });
}

function setItem(own: Own<PartyState>, id: Digest, label: string, item: FolderItem): void {
  changeJobFolder(own, id, { items: { ...own.state.folders[id]?.items, [label]: item } });
}

/** The value under a label in the job's folder, if there is one. */
export const itemOf = <Item extends Value>(scope: JobScope, label: string): Item | undefined =>
  jobFolderOf(scope).items[label]?.value as Item | undefined;

/** Adds an item in memory, unless the label has one already: an item is never replaced. */
export function putItem(own: Own<PartyState>, id: Digest, label: string, era: number, value: Value): void {
  if (own.state.folders[id]?.items[label] === undefined) {
    setItem(own, id, label, { value, era, record: null, isSaved: false });
  }
}

/** Keeps a model state in the job's folder for the current lease. */
export const putState = ({ own, job }: JobScope, state: BlobRef): void =>
  putItem(own, job.id, stateLabel(state.blob), leaseNumberOf(job), state);
/** The model state with this digest, if the job's folder has it. */
export const heldStateOf = (scope: JobScope, digest: Digest): BlobRef | undefined => itemOf(scope, stateLabel(digest));

/**
 * Calls `decide` only once in a lease, and caches its result as an item. So `decide` may have effects, such as a random
 * draw.
 */
export function decideOnce<Item extends Value>(scope: JobScope, label: string, decide: () => Item): Item {
  if (itemOf(scope, label) === undefined) putItem(scope.own, scope.job.id, label, leaseNumberOf(scope.job), decide());
  return itemOf<Item>(scope, label)!;
}

/** Marks an item as pending and returns its key. Returns undefined if it is pending already, or if too many are. */
function beginItem(own: Own<PartyState>, making: PendingItem): string | undefined {
  const key = `${making.job.slice(0, 16)} ${making.era} ${making.label}`;
  if (key in own.state.making || Object.keys(own.state.making).length >= pendingItemsMax) return undefined;
  own.set({ making: { ...own.state.making, [key]: making } });
  return key;
}

/**
 * Returns the cached result of a task, and starts the task if there is no such item yet. The result is undefined while
 * the task runs, and also if it has failed. The label is the key of the cache, so within one lease it must always stand
 * for the same input. The task's cost is booked under `effort`.
 */
export function ensureComputedIn<Input extends ValueMap, Result extends Value>(
  step: ChainStep,
  own: Own<PartyState>,
  where: Omit<PendingItem, 'spends'>,
  task: MarketTask<Input, Result>,
  input: Input,
  effort?: Effort,
): Result | undefined {
  const item = own.state.folders[where.job]?.items[where.label];
  if (item !== undefined) return (item.value ?? undefined) as Result | undefined;
  if (own.state.failedIn === step.context.ticks) return undefined;
  const key = beginItem(own, { ...where, spends: effort === undefined ? null : { on: effort, gas: task.work(input) } });
  if (key !== undefined) step.compute(task.name, key, input);
  return undefined;
}

/** `ensureComputedIn` for an item of the job's current lease. */
export const ensureComputed = <Input extends ValueMap, Result extends Value>(
  { step, own, job }: JobScope,
  label: string,
  task: MarketTask<Input, Result>,
  input: Input,
  effort?: Effort,
): Result | undefined =>
  ensureComputedIn(step, own, { job: job.id, label, era: leaseNumberOf(job) }, task, input, effort);

/** Returns the vault's result for a call, and asks the vault if there is no such item yet. */
export function ensureVaultResult<Result extends Value>(
  scope: JobScope,
  label: string,
  call: VaultCall,
): Result | undefined {
  const item = itemOf<Result>(scope, label);
  if (item !== undefined) return item ?? undefined;
  const key = beginItem(scope.own, { job: scope.job.id, label, era: leaseNumberOf(scope.job), spends: null });
  if (key !== undefined) askVault(scope.step, key, call);
  return undefined;
}

/**
 * Stores the value of a pending item, unless its lease is over. An undefined value stores nothing, so the work is
 * repeated when the item is next needed. Null is stored, and marks work that has failed for good.
 */
export function finishItem(own: Own<PartyState>, key: string, value: Value | undefined): void {
  const { job: id, label, era } = own.state.making[key]!;
  own.set({ making: omitKey(own.state.making, key) });
  const job = own.state.folders[id]?.job;
  if (value === undefined || job === undefined) return;
  const isStillNeeded = era === 0 || (job !== null && leaseNumberOf(job) === era);
  if (isStillNeeded) putItem(own, id, label, era, value);
}

/** Handles the end of an item's task. A failed task is run again only if the device failed, and not the task itself. */
export function finishItemTask(
  step: ChainStep,
  own: Own<PartyState>,
  event: Happened<'computed' | 'computeFailed'>,
): void {
  const { spends } = own.state.making[event.key]!;
  if (spends !== null) observeEffort(step, own.state, spends);
  if (event.type === 'computed') return finishItem(own, event.key, event.result);
  step.reject('taskFailed', { task: event.task, reason: event.reason });
  finishItem(own, event.key, event.reason === deviceFailed ? undefined : null);
}

function findFreeRecord({ folders }: PartyState): number {
  const used = new Set(Object.values(folders).flatMap(({ items }) => Object.values(items).map(({ record }) => record)));
  let record = 0;
  while (used.has(record)) record += 1;
  return record;
}

const ticketOf = (id: Digest, label: string): string => `${id}/${label}`;

/** Begins to save the items that have no record. Each gets its own record, so a torn write loses no other item. */
export function saveItems(step: ChainStep, own: Own<PartyState>, id: Digest, ...labels: readonly string[]): void {
  for (const label of labels) {
    const item = own.state.folders[id]!.items[label]!;
    if (item.record !== null) continue;
    const record = findFreeRecord(own.state);
    setItem(own, id, label, { ...item, record });
    step.save(`${recordPrefix}${record}`, { job: id, label, era: item.era, value: item.value }, ticketOf(id, label));
  }
}

/** Begins to save those of these items that have no record, and says whether all their saves have ended. */
export function ensureSavedIn(
  step: ChainStep,
  own: Own<PartyState>,
  id: Digest,
  ...labels: readonly string[]
): boolean {
  saveItems(step, own, id, ...labels);
  return labels.every((label) => own.state.folders[id]!.items[label]!.isSaved);
}

/** `ensureSavedIn` for the job of a `JobScope`. */
export const ensureSaved = ({ step, own, job }: JobScope, ...labels: readonly string[]): boolean =>
  ensureSavedIn(step, own, job.id, ...labels);

/**
 * Marks an item as saved. A failed save counts too: a party with a full disk goes on from memory, since waiting would
 * miss the deadline.
 */
export function finishItemSave(step: ChainStep, own: Own<PartyState>, event: Happened<'saved' | 'saveFailed'>): void {
  const [id = '', label = ''] = event.ticket.split('/');
  const item = own.state.folders[id]?.items[label];
  if (event.type === 'saveFailed') step.reject('saveFailed', { key: event.key, reason: event.reason });
  if (item !== undefined && event.key === `${recordPrefix}${item.record}`) {
    setItem(own, id, label, { ...item, isSaved: true });
  }
}

/** Rebuilds the folders' items from the node's records after a restart. The jobs' entries come with the next proofs. */
export function restoreFolders(own: Own<PartyState>, records: ValueMap): void {
  for (const key of Object.keys(records).sort()) {
    if (!key.startsWith(recordPrefix) || records[key] === null) continue;
    const { job, label, era, value } = records[key] as StoredItem;
    setItem(own, job, label, { value, era, record: Number(key.slice(recordPrefix.length)), isSaved: true });
  }
}

/** Erases items from the disk too, so that a party keeps a sponsor's data no longer than it needs them. */
export function dropItems(
  step: ChainStep,
  own: Own<PartyState>,
  id: Digest,
  isDropped: (label: string, item: FolderItem) => boolean,
): void {
  const { items } = own.state.folders[id]!;
  const dropped = Object.keys(items)
    .filter((label) => isDropped(label, items[label]!))
    .sort();
  if (dropped.length === 0) return;
  for (const label of dropped) {
    if (items[label]!.record !== null) step.save(`${recordPrefix}${items[label]!.record}`, null);
  }
  changeJobFolder(own, id, { items: omitKeys(items, dropped) });
}

/** Removes a job's folder, and erases its items from the disk. */
export function dropFolder(step: ChainStep, own: Own<PartyState>, id: Digest): void {
  dropItems(step, own, id, () => true);
  own.set({ folders: omitKey(own.state.folders, id) });
}

/**
 * Stores the proved entry of a job. After a new offer or lease, it stops the job's downloads, and drops the items of
 * earlier leases, except for the models from which the job may continue.
 */
export function takeJob(step: ChainStep, own: Own<PartyState>, job: MarketJob): void {
  const before = own.state.folders[job.id]!.job;
  const era = leaseNumberOf(job);
  changeJobFolder(own, job.id, { job, shownAt: step.height });
  if (before !== null && leaseNumberOf(before) === era && before.offers === job.offers) return;
  changeJobFolder(own, job.id, { asking: {} });
  const needed = new Set(neededStatesOf(job).map((state) => stateLabel(state)));
  dropItems(step, own, job.id, (label, item) => item.era !== 0 && item.era < era && !needed.has(label));
}
