/** The items of a job's folder: how they are made, saved, restored and dropped. */
import { prefixing } from '../../../authoring/protocols/remembered.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { neededStatesOf } from '../../../protocols/market/audits/unaudited.ts';
import type { Effort } from '../../../protocols/market/economy/profits.ts';
import type { MarketJob } from '../../../protocols/market/entries.ts';
import type { MarketTask } from '../../../protocols/market/exchange/tasks.ts';
import { askVault, type Happened, type Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { folderOf, spend, without, type Case, type Folder, type Item, type Making, type Party } from './state.ts';

/** Tasks that a party has under way at most; the others wait. */
const makingMax = 64;
const recordPrefix = 'market/item/';

type Stored = { readonly job: Digest; readonly label: string; readonly era: number; readonly value: Value };

const emptyFolder: Folder = { job: null, shownAt: 0, items: {}, asking: {}, offered: null, isCrowded: false };

export const eraOf = ({ lease, leases }: MarketJob): number => lease?.number ?? leases + 1;
export const stateLabel: (digest: Digest) => string = prefixing('state ');

/** Opens the folder if there is none. */
export function changeFolder(own: Own<Party>, id: Digest, changes: Partial<Folder>): void {
  const { folders } = own.state;
  own.set({ folders: { ...folders, [id]: { ...(folders[id] ?? emptyFolder), ...changes } } });
}

function setItem(own: Own<Party>, id: Digest, label: string, item: Item): void {
  changeFolder(own, id, { items: { ...own.state.folders[id]?.items, [label]: item } });
}

export const itemOf = <Held extends Value>(at: Case, label: string): Held | undefined =>
  folderOf(at).items[label]?.value as Held | undefined;

/** An item is never replaced. */
export function putItem(own: Own<Party>, id: Digest, label: string, era: number, value: Value): void {
  if (own.state.folders[id]?.items[label] === undefined) {
    setItem(own, id, label, { value, era, record: null, isSaved: false });
  }
}

export const putState = ({ own, job }: Case, state: BlobRef): void =>
  putItem(own, job.id, stateLabel(state.blob), eraOf(job), state);
export const stateOf = (at: Case, digest: Digest): BlobRef | undefined => itemOf(at, stateLabel(digest));

/** A draw that holds for the lease. */
export function decided<Held extends Value>(at: Case, label: string, decide: () => Held): Held {
  if (itemOf(at, label) === undefined) putItem(at.own, at.job.id, label, eraOf(at.job), decide());
  return itemOf<Held>(at, label)!;
}

/** The key of a new making, or undefined if it is under way or has to wait. */
function beginMaking(own: Own<Party>, making: Making): string | undefined {
  const key = `${making.job.slice(0, 16)} ${making.era} ${making.label}`;
  if (key in own.state.making || Object.keys(own.state.making).length >= makingMax) return undefined;
  own.set({ making: { ...own.state.making, [key]: making } });
  return key;
}

/**
 * The result of a task, once it has ended. The label has to determine the input within the era. `on` books its cost.
 */
export function madeIn<Input extends ValueMap, Result extends Value>(
  step: Step,
  own: Own<Party>,
  where: Omit<Making, 'spends'>,
  task: MarketTask<Input, Result>,
  input: Input,
  on?: Effort,
): Result | undefined {
  const item = own.state.folders[where.job]?.items[where.label];
  if (item !== undefined) return (item.value ?? undefined) as Result | undefined;
  if (own.state.failedIn === step.context.ticks) return undefined;
  const key = beginMaking(own, { ...where, spends: on === undefined ? null : { on, gas: task.work(input) } });
  if (key !== undefined) step.compute(task.name, key, input);
  return undefined;
}

export const made = <Input extends ValueMap, Result extends Value>(
  { step, own, job }: Case,
  label: string,
  task: MarketTask<Input, Result>,
  input: Input,
  on?: Effort,
): Result | undefined => madeIn(step, own, { job: job.id, label, era: eraOf(job) }, task, input, on);

export function askedOfVault<Result extends Value>(at: Case, label: string, call: VaultCall): Result | undefined {
  const item = itemOf<Result>(at, label);
  const key =
    item === undefined ? beginMaking(at.own, { job: at.job.id, label, era: eraOf(at.job), spends: null }) : undefined;
  if (key !== undefined) askVault(at.step, key, call);
  return item ?? undefined;
}

/** With an undefined `value` it is made again when it is next needed; with null it is not. */
export function endMaking(own: Own<Party>, key: string, value: Value | undefined): void {
  const { job: id, label, era } = own.state.making[key]!;
  own.set({ making: without(own.state.making, key) });
  const job = own.state.folders[id]?.job;
  if (value !== undefined && job !== undefined && (era === 0 || (job !== null && eraOf(job) === era))) {
    putItem(own, id, label, era, value);
  }
}

export function taskEnded(step: Step, own: Own<Party>, event: Happened<'computed' | 'computeFailed'>): void {
  const { spends } = own.state.making[event.key]!;
  if (spends !== null) spend(step, own.state, spends);
  if (event.type === 'computed') return endMaking(own, event.key, event.result);
  step.reject('taskFailed', { task: event.task, reason: event.reason });
  endMaking(own, event.key, event.reason === deviceFailed ? undefined : null);
}

function freeRecord({ folders }: Party): number {
  const used = new Set(Object.values(folders).flatMap(({ items }) => Object.values(items).map(({ record }) => record)));
  let record = 0;
  while (used.has(record)) record += 1;
  return record;
}

const ticketOf = (id: Digest, label: string): string => `${id}/${label}`;

/** Begins to save those of these items that have no record. Each gets its own, so a torn write loses no other. */
export function saveItems(step: Step, own: Own<Party>, id: Digest, ...labels: readonly string[]): void {
  for (const label of labels) {
    const item = own.state.folders[id]!.items[label]!;
    if (item.record !== null) continue;
    const record = freeRecord(own.state);
    setItem(own, id, label, { ...item, record });
    step.save(`${recordPrefix}${record}`, { job: id, label, era: item.era, value: item.value }, ticketOf(id, label));
  }
}

/** Begins to save those of these items that have no record, and says whether all their saves have ended. */
export function ensureSaved(step: Step, own: Own<Party>, id: Digest, ...labels: readonly string[]): boolean {
  saveItems(step, own, id, ...labels);
  return labels.every((label) => own.state.folders[id]!.items[label]!.isSaved);
}

export const keeps = ({ step, own, job }: Case, ...labels: readonly string[]): boolean =>
  ensureSaved(step, own, job.id, ...labels);

/** A failed save counts too: a party with a full disk goes on from memory, since waiting would miss the deadline. */
export function itemSaved(step: Step, own: Own<Party>, event: Happened<'saved' | 'saveFailed'>): void {
  const [id = '', label = ''] = event.ticket.split('/');
  const item = own.state.folders[id]?.items[label];
  if (event.type === 'saveFailed') step.reject('saveFailed', { key: event.key, reason: event.reason });
  if (item !== undefined && event.key === `${recordPrefix}${item.record}`) {
    setItem(own, id, label, { ...item, isSaved: true });
  }
}

export function restoreFolders(own: Own<Party>, records: ValueMap): void {
  for (const key of Object.keys(records).sort()) {
    if (!key.startsWith(recordPrefix) || records[key] === null) continue;
    const { job, label, era, value } = records[key] as Stored;
    setItem(own, job, label, { value, era, record: Number(key.slice(recordPrefix.length)), isSaved: true });
  }
}

/** Erases items from the disk too, so that a party keeps a sponsor's data no longer than it needs them. */
export function dropItems(
  step: Step,
  own: Own<Party>,
  id: Digest,
  isDropped: (label: string, item: Item) => boolean,
): void {
  const { items } = own.state.folders[id]!;
  const dropped = Object.keys(items)
    .filter((label) => isDropped(label, items[label]!))
    .sort();
  if (dropped.length === 0) return;
  for (const label of dropped) {
    if (items[label]!.record !== null) step.save(`${recordPrefix}${items[label]!.record}`, null);
  }
  changeFolder(own, id, { items: dropped.reduce(without, items) });
}

export function dropFolder(step: Step, own: Own<Party>, id: Digest): void {
  dropItems(step, own, id, () => true);
  own.set({ folders: without(own.state.folders, id) });
}

/** Of an earlier lease only the models stay from which the job may continue. */
export function takeJob(step: Step, own: Own<Party>, job: MarketJob): void {
  const before = own.state.folders[job.id]!.job;
  const era = eraOf(job);
  changeFolder(own, job.id, { job, shownAt: step.height });
  if (before !== null && eraOf(before) === era && before.offers === job.offers) return;
  changeFolder(own, job.id, { asking: {} });
  const needed = new Set(neededStatesOf(job).map((state) => stateLabel(state)));
  dropItems(step, own, job.id, (label, item) => item.era !== 0 && item.era < era && !needed.has(label));
}
