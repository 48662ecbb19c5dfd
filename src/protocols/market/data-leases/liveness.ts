/** What data leases must have reached when a run ends. */
import {
  irrelevant,
  observing,
  satisfied,
  unmet,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { Events } from '../../chain/ledger/events.ts';
import type { ChainData, InBlock } from '../../chain/observations.ts';
import { noneReported, noteBlock, type ReportedBlocks } from '../../chain/unreported-blocks.ts';
import { short, type ById } from '../invariants/history.ts';

const { property } = observing<InBlock<Events> & Pick<ChainData, 'block-finalized'>>();

/** What was open before a block that no validator has reported is `unknown`, until its end is seen. */
type Progress = { readonly states: ById<'open' | 'unknown' | 'ended'>; readonly reported: ReportedBlocks };

const noProgress = (): Progress => ({ states: {}, reported: noneReported() });

/** Validators report each event at their own pace, so a beginning may follow its end. */
function noteEvent({ states }: Progress, id: string, isEnd: boolean): void {
  states[id] = isEnd ? 'ended' : (states[id] ?? 'open');
}

function noteHeight({ states, reported }: Progress, height: number): void {
  if (!noteBlock(reported, height)) return;
  for (const id of Object.keys(states)) if (states[id] === 'open') states[id] = 'unknown';
}

const inconclusive = (id: string): PropertyOutcome => ({
  ...irrelevant,
  isInconclusive: true,
  because: `${short(id)} may have ended in a block that no validator reported`,
});

function allEnded({ states }: Progress, wordsOf: (id: string) => string): PropertyOutcome {
  const ids = Object.keys(states).sort();
  if (ids.length === 0) return { ...unmet, because: 'none has begun' };
  const open = ids.find((id) => states[id] === 'open');
  if (open !== undefined) return { ...unmet, because: wordsOf(short(open)) };
  const unknown = ids.find((id) => states[id] === 'unknown');
  return unknown === undefined ? satisfied : inconclusive(unknown);
}

const leasesEnd: Property<Progress> = property({
  name: 'every data lease has ended',
  kind: 'eventually',
  watches: ['data-lease-requested', 'data-lease-ended', 'block-finalized', 'world-run-ended'],
  start: noProgress,
  observe(leases, { kind, data }) {
    if (kind === 'world-run-ended') return allEnded(leases, (id) => `data lease ${id} is open`);
    if (kind === 'block-finalized') noteHeight(leases, data.height);
    else noteEvent(leases, data.lease, kind === 'data-lease-ended');
    return unmet;
  },
});

const escrowsEnd: Property<Progress> = property({
  name: 'no money stays in escrow',
  kind: 'eventually',
  watches: ['lock-opened', 'lock-ended', 'block-finalized', 'world-run-ended'],
  start: noProgress,
  observe(escrows, { kind, data }) {
    if (kind === 'world-run-ended') return allEnded(escrows, (id) => `escrow ${id} is locked`);
    if (kind === 'block-finalized') noteHeight(escrows, data.height);
    else if (data.purpose === 'escrow') noteEvent(escrows, data.lock, kind === 'lock-ended');
    return unmet;
  },
});

const lastSettles: Property<Progress & { last: string; readonly settled: ById<boolean> }> = property({
  name: 'the last data lease is settled',
  kind: 'eventually',
  watches: ['data-lease-requested', 'data-lease-ended', 'block-finalized', 'world-run-ended'],
  start: () => ({ ...noProgress(), last: '', settled: {} }),
  observe(leases, { kind, data }) {
    const { last, settled, states } = leases;
    if (kind === 'world-run-ended') {
      if (states[last] === 'unknown') return inconclusive(last);
      return settled[last] === true ? satisfied : unmet;
    }
    if (kind === 'block-finalized') {
      noteHeight(leases, data.height);
    } else {
      if (!(data.lease in states)) leases.last = data.lease;
      noteEvent(leases, data.lease, kind === 'data-lease-ended');
      settled[data.lease] ||= kind === 'data-lease-ended' && data.status === 'settled';
    }
    return unmet;
  },
});

export const dataLeaseGoals: readonly Property[] = [leasesEnd, escrowsEnd, lastSettles];
