/**
 * What a sponsor of a marketplace (floor.ts) does in each block: its consent, its drafts and their funding, and the
 * review of each lease.
 */
import { memoizeByText } from '../../../authoring/protocols/remembered.ts';
import { wholeBps } from '../../../protocols/chain/ledger/amounts.ts';
import { drawBelow } from '../../../protocols/market/audits/draws.ts';
import { tokensOf } from '../../../protocols/market/economy/profits.ts';
import { approves, sponsorResponseOf } from '../../../protocols/market/economy/strategies.ts';
import { rewardOf } from '../../../protocols/market/economy/workload.ts';
import { consentKey, jobIdOf, pricesKey, sponsorKey, type MarketJob } from '../../../protocols/market/entries.ts';
import { dutyOf } from '../../../protocols/market/jobs/duties.ts';
import { fundedMax, jobsPerSponsorMax } from '../../../protocols/market/jobs/jobs.ts';
import { unitsOf } from '../../../protocols/market/pricing/prices.ts';
import { makeJob } from '../../../protocols/market/work-proof/kinds.ts';
import { stateDigest } from '../../../protocols/market/work-proof/terms.ts';
import { stateAfter } from '../../../protocols/market/work-proof/training.ts';
import { grantConsent } from '../../../protocols/personal-data/consent.ts';
import { playDispute } from './disputes.ts';
import type { Floor, Leased, Trader } from './floor.ts';

const purpose = 'training';
const retention = { from: '1970-01-01T00:00:00Z', until: '9999-01-01T00:00:00Z' };
const manifestOf = memoizeByText(1_024, (subject) =>
  grantConsent({ subject, dataProduct: 'surrogate', purpose, retention }),
);

const noJobs = { drafted: 0, jobs: [] };

export function isSponsorFinished(floor: Pick<Floor, 'entry'>, { account, arrivals }: Trader): boolean {
  const { drafted, jobs } = floor.entry(sponsorKey(account)) ?? noJobs;
  return drafted >= arrivals.length && jobs.length === 0;
}

function review(floor: Floor, me: Trader, job: Leased): void {
  const {
    salt,
    workload: { recheck },
    work,
  } = floor.setting;
  const { id, lease, deadline } = job;
  const of = { job: id, lease: lease.number };
  const rechecks =
    recheck > 0 && Number(drawBelow(salt, `recheck ${id} ${lease.number}`, BigInt(wholeBps))) < recheck * wholeBps;
  const response = sponsorResponseOf(me, lease, rechecks, floor.setting.parameters);
  if (response === 'ignore') return;
  const approve = (): void => (approves(me) ? floor.call(me.account, { type: 'approve', ...of }) : undefined);
  if (floor.ownerOf(lease.worker).downUntil !== null && !lease.review.includes('demanded')) {
    if (floor.height + 1 >= deadline) floor.call(me.account, { type: 'dispute', ...of, about: 'delivery' });
    return;
  }
  if (lease.review.includes('disputed') || response === 'confirm') {
    return approve();
  }
  if (response === 'check') {
    if (floor.height < floor.once(job, 'recheck', () => floor.compute(me, 'check', lease.steps * work.stepGas))) return;
    if (stateDigest(stateAfter(work, floor.deskOf(job).state, lease)) === lease.result) {
      return approve();
    }
  }
  floor.call(me.account, { type: 'dispute', ...of, about: 'lease' });
}

function draft(floor: Floor, { account, name: node, arrivals, deals }: Trader, drafted: number, room: number): void {
  const { workload, terms, parameters } = floor.setting;
  const { height } = floor;
  for (let number = drafted; number < drafted + room && (arrivals[number] ?? Infinity) <= height; number += 1) {
    const id = jobIdOf(account, number);
    const seed = Number.parseInt(id.slice(0, 12), 16);
    floor.desks[id] ??= { state: makeJob('surrogate', { seed }).state, lease: 0, report: null, tasks: {} };
    floor.call(account, {
      type: 'draft',
      number,
      node,
      terms,
      artifact: stateDigest(floor.desks[id].state),
      consent: manifestOf(account).hash,
      purpose,
      steps: workload.steps,
      reward: deals ? workload.steps : rewardOf(workload, terms.stepGas, parameters),
      speedMin: workload.speedMin,
      expiresAt: height + workload.lifeBlocks,
    });
  }
}

/**
 * Funds a sponsor's drafts. The sponsor waits while the base fee is above its limit, and offers no more than one block
 * can take.
 */
function fund(floor: Floor, { account }: Trader, drafts: readonly MarketJob[]): void {
  const {
    workload: { baseFeeMax, steps },
    terms,
    parameters,
  } = floor.setting;
  const { baseFee, funded } = floor.entry(pricesKey)!;
  if (tokensOf(baseFee) > baseFeeMax) return;
  const most = Math.min(
    fundedMax - funded,
    Math.floor((2 * parameters.unitsTarget) / unitsOf(steps, terms.stepGas, parameters)),
  );
  for (const { id } of drafts.slice(0, most)) floor.call(account, { type: 'fund', job: id, baseFeeMax });
}

export function actAsSponsor(floor: Floor, me: Trader): void {
  const { account } = me;
  const manifest = manifestOf(account);
  if (me.arrivals.length > 0 && floor.entry(consentKey(manifest.hash)) === undefined) {
    const { data } = floor.setting.terms;
    floor.call(account, { type: 'grant-consent', manifest, data, sponsor: account, until: Number.MAX_SAFE_INTEGER });
  }
  const { drafted, jobs } = floor.entry(sponsorKey(account)) ?? noJobs;
  const drafts: MarketJob[] = [];
  for (const job of floor.jobs(jobs)) {
    const duty = dutyOf(job, account, floor.height);
    if (duty === 'fund') drafts.push(job);
    else if (duty === 'review') review(floor, me, { ...job, lease: job.lease! });
    else if (duty === 'claim' && me.strategy !== 'silent') floor.call(account, { type: 'claim', job: job.id });
    else playDispute(floor, me, account, job, duty);
  }
  // A refused call holds back the later ones of its account, and funding is the one that may be refused for long.
  draft(floor, me, drafted, jobsPerSponsorMax - jobs.length);
  fund(floor, me, drafts);
}
