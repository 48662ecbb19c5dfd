/** The calls of a market's participants: due moves, stale calls and silence, at random. */
import type { Call } from '../../../src/protocols/market/calls.ts';
import { beaconKey, sponsorKey, type MarketJob } from '../../../src/protocols/market/entries.ts';
import { dutyOf, owesSecret } from '../../../src/protocols/market/jobs/duties.ts';
import { digest } from '../chain/ledger/test-chain.ts';
import { auditors, historyOf, truth, type TestMarket } from './test-market.ts';

export type Pick = <Item>(items: readonly Item[]) => Item;
const lazy = historyOf(2);

/** An auditor forgets what it sealed, so some seals stay closed. */
function findingCall(market: TestMarket, name: string, { id, lease }: MarketJob, pick: Pick): Call {
  const root = pick([market.rootOf(id), market.rootOf(id), lease!.trial!.shown, null]);
  return lease!.trial!.turn === 'seal' ? market.sealOf(name, id, root) : market.unsealOf(id, root);
}

function dueCall(market: TestMarket, name: string, entry: MarketJob, pick: Pick): Call | undefined {
  const { id: job, lease: held, leases: lease, offers: offer } = entry;
  const history = held?.worker === digest('wil') && held.first === 0 ? lazy : truth;
  const dispute = { type: 'dispute', job, lease, about: pick([0, 1, 'lease', 'delivery'] as const) } as const;
  const attest = (finding: 'sound' | 'unavailable') => ({ type: 'attest', job, lease, finding }) as const;
  switch (dutyOf(entry, digest(name), market.height + 1)) {
    case undefined:
      return undefined;
    case 'fund':
      return { type: 'fund', job, baseFeeMax: 100 };
    case 'answer':
      return { type: pick(['accept', 'accept', 'accept', 'decline']), job, offer };
    case 'commit':
      return market.commitOf(job, history);
    case 'reveal':
      return held!.trial?.turn === 'show' ? market.showOf(job, history) : market.revealOf(job, history);
    case 'audit':
      if (held!.result === null) return findingCall(market, name, entry, pick);
      return pick([attest('sound'), attest('sound'), attest('unavailable'), dispute]);
    case 'review':
      return pick([{ type: 'approve', job, lease }, dispute]);
    case 'claim':
      return { type: 'claim', job };
    default:
      return market.moveOf(job, history, truth)[1];
  }
}

export function callOf(market: TestMarket, name: string, sent: readonly Call[], pick: Pick): Call | undefined {
  const jobs = (market.entry(sponsorKey(digest('sponsor')))?.jobs ?? []).map((id) => market.job(id));
  const [member, luck] = [market.member(name), pick(Array.from({ length: 100 }, (_, index) => index))];
  if (luck < 20) return undefined;
  if (luck < 28) {
    return pick([...sent, ...jobs.map(({ id: job }) => ({ type: 'cancel', job }) as const), { type: 'withdraw' }]);
  }
  if (luck === 28) return { type: 'leave' };
  if (owesSecret(market.entry(beaconKey), digest(name))) return market.secretOf(name);
  if (member?.standing === 'paused') return market.update(name, 500);
  if (member?.standing === 'left' && member.jobs.length === 0 && member.stake !== 0) return { type: 'withdraw' };
  if ((member?.stake ?? 0) === 0 && auditors.includes(name)) return market.joinAsAuditor(name);
  if ((member?.stake ?? 0) === 0 && ['wen', 'wil'].includes(name)) return market.joinAsWorker(name);
  if (name === 'sponsor' && jobs.length < 3 && luck > 60) {
    return market.draftOf({ steps: pick([1, 5, 9]), expiresAt: market.height + 40 });
  }
  return pick(jobs.flatMap((job) => dueCall(market, name, job, pick) ?? []));
}
