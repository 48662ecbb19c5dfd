/**
 * How a requester disputes a round that an owner has recorded on the ledger, but whose files are missing or wrong. Such
 * disputes exist from version 4 of the market's rules on, and auditor/deliveries.ts judges them.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { isLess, plus } from '../../../protocols/chain/ledger/amounts.ts';
import { accountKey } from '../../../protocols/chain/ledger/entries.ts';
import type { DataCall } from '../../../protocols/market/data-leases/calls.ts';
import type { DeliveryFault } from '../../../protocols/market/data-leases/delivery.ts';
import { isDisputed, type DataLease } from '../../../protocols/market/data-leases/entries.ts';
import type { Own } from '../../chain/client/part.ts';
import { read } from '../../chain/client/reader.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { changeHeldLease, type HeldLease, type LeasingState } from './state.ts';

/** Each dispute that the owner survives may cost a deposit, so the requester ends a lease after this many. */
const disputesMax = 3;

/** The faults that an auditor would find too. */
const provableFaults: ReadonlySet<DeliveryFault> = new Set([
  'invalidArtifact',
  'artifactOfOtherLease',
  'otherModel',
  'invalidModel',
  'termsNotFollowed',
  'otherManifests',
]);

const hasVerdict = (lease: DataLease): boolean => lease.dispute !== undefined && !isDisputed(lease);

/** The owner and, after a verdict, the auditors that have the round. A node that gave wrong files is left out. */
export function sourcesOfRound({ kept: { lease }, faulty = [] }: HeldLease): NodeId[] {
  if (lease === null) return [];

  const holders = hasVerdict(lease) ? lease.dispute!.seats.filter(({ finding }) => finding === 'sound') : [];
  return [lease.ownerNode, ...holders.map(({ node }) => node)].filter((node) => !faulty.includes(node));
}

/** Notes who gave the files that have failed the check. False if a dispute cannot help against this fault. */
export function blameSource(
  own: Own<LeasingState>,
  { kept, source, faulty = [] }: HeldLease,
  fault: DeliveryFault,
): boolean {
  if (kept.lease === null || source === undefined) return false;

  // Files that the ledger does not name may be a late answer, but not after a verdict. Then their source is dropped,
  // or an owner could keep the requester too busy with such files to check those of an auditor.
  const isStalling = fault === 'unrecordedArtifact' && hasVerdict(kept.lease);
  if (!provableFaults.has(fault) && !isStalling) return false;

  changeHeldLease(own, kept.id, { faulty: [...faulty, source] });
  return true;
}

/** The requester disputes wrong files at once, and missing ones after half of its turn. */
function wantsDispute(step: ChainStep, { kept: { lease, result }, faulty = [] }: HeldLease): boolean {
  if (lease?.recourse === undefined || lease.status !== 'delivered' || lease.dispute !== undefined) return false;
  if (result?.hash === lease.delivered?.artifact) return false;

  return faulty.length > 0 || 2 * (lease.deadline - step.height) <= lease.recourse.confirmBlocks;
}

/** Keeps the balance current while a dispute waits for the tokens of its deposit. */
export function pollBalance(step: ChainStep, held: HeldLease): void {
  if (wantsDispute(step, held)) read(step, accountKey(accountOf(step, step.profile.self).key));
}

/** The dispute that is due, if the requester can pay for it: a refusal would hold up its other leases. */
export function dueDispute(step: ChainStep, held: HeldLease): DataCall | undefined {
  if (!wantsDispute(step, held)) return undefined;

  const { id, done, recourse } = held.kept.lease!;
  const balance = accountOf(step, step.profile.self).entry?.balance ?? 0;
  if (isLess(balance, plus(recourse!.deposit, step.context.fee))) return undefined;
  return { type: 'dispute-round', lease: id, round: done + 1 };
}

/** Whether the requester ends the lease with the round that it has just got. */
export const hasTooManyDisputes = (lease: DataLease): boolean =>
  (lease.recourse?.disputes ?? 0) >= disputesMax && lease.status === 'delivered' && lease.done + 1 < lease.rounds;
