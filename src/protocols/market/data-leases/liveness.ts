/** What data leases must have reached when a run ends. */
import { observing, satisfied, unmet, type Outcome, type Property } from '../../../kernel/properties.ts';
import type { Events } from '../../chain/ledger/events.ts';
import type { InBlock } from '../../chain/observations.ts';
import { short, type ById } from '../invariants/history.ts';

const { property } = observing<InBlock<Events>>();

/** By id, whether it has ended. Validators report each event at their own pace. */
type Ended = ById<boolean>;

function allEnded(ended: Ended, wordsOf: (id: string) => string): Outcome {
  const ids = Object.keys(ended).sort();
  if (ids.length === 0) return { ...unmet, because: 'none has begun' };
  const open = ids.find((id) => !ended[id]);
  return open === undefined ? satisfied : { ...unmet, because: wordsOf(short(open)) };
}

const leasesEnd: Property<Ended> = property({
  name: 'every data lease has ended',
  kind: 'eventually',
  watches: ['data-lease-requested', 'data-lease-ended', 'world-run-ended'],
  start: () => ({}),
  observe(ended, { kind, data }) {
    if (kind === 'world-run-ended') return allEnded(ended, (id) => `data lease ${id} is open`);
    ended[data.lease] ||= kind === 'data-lease-ended';
    return unmet;
  },
});

const escrowsEnd: Property<Ended> = property({
  name: 'no money stays in escrow',
  kind: 'eventually',
  watches: ['lock-opened', 'lock-ended', 'world-run-ended'],
  start: () => ({}),
  observe(ended, { kind, data }) {
    if (kind === 'world-run-ended') return allEnded(ended, (id) => `escrow ${id} is locked`);
    if (data.purpose === 'escrow') ended[data.lock] ||= kind === 'lock-ended';
    return unmet;
  },
});

/** `settled` tells of each lease whether it was settled. */
const lastSettles: Property<{ last: string; readonly settled: ById<boolean> }> = property({
  name: 'the last data lease is settled',
  kind: 'eventually',
  watches: ['data-lease-requested', 'data-lease-ended', 'world-run-ended'],
  start: () => ({ last: '', settled: {} }),
  observe(leases, { kind, data }) {
    const { last, settled } = leases;
    if (kind === 'world-run-ended') return settled[last] === true ? satisfied : unmet;
    if (!(data.lease in settled)) leases.last = data.lease;
    settled[data.lease] ||= kind === 'data-lease-ended' && data.status === 'settled';
    return unmet;
  },
});

export const dataLeaseGoals: readonly Property[] = [leasesEnd, escrowsEnd, lastSettles];
