/**
 * The moves of workers and auditors in a *trial*, which is the audit of a lease under version 2 of the market's rules
 * (protocols/market/audits/trials.ts).
 */
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { hiddenRoot, plantOf, sealOf, withPlantedError } from '../../../protocols/market/audits/seals.ts';
import {
  auditResponseOf,
  plantsErrors,
  trialResponseOf,
  unseals,
  type Exposure,
} from '../../../protocols/market/economy/strategies.ts';
import { hiddenRevealOf } from '../../../protocols/market/jobs/duties.ts';
import { hasRules2 } from '../../../protocols/market/parameters.ts';
import { rootOfCheckpoints } from '../../../protocols/market/work-proof/commitments.ts';
import { stateDigest } from '../../../protocols/market/work-proof/terms.ts';
import { checkpointsOf } from '../../../protocols/market/work-proof/training.ts';
import type { Floor, Leased, Trader } from './floor.ts';

const secretOf = (floor: Floor, { id, lease }: Leased, account: string): Digest =>
  digestOf('marketplace-lease-secret', [floor.setting.salt, account, id, lease.number]);

/** What the worker commits to, under either rules. */
export function commitmentOf(floor: Floor, job: Leased): Digest {
  const root = rootOfCheckpoints(floor.deskOf(job).report!.digests);
  return hasRules2(floor.setting.parameters) ? hiddenRoot(root, secretOf(floor, job, job.lease.worker)) : root;
}

export function showOrReveal(floor: Floor, me: Trader, job: Leased): void {
  const { id, lease } = job;
  const secret = secretOf(floor, job, lease.worker);
  if (lease.trial?.turn !== 'show') {
    return floor.call(lease.worker, hiddenRevealOf(id, lease, floor.deskOf(job).report!.digests, secret));
  }
  const plant = plantsErrors(me) ? plantOf(lease.challenge!, secret, floor.setting.parameters.plantRateBps!) : null;
  const checkpoints = withPlantedError(floor.deskOf(job).report!.digests, plant);
  floor.call(lease.worker, { type: 'show', job: id, lease: lease.number, checkpoints });
}

function trueCheckpoints(floor: Floor, job: Leased): Digest[] {
  const { work, parameters } = floor.setting;
  return checkpointsOf(work, floor.deskOf(job).state, job.lease, parameters.segments).map((state) =>
    stateDigest(state),
  );
}

/** The root that an auditor seals; undefined while it checks. A friend is told the committed root, past any plant. */
function chooseRootToSeal(floor: Floor, me: Trader, job: Leased, exposure: Exposure | null): Digest | undefined {
  const response = exposure === null ? trialResponseOf(me) : auditResponseOf(me, exposure);
  if (response === 'dispute') return job.lease.challenge!.seed;
  if (exposure !== null) return rootOfCheckpoints(floor.deskOf(job).report!.digests);
  if (response !== 'check') return job.lease.trial!.shown!;
  const begin = (): number => floor.compute(me, 'check', job.lease.steps * job.terms.stepGas);
  if (floor.height < floor.once(job, `${me.account} checks`, begin)) return undefined;
  return rootOfCheckpoints(trueCheckpoints(floor, job));
}

/** A front-runner repeats the pending seal of another seat, and later the call that opens it. */
function copyPending(floor: Floor, { account }: Trader, { id, lease }: Leased): void {
  const seen = floor.pending.find(
    ({ action }) =>
      action.type === 'market' &&
      action.call.type === lease.trial!.turn &&
      'job' in action.call &&
      action.call.job === id,
  );
  if (seen !== undefined) floor.bids.push({ from: account, action: seen.action });
}

/** An auditor that has not checked concedes. A griefer disputes all the same. */
function dissent(floor: Floor, me: Trader, job: Leased): void {
  const { id, lease } = job;
  const of = { job: id, lease: lease.number };
  const wrong = trialResponseOf(me) === 'check' ? floor.deskOf(job).report!.falseSegment : null;
  if (wrong === null && me.strategy !== 'griefing') {
    return floor.call(me.account, { type: 'attest', ...of, finding: 'sound' });
  }
  floor.call(me.account, { type: 'dispute', ...of, about: lease.challenge!.segments.indexOf(wrong ?? 0) });
}

/** `exposure` is that of a friend's lease, and null for any other. */
export function playTrial(floor: Floor, me: Trader, job: Leased, exposure: Exposure | null): void {
  const { account } = me;
  const { id, lease } = job;
  if (lease.result !== null) return dissent(floor, me, job);
  if (trialResponseOf(me) === 'copy') return copyPending(floor, me, job);
  const root = chooseRootToSeal(floor, me, job, exposure);
  if (root === undefined) return;
  const of = { job: id, lease: lease.number };
  const secret = secretOf(floor, job, account);
  if (lease.trial!.turn === 'unseal') {
    if (unseals(me, lease)) floor.call(account, { type: 'unseal', ...of, root, secret });
    return;
  }
  const coversUp = exposure !== null && exposure !== 'unseen' && auditResponseOf(me, exposure) === 'confirm';
  if (coversUp) floor.tell('work-falsified', { account, ...of });
  floor.call(account, { type: 'seal', ...of, seal: sealOf(account, { ...of, root }, secret) });
}
