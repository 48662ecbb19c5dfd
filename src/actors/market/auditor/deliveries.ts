/**
 * The part of an auditor that judges disputed rounds of data leases. It fetches the files from the owner, checks and
 * saves them, and attests. The requester gets them only after a verdict that makes it pay. The files are erased when
 * the round ends.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { backOff } from '../../../kernel/time.ts';
import { genesisPlanOf } from '../../../protocols/chain/ledger/genesis.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { auditorsWith } from '../../../protocols/market/audits/panels.ts';
import type { DataCalls } from '../../../protocols/market/data-leases/calls.ts';
import { checkDeliveryTask, type Checked, type RoundFiles } from '../../../protocols/market/data-leases/delivery.ts';
import { dataLeaseKey, isDisputed, type DataLease } from '../../../protocols/market/data-leases/entries.ts';
import { dataLeasesProtocol } from '../../../protocols/market/data-leases/protocol.ts';
import { marketJobKey } from '../../../protocols/market/entries.ts';
import type { ResultGiven, ResultWanted } from '../../../protocols/market/home/messages.ts';
import { homeProtocol } from '../../../protocols/market/home/protocol.ts';
import { hasRules4 } from '../../../protocols/market/parameters.ts';
import { definePart, type Happened, type Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf, mayOrder, placeAction } from '../../chain/client/wallet.ts';

/** The record of an audit: a proved entry with its height, and the files that have passed the check. */
type Stored = { readonly lease: DataLease; readonly provedAt: number; readonly files: RoundFiles | null };

type Audit = Stored & {
  readonly isSaving: boolean;
  readonly checking: RoundFiles | null;
  /** How often the auditor has asked the owner, and how many of the owner's answers have failed the check. */
  readonly asks: number;
  readonly faults: number;
  /** Whether the auditor's own device failed in the last check, which is not held against the owner. */
  readonly hasDeviceFailed: boolean;
  /** The status period of the last request to the owner, or answer to the requester. */
  readonly sentIn: number;
};

type State = {
  readonly reviewBlocks: number;
  readonly audits: { readonly [lease: Digest]: Audit };
  /** The height at which a finding last ended. An older proof may still show its seat as open. */
  readonly endedAt: number;
  /** Findings that were refused in a row, and the status period before which it signs no other. */
  readonly refusals: number;
  readonly restsUntil: number;
};

/**
 * An owner counts as absent after so many requests, and as wrong after so many faults. One fault may be a late answer.
 */
const tries = 3;
const restDoublingsMax = 5;
const recordPrefix = 'market/disputed/';
const orderLabel = 'attest-round';

const unbegun = { isSaving: false, checking: null, asks: 0, faults: 0, hasDeviceFailed: false, sentIn: -1 } as const;

const ownAccount = (step: ChainStep): string => accountOf(step, step.profile.self).key;
const idsOf = ({ audits }: State): Digest[] => Object.keys(audits).sort();

/** Names the task and the save of one round, since their ends may come during the dispute of the next. */
const ticketOf = ({ lease }: Audit): string => `${lease.id} ${lease.done + 1}`;
const findAudit = ({ audits }: State, ticket: string): Audit | undefined =>
  Object.values(audits).find((audit) => ticketOf(audit) === ticket);

const owesFinding = (step: ChainStep, { lease }: Audit): boolean =>
  isDisputed(lease) && auditorsWith(lease.dispute.seats, null).includes(ownAccount(step));

const wantsFiles = (step: ChainStep, audit: Audit): boolean =>
  owesFinding(step, audit) && audit.files === null && audit.checking === null && audit.faults < tries;

function putAudit(own: Own<State>, audit: Audit): void {
  own.set({ audits: { ...own.state.audits, [audit.lease.id]: audit } });
}

function initial({ config }: StartInput): State | null {
  const { market } = genesisPlanOf(config);
  if (market === undefined || !hasRules4(market)) return null;
  return { reviewBlocks: market.reviewBlocks, audits: {}, endedAt: 0, refusals: 0, restsUntil: 0 };
}

function restoreAudits(own: Own<State>, records: ValueMap): void {
  for (const [key, stored] of Object.entries(records)) {
    if (key.startsWith(recordPrefix) && stored !== null) putAudit(own, { ...unbegun, ...(stored as Stored) });
  }
}

function takeLease(step: ChainStep, own: Own<State>, id: Digest, lease: DataLease | null): void {
  const before = own.state.audits[id];
  // After a restart, a validator that lags may prove a state from before the dispute.
  if (step.height < (before?.provedAt ?? 0)) return;

  const hasSeat = lease?.dispute?.seats.some(({ account }) => account === ownAccount(step)) === true;
  if (hasSeat && before?.lease.done === lease.done) return putAudit(own, { ...before, lease, provedAt: step.height });

  if (before?.files) step.save(recordPrefix + id, null);
  if (hasSeat) putAudit(own, { ...unbegun, lease, provedAt: step.height, files: null });
  else own.set({ audits: omitKey(own.state.audits, id) });
}

/**
 * The ledger lists an auditor's jobs and disputed data leases together, and the auditor first reads each id as a job.
 * If the ledger has no such job, the auditor reads the id as a data lease.
 */
function takeProof(step: ChainStep, own: Own<State>, key: string, value: Value): void {
  const id = key.slice(key.lastIndexOf('/') + 1);
  if (key === dataLeaseKey(id)) takeLease(step, own, id, value as DataLease | null);
  else if (key === marketJobKey(id) && value === null && !(id in own.state.audits)) read(step, dataLeaseKey(id));
}

function askOwner(step: ChainStep, own: Own<State>, audit: Audit): void {
  const { ticks } = step.context;
  if (!wantsFiles(step, audit) || audit.sentIn === ticks) return;

  putAudit(own, { ...audit, asks: audit.asks + 1, sentIn: ticks });
  step.send(audit.lease.ownerNode, { kind: 'ResultWanted', lease: audit.lease.id });
}

function beginCheck(step: ChainStep, own: Own<State>, from: NodeId, given: ResultGiven): void {
  const { model, artifact, manifests, training } = given;
  const audit = own.state.audits[given.lease];
  if (audit?.lease.ownerNode !== from || training === undefined) return step.reject('notAsked', { from });
  if (!wantsFiles(step, audit)) return;

  // The check also accepts the files of the confirmed round, which must not pass for those of the disputed round.
  const lease = { ...audit.lease, confirmed: null };
  const checking = { model, artifact, manifests };
  putAudit(own, { ...audit, checking });
  step.compute(checkDeliveryTask.name, ticketOf(audit), { ...checking, lease, training });
}

function finishCheck(step: ChainStep, own: Own<State>, event: Happened<'computed' | 'computeFailed'>): void {
  const audit = event.task === checkDeliveryTask.name ? findAudit(own.state, event.key) : undefined;
  if (!audit?.checking) return;

  const hasDeviceFailed = event.type === 'computeFailed' && event.reason === deviceFailed;
  const after = { ...audit, checking: null, hasDeviceFailed };
  if (hasDeviceFailed) return putAudit(own, after);

  const isSound = event.type === 'computed' && 'hash' in (event.result as Checked);
  if (!isSound) return putAudit(own, { ...after, faults: audit.faults + 1 });

  const { lease, provedAt, checking: files } = audit;
  putAudit(own, { ...after, files, isSaving: true });
  step.save(recordPrefix + lease.id, { lease, provedAt, files } satisfies Stored, ticketOf(audit));
}

/** Files that did not reach the disk were available all the same, and are passed on from the memory. */
function finishSave(_: ChainStep, own: Own<State>, { key, ticket }: Happened<'saved' | 'saveFailed'>): void {
  const audit = key.startsWith(recordPrefix) ? findAudit(own.state, ticket) : undefined;
  if (audit !== undefined) putAudit(own, { ...audit, isSaving: false });
}

/**
 * The finding, if there is one yet. The owner has until the last third of `reviewBlocks`, which is kept for the call.
 */
function findingOf(
  step: ChainStep,
  { reviewBlocks }: State,
  audit: Audit,
): DataCalls['attest-round']['finding'] | undefined {
  const isLate = 3 * (audit.lease.deadline - step.height) <= reviewBlocks;
  if (audit.files !== null) return isLate || !audit.isSaving ? 'sound' : undefined;
  if (audit.checking !== null || audit.hasDeviceFailed) return undefined;
  return audit.faults >= tries || (isLate && audit.asks >= tries) ? 'unavailable' : undefined;
}

function attest(step: ChainStep, { state }: Own<State>, audit: Audit): void {
  const account = accountOf(step, step.profile.self);
  if (!mayOrder(account) || step.context.ticks < state.restsUntil) return;
  if (!owesFinding(step, audit) || audit.provedAt < state.endedAt) return;

  const finding = findingOf(step, state, audit);
  if (finding === undefined) return;

  const call = { type: 'attest-round', lease: audit.lease.id, round: audit.lease.done + 1, finding } as const;
  placeAction(step, account.name, { number: account.purse.taken, label: orderLabel }, { type: 'market', call });
}

/**
 * Gives the files to the requester after the verdict. A verdict against the owner ends the lease and erases its audit,
 * so an audit with a verdict means that the requester pays.
 */
function relayFiles(step: ChainStep, own: Own<State>, from: NodeId, { lease: id }: ResultWanted): void {
  const { ticks } = step.context;
  const audit = own.state.audits[id];
  if (audit?.lease.node !== from || audit.files === null) return step.reject('notServed', { from });
  if (isDisputed(audit.lease) || audit.sentIn === ticks) return;

  putAudit(own, { ...audit, sentIn: ticks });
  step.observe('data-round-relayed', { lease: id, round: audit.lease.done + 1 });
  step.send(from, { kind: 'ResultGiven', lease: id, ...audit.files });
}

const part = definePart<State>({
  name: 'deliveries',
  initial,
  start: (_, own, __, records) => restoreAudits(own, records),
  poll(step, { state }) {
    for (const id of idsOf(state)) read(step, dataLeaseKey(id));
  },
  proved: takeProof,
  advance(step, own) {
    for (const id of idsOf(own.state)) {
      askOwner(step, own, own.state.audits[id]!);
      attest(step, own, own.state.audits[id]!);
    }
  },
  ended(step, own, _, { label }, reason) {
    if (label !== orderLabel) return;

    // Each repetition of a refused call raises its fee, so the pauses between them double.
    const { refusals } = own.state;
    const restsUntil = step.context.ticks + backOff(1, refusals, restDoublingsMax);
    own.set({ endedAt: step.height, ...(reason === null ? { refusals: 0 } : { refusals: refusals + 1, restsUntil }) });
  },
  computed: finishCheck,
  saved: finishSave,
  on: { ResultGiven: beginCheck, ResultWanted: relayFiles },
});

/** What the role `auditor` has beside its work on jobs. */
export const deliveries = { parts: [part], protocols: [dataLeasesProtocol, homeProtocol], tasks: [checkDeliveryTask] };
