/** The deadline of a data lease, and the turns that panels of auditors get in a dispute. */
import { assert } from '../../../kernel/assert.ts';
import { digestOf } from '../../chain/ledger/blocks.ts';
import type { Draft } from '../../chain/ledger/draft.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { seatNextPanel } from '../audits/panels.ts';
import type { Books } from '../books.ts';
import { candidatesKey } from '../entries.ts';
import {
  dataLeaseKey,
  dueLeasesKey,
  isDisputed,
  undrawnDisputesKey,
  type DataLease,
  type DisputedLease,
} from './entries.ts';
import { putLast, removeFrom } from './products.ts';

/** Stores a lease with a new deadline. */
export function storeUntil(draft: Draft, lease: DataLease, deadline: number): void {
  removeFrom(draft, dueLeasesKey(lease.deadline), lease.id);
  putLast(draft, dueLeasesKey(deadline), lease.id);
  draft.set(dataLeaseKey(lease.id), { ...lease, deadline });
}

/** The end of a turn in which one party gives files, and another checks them. The owner's offer has no say in it. */
export const fetchDeadline = ({ height, parameters }: Books): number =>
  height + parameters.moveBlocks + parameters.reviewBlocks;

/** Gives the next panel its turn. False if no drawn auditor is left. */
export function beginPanelTurn(books: Books, lease: DisputedLease): boolean {
  const { id, dispute } = lease;
  const added = seatNextPanel(books, id, dispute.drawn, dispute.seats);
  if (added.length === 0) return false;

  const deadline = fetchDeadline(books);
  storeUntil(books.draft, { ...lease, dispute: { ...dispute, seats: [...dispute.seats, ...added] } }, deadline);
  books.draft.emit('data-panel-seated', { lease: id, auditors: added.map(({ account }) => account), deadline });
  return true;
}

/** Draws the auditors of the disputes that began before this round of the beacon. */
export function drawDisputePanels(books: Books, beaconRound: number, value: Digest, panels: number): void {
  for (const id of books.list(undrawnDisputesKey)) {
    const lease = books.draft.need(dataLeaseKey(id));
    assert(isDisputed(lease), 'only an open dispute waits for the beacon');
    if (lease.dispute.beaconRound > beaconRound) continue;

    const seed = digestOf('data-dispute', [value, id, lease.done]);
    const candidates = books.list(candidatesKey).filter(({ account }) => account !== lease.requester);
    const drawn = books.rules.drawAuditors(seed, candidates, panels * books.parameters.panel);

    // A dispute without any auditor ends at its deadline.
    books.remove(undrawnDisputesKey, id);
    beginPanelTurn(books, { ...lease, dispute: { ...lease.dispute, drawn } });
  }
}
