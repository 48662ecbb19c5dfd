/**
 * What an auditor of a marketplace (floor.ts) does in each block: its membership, its secrets for the beacon, and its
 * audits.
 */
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import { wholeBps } from '../../../protocols/chain/ledger/amounts.ts';
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import { Draft } from '../../../protocols/chain/ledger/draft.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { commitmentTo } from '../../../protocols/market/audits/beacon.ts';
import type { CallOf } from '../../../protocols/market/calls.ts';
import { tokensOf } from '../../../protocols/market/economy/profits.ts';
import { auditResponseOf, withholdsSecret, type Response } from '../../../protocols/market/economy/strategies.ts';
import {
  beaconKey,
  candidatesKey,
  marketJobKey,
  memberKey,
  undrawnKey,
  type Beacon,
  type Member,
} from '../../../protocols/market/entries.ts';
import { dutyOf, owesSecret, sitsInTrial } from '../../../protocols/market/jobs/duties.ts';
import { hasRules2 } from '../../../protocols/market/parameters.ts';
import { callMarket, endMarketBlock } from '../../../protocols/market/rules.ts';
import { checkSegment, openSegment } from '../../../protocols/market/work-proof/audits.ts';
import { segmentCount, segmentOf } from '../../../protocols/market/work-proof/terms.ts';
import { playDispute } from './disputes.ts';
import type { Floor, Leased, Trader } from './floor.ts';
import { playTrial } from './trials.ts';
import { exposureAt, mayWithdraw } from './worker.ts';

const secretOf = (floor: Floor, account: string, number: number): Digest =>
  digestOf('marketplace-secret', [floor.setting.salt, account, number]);
const commitmentOf = (floor: Floor, account: string, number: number): Digest =>
  commitmentTo(account, secretOf(floor, account, number));
const isInRing = (floor: Floor, account: string): boolean => floor.ownerOf(account).strategy === 'colluding';

/** The chance that a second draw leaves a false segment unseen, or seats only friends. */
function escapeOf(floor: Floor, { lease }: Leased): number {
  const { samples, segments, panel } = floor.setting.parameters;
  const candidates = floor.entry(candidatesKey)!;
  const friends = candidates.filter(({ account }) => isInRing(floor, account)).length;
  let onlyFriends = 1;
  for (let seat = 0; seat < Math.min(panel, candidates.length); seat += 1) {
    onlyFriends *= Math.max(0, friends - seat) / (candidates.length - seat);
  }
  return 1 - Math.min(1, samples / segmentCount(lease, segments)) * (1 - onlyFriends);
}

/**
 * The ring's last member of the beacon waits for all other secrets, and runs the ledger's own draw to see what its
 * secret would do.
 */
function holdsBack(
  floor: Floor,
  account: string,
  { stake }: Member,
  open: NonNullable<Beacon['open']>,
  call: CallOf<'beacon'>,
): boolean {
  const atRisk = floor
    .jobs(floor.entry(undrawnKey) ?? [])
    .map((job) => ({ ...job, lease: job.lease! }))
    .filter(
      (job) =>
        job.lease.commitment!.round <= call.round &&
        isInRing(floor, job.lease.worker) &&
        floor.deskOf(job).report!.falseSegment !== null,
    );
  if (atRisk.length === 0 || open.members.findLast((member) => isInRing(floor, member)) !== account) return false;
  if (open.secrets.filter((secret) => secret === null).length > 1) return floor.height < open.deadline;
  const draft = new Draft(floor.ledger);
  callMarket(draft, account, call);
  endMarketBlock(draft);
  const leases = atRisk.flatMap((job) => {
    const { lease } = draft.need(marketJobKey(job.id));
    if (lease === null || lease.challenge === null) return [];
    const loss = tokensOf(lease.stake) + tokensOf(lease.pay);
    return { exposure: exposureAt(floor, { ...job, lease }), loss, escape: escapeOf(floor, job) };
  });
  return withholdsSecret(leases, (tokensOf(stake) * floor.setting.parameters.auditorSilenceBps) / wholeBps);
}

function giveSecret(floor: Floor, me: Trader, member: Member, beacon: Beacon): void {
  const { account } = me;
  const { commitments } = member;
  const secret = secretOf(floor, account, commitments);
  const next = commitmentOf(floor, account, commitments + 1);
  const call = { type: 'beacon', round: beacon.round, secret, next } as const;
  if (me.strategy !== 'colluding' || !holdsBack(floor, account, member, beacon.open!, call)) floor.call(account, call);
}

/** The place of the first sampled segment that is wrong: −1 for none, and undefined while the check is under way. */
function check(floor: Floor, me: Trader, job: Leased): number | undefined {
  const { work, parameters, workload } = floor.setting;
  const { lease } = job;
  const { report } = floor.deskOf(job);
  const sampled = lease.challenge!.segments.map((index) => ({
    index,
    segment: segmentOf(lease, parameters.segments, index),
  }));
  const doneAt = floor.once(job, `${me.account} checks`, () => {
    // Without the worker's openings, it has to train the whole lease.
    const isAlone = hasRules2(parameters) || floor.ownerOf(lease.worker).downUntil !== null;
    const steps = isAlone
      ? lease.steps
      : workload.checkCost * sampled.reduce((sum, { segment }) => sum + segment.steps, 0);
    return floor.compute(me, 'check', steps * work.stepGas);
  });
  if (floor.height < doneAt) return undefined;
  return sampled.findIndex(({ index, segment }, place) => {
    const opening = openSegment(work, report!.checkpoints[index]!, segment);
    const { before, after } = lease.ends[place]!;
    return checkSegment(work, opening, segment, before, after, fromHex(me.account)) === 'wrong';
  });
}

/** What is left for a front-runner to do after it has outbid the pending findings of the other seats. */
function copy(floor: Floor, me: Trader, { id, lease, deadline }: Leased): Response {
  const others = lease.seats.filter(({ account }) => floor.ownerOf(account).strategy !== 'front-runner');
  const seen = floor.pending.filter(
    ({ action }) =>
      action.type === 'market' &&
      (action.call.type === 'attest' || action.call.type === 'dispute') &&
      action.call.job === id,
  );
  const best = seen.find(({ action }) => action.type === 'market' && action.call.type === 'dispute') ?? seen[0];
  if (best !== undefined) floor.bids.push({ from: me.account, action: best.action });
  if (best === undefined && others.some(({ finding }) => finding === 'sound' || finding === 'disputed')) {
    return 'confirm';
  }
  const canWait =
    others.some(({ finding }) => finding === null) && deadline - floor.height > lease.commitment!.blocks + 1;
  return best !== undefined || canWait ? 'ignore' : 'check';
}

function audit(floor: Floor, me: Trader, job: Leased): void {
  const { account } = me;
  const { lease } = job;
  const of = { job: job.id, lease: lease.number };
  const exposure = me.strategy === 'colluding' && isInRing(floor, lease.worker) ? exposureAt(floor, job) : null;
  if (sitsInTrial(lease, account)) return playTrial(floor, me, job, exposure);
  const wanted = auditResponseOf(me, exposure);
  const response = wanted === 'copy' ? copy(floor, me, job) : wanted;
  // A friend is told which segment is false.
  const known =
    exposure === null ? -1 : lease.challenge!.segments.indexOf(floor.deskOf(job).report!.falseSegment ?? -1);
  const about = response === 'check' ? check(floor, me, job) : response === 'dispute' ? Math.max(0, known) : -1;
  if (response === 'ignore' || about === undefined) return;
  if (about >= 0) return floor.call(account, { type: 'dispute', ...of, about });
  if (known >= 0) floor.tell('work-falsified', { account, ...of });
  floor.call(account, { type: 'attest', ...of, finding: 'sound' });
}

export function actAsAuditor(floor: Floor, me: Trader): void {
  const { account, name: node, identities } = me;
  const beacon = floor.entry(beaconKey)!;
  const member = floor.entry(memberKey(account));
  const { stake } = identities[0]!;
  const settings = () => ({
    slots: 0,
    priceMin: 0,
    commitment: commitmentOf(floor, account, (member?.commitments ?? 0) + 1),
  });
  if (member === undefined) {
    return floor.call(account, { type: 'join', role: 'auditor', node, stake, ...settings(), ticket: null });
  }
  if (owesSecret(beacon, account)) giveSecret(floor, me, member, beacon);
  for (const job of floor.jobs(member.jobs)) {
    const duty = dutyOf(job, account, floor.height);
    if (duty === 'audit') audit(floor, me, { ...job, lease: job.lease! });
    else playDispute(floor, me, account, job, duty);
  }
  if (beacon.open?.members.includes(account) === true) return;
  if (member.standing === 'paused') {
    floor.call(account, { type: 'update', stake: Math.max(0, stake - tokensOf(member.stake)), ...settings() });
  }
  if (mayWithdraw(member, floor.height)) floor.call(account, { type: 'withdraw' });
}
