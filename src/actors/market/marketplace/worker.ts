/** What a worker of a marketplace (floor.ts) does in each block: its identities and their tickets, and its leases. */
import { parametersKey, reputationKey } from '../../../protocols/chain/ledger/entries.ts';
import { decayed } from '../../../protocols/chain/ledger/reputation.ts';
import { tokensOf } from '../../../protocols/market/economy/profits.ts';
import {
  acceptsOffer,
  claimedCheckpoints,
  dropsLease,
  exposureOf,
  falseSegmentOf,
  reveals,
  trainedSteps,
  type Exposure,
} from '../../../protocols/market/economy/strategies.ts';
import { admissionKey, memberKey, type MarketJob, type Member } from '../../../protocols/market/entries.ts';
import { dutyOf, revealOf } from '../../../protocols/market/jobs/duties.ts';
import { ticketChallenge, ticketTarget } from '../../../protocols/market/members/admission.ts';
import { hasRules2 } from '../../../protocols/market/parameters.ts';
import { solveTicket, ticketGas } from '../../../protocols/market/work-proof/difficulty.ts';
import { segmentOf, stateDigest } from '../../../protocols/market/work-proof/terms.ts';
import { creditWork, workerSettingsOf } from './dealing.ts';
import { playDispute } from './disputes.ts';
import { deriveAccount, type Floor, type Identity, type Leased, type Trader } from './floor.ts';
import { commitmentOf, showOrReveal } from './trials.ts';

/** The simulation really makes each try, so this bounds the time of a block. */
const triesPerBlockMax = 64;
/** A further identity gets the fees of this many transactions at a time. */
const allowance = 100;

/** Whether an identity can pay `amount` and some fees. If not, its owner sends it more. */
function isFunded(floor: Floor, me: Trader, account: string, amount: number): boolean {
  const { fee } = floor.setting;
  if (account === me.account || floor.balanceOf(account) > amount + (allowance / 4) * fee) return true;
  floor.pending.push({
    from: me.account,
    action: { type: 'transfer', to: account, amount: amount + allowance * fee + 1 },
  });
  return false;
}

function join(floor: Floor, me: Trader, identity: Identity): Identity {
  const { account, stake, nonce: first } = identity;
  const admission = floor.entry(admissionKey)!;
  if (!isFunded(floor, me, account, stake)) return identity;
  const seed = admission.seeds[0]!;
  const target = ticketTarget(admission, floor.setting.parameters, floor.height);
  const tries = Math.ceil(Math.min(triesPerBlockMax, me.speed / ticketGas) / me.identities.length);
  const nonce = solveTicket(ticketChallenge(seed, account), target, first, tries);
  floor.spend(account, 'ticket', (nonce === undefined ? tries : nonce - first + 1) * ticketGas);
  if (nonce === undefined) return { ...identity, nonce: first + tries };
  floor.call(account, {
    type: 'join',
    role: 'worker',
    node: me.name,
    stake,
    ...workerSettingsOf(floor, me),
    ticket: { seed, nonce },
  });
  return { ...identity, nonce };
}

function train(floor: Floor, me: Trader, { paid }: Member, job: Leased): number {
  const { work, parameters } = floor.setting;
  const { lease } = job;
  const desk = floor.deskOf(job);
  const { height } = floor;
  const { score } = decayed(
    floor.entry(reputationKey(lease.worker)) ?? { score: 0, at: height },
    height,
    floor.entry(parametersKey)!,
  );
  const trained = trainedSteps(me, lease.steps, { paid, reputation: score }, parameters);
  // Work that would be late is not begun.
  if (floor.finishOf(me, trained * work.stepGas) > job.deadline) return job.deadline + 1;
  const claim = { work, state: desk.state, span: lease, trained };
  const checkpoints = claimedCheckpoints(claim, parameters.segments);
  const digests = checkpoints.map((state) => stateDigest(state));
  const falseSegment = falseSegmentOf(claim, parameters.segments);
  floor.desks[job.id] = { ...desk, report: { trained, checkpoints, digests, falseSegment } };
  if (falseSegment !== null) floor.tell('work-falsified', { account: lease.worker, job: job.id, lease: lease.number });
  return floor.compute(me, 'training', trained * work.stepGas);
}

/** How far the audit of a lease would expose its worker. The lease must have a challenge. */
export function exposureAt(floor: Floor, job: Leased): Exposure {
  const isInRing = (account: string): boolean => floor.ownerOf(account).strategy === 'colluding';
  const isFriend = (auditor: string): boolean => isInRing(job.lease.worker) && isInRing(auditor);
  return exposureOf(job.lease.challenge!, floor.deskOf(job).report!.falseSegment, isFriend, floor.setting.parameters);
}

function reveal(floor: Floor, me: Trader, job: Leased): void {
  const { lease } = job;
  const { trained, digests } = floor.deskOf(job).report!;
  const { work, parameters } = floor.setting;
  if (!reveals(me, exposureAt(floor, job))) return;
  if (hasRules2(parameters)) return showOrReveal(floor, me, job);
  floor.once(job, 'opening', () => {
    const opened = lease.challenge!.segments.map((index) => segmentOf(lease, parameters.segments, index));
    const steps = opened.reduce(
      (sum, one) => sum + Math.max(0, Math.min(one.steps, lease.first + trained - one.first)),
      0,
    );
    floor.spend(lease.worker, 'opening', steps * work.stepGas);
    return floor.height;
  });
  floor.call(lease.worker, revealOf(job.id, lease, digests));
}

function serve(floor: Floor, me: Trader, account: string, member: Member, found: MarketJob): void {
  const { id, offer, offers, lease, terms } = found;
  const duty = dutyOf(found, account, floor.height);
  if (duty === 'answer') {
    const canFinish =
      floor.finishOf(me, offer!.steps * terms.stepGas) < floor.height + floor.setting.parameters.leaseBlocks;
    const isOwnKind = me.deals === floor.ownerOf(found.sponsor).deals;
    const accepts = isOwnKind && member.standing !== 'banned' && acceptsOffer(me, canFinish);
    return floor.call(account, { type: accepts ? 'accept' : 'decline', job: id, offer: offers });
  }
  if (lease === null) return;
  const job = { ...found, lease };
  if (duty === 'reveal') return reveal(floor, me, job);
  if (duty === 'claim' && lease.result !== null && job.dispute === null) {
    return floor.call(account, { type: 'claim', job: id });
  }
  if (duty !== 'commit') return playDispute(floor, me, account, job, duty);
  if (dropsLease(me) || floor.height < floor.once(job, 'training', () => train(floor, me, member, job))) return;
  floor.call(account, {
    type: 'commit',
    job: id,
    lease: lease.number,
    root: commitmentOf(floor, job),
  });
}

/** Whether a member that has left or was banned may take its stake back now. */
export const mayWithdraw = ({ freeAt, jobs, stake }: Member, height: number): boolean =>
  freeAt !== null && height >= freeAt && jobs.length === 0 && stake !== 0;

/** Ends the duties of a banned identity, and returns its tokens. False once nothing is left to do. */
function windUp(floor: Floor, me: Trader, account: string): boolean {
  const member = floor.entry(memberKey(account))!;
  for (const job of floor.jobs(member.jobs)) serve(floor, me, account, member, job);
  if (mayWithdraw(member, floor.height)) floor.call(account, { type: 'withdraw' });
  if (member.stake !== 0 || member.jobs.length > 0) return true;
  const amount = floor.balanceOf(account) - floor.setting.fee;
  if (account !== me.account && amount > 0) {
    floor.pending.push({ from: account, action: { type: 'transfer', to: me.account, amount } });
  }
  return false;
}

export function newIdentity(floor: Floor, me: Trader, stake: number): Identity {
  const account = deriveAccount(floor.setting.salt, me.name, me.made);
  me.made += 1;
  floor.declare(me, account);
  return { account, stake, nonce: 0 };
}

function act(floor: Floor, me: Trader, identity: Identity): Identity[] {
  const { account, stake } = identity;
  const member = floor.entry(memberKey(account));
  if (member === undefined) return [join(floor, me, identity)];
  if (member.freeAt !== null) {
    me.retired = [...me.retired, account];
    return me.strategy === 'sybil' ? [newIdentity(floor, me, stake)] : [];
  }
  for (const job of floor.jobs(member.jobs)) serve(floor, me, account, member, job);
  creditWork(floor, me, account, member);
  const lost = member.standing === 'paused' ? Math.max(0, stake - tokensOf(member.stake)) : 0;
  if (isFunded(floor, me, account, lost) && member.standing === 'paused' && floor.balanceOf(account) > lost) {
    floor.call(account, { type: 'update', stake: lost, ...workerSettingsOf(floor, me) });
  }
  return [identity];
}

export function actAsWorker(floor: Floor, me: Trader): void {
  if (me.retired.length > 0) me.retired = me.retired.filter((account) => windUp(floor, me, account));
  me.identities = me.identities.flatMap((identity) => act(floor, me, identity));
  if (me.strategy !== 'front-runner') return;
  for (const { from, action } of floor.pending) {
    const isWorthCopying =
      action.type === 'market' && ['join', 'accept', 'commit', 'reveal'].includes(action.call.type);
    if (isWorthCopying && floor.ownerOf(from).side === 'worker' && from !== me.account) {
      floor.bids.push({ from: me.account, action });
    }
  }
}
