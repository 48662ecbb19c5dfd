/**
 * Follows the final headers of the chain.
 *
 * One validator, the *source*, sends each new head. Without a source the client makes a *survey*: it asks several
 * validators, and takes the highest head that one of them proves. Former validators can sign a fork that begins right
 * after an old checkpoint. The honest head is then an unbonding period higher, so one honest answer shows that the
 * checkpoint has expired.
 */
import { choose } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { checkHead } from '../../../protocols/chain/acts.ts';
import { isExpired } from '../../../protocols/chain/heads.ts';
import { sharedHeaderDigest } from '../../../protocols/chain/ledger/blocks.ts';
import { pausesOf } from '../../../protocols/chain/ledger/clock.ts';
import { adoptSet } from '../../../protocols/chain/light-client/trust-acts.ts';
import { followTicks, type CheckpointGiven, type HeadGiven } from '../../../protocols/chain/messages.ts';
import type { ValidatorSet } from '../../../protocols/chain/simplex/votes.ts';
import type { Claim, ChainStep, Survey, Trusted } from './step.ts';

/** Saves take turns, because a crash can tear the record that is being written. */
export const checkpointRecords = ['checkpoint/0', 'checkpoint/1'];

/** Status periods that a source may take for a new head or a proof. */
export const patienceTicks = 3;
/** Blocks by which a source may be behind another validator. */
const lagBlocksMax = 3;
const renewTicks = followTicks / 2;

const wantHead = (step: ChainStep, to: NodeId, follows: boolean): void =>
  step.send(to, { kind: 'HeadWanted', epoch: step.follower.set.epoch, follows });

/** Up to `count` validators, in a random order. */
function drawValidators(step: ChainStep, count: number, except: readonly (NodeId | null)[]): NodeId[] {
  const left = step.profile.validators.filter((node) => !except.includes(node));
  const drawn: NodeId[] = [];
  while (drawn.length < count && left.length > 0) {
    drawn.push(...left.splice(choose(step.dice, step.purpose(), left.length), 1));
  }
  return drawn;
}

export function beginSurvey(step: ChainStep): void {
  const { former } = step.follower;
  const others = drawValidators(step, step.profile.witnesses, [former]);
  // The former source may be only slow, and so the one honest validator in reach.
  const asked = former !== null && others.length < step.profile.witnesses ? [...others, former] : others;
  step.follow({
    source: null,
    witness: null,
    survey: { asked, answered: [], best: null, endsAt: step.context.ticks + 2 },
  });
  // Validators keep a limited number of handovers, so they may be unable to prove that the checkpoint has expired.
  wantCheckpoint(step);
  // Validators give no head before the first block. One that is followed sends it when it comes.
  for (const node of asked) wantHead(step, node, node === asked[0] && step.blockHeight === 0);
}

/** The next status period begins a survey, so that validators which all fail cost a bounded number of requests. */
export function leaveSource(step: ChainStep, reason: string): void {
  const { source } = step.follower;
  if (source === null) return;
  step.follow({ source: null, former: source });
  step.observe('source-left', { source, reason });
}

function takeSource(step: ChainStep, source: NodeId): void {
  const { ticks } = step.context;
  step.follow({ source, survey: null, witness: null, advancedAt: ticks, renewAt: ticks + renewTicks });
  step.isPollDue = true;
}

function endSurvey(step: ChainStep): void {
  const { asked, answered, best } = step.follower.survey!;
  // The order is random. The highest or the fastest answer would let a Byzantine validator choose itself.
  const source = asked.find((node) => answered.includes(node))!;
  if (best !== null) advance(step, best);
  takeSource(step, source);
  wantHead(step, source, true);
}

function countAnswer(step: ChainStep, from: NodeId, claim: Claim | null): void {
  const { survey, trusted } = step.follower;
  const { asked, best } = survey!;
  const answered = [...survey!.answered, from];
  const endsAt = survey!.answered.length === 0 ? step.context.ticks + 2 : survey!.endsAt;
  step.follow({
    survey: { asked, answered, endsAt, best: claim !== null && claim.height > (best?.height ?? 0) ? claim : best },
  });
  if (answered.length === asked.length) return endSurvey(step);
  // Validators that were asked before the first block have not answered.
  if (trusted.height === 0 && best === null && claim !== null && claim.height <= lagBlocksMax) {
    for (const node of asked) if (!answered.includes(node)) wantHead(step, node, false);
  }
}

/** The others have a whole period after the first answer, so that the fastest validator does not decide alone. */
function tickSurvey(step: ChainStep, survey: Survey): void {
  const { asked, answered, endsAt } = survey;
  if (step.context.ticks >= endsAt) return answered.length > 0 ? endSurvey(step) : beginSurvey(step);
  for (const node of asked) if (!answered.includes(node)) wantHead(step, node, false);
}

export function tickFollower(step: ChainStep): void {
  const { expired, survey, advancedAt, renewAt } = step.follower;
  const { ticks } = step.context;
  if (expired) return wantCheckpoint(step);
  if (survey !== null) return tickSurvey(step, survey);
  if (ticks - advancedAt > patienceTicks) leaveSource(step, 'silent');
  const { source } = step.follower;
  if (source === null) return beginSurvey(step);
  if (ticks < renewAt) return;
  const [witness = null] = drawValidators(step, 1, [source]);
  step.follow({ witness, renewAt: ticks + renewTicks });
  wantHead(step, source, true);
  if (witness !== null) wantHead(step, witness, false);
}

/** Heads that the client did not ask for cost no verification. */
export function takeHead(step: ChainStep, from: NodeId, { handovers, head }: Omit<HeadGiven, 'kind'>): void {
  const { expired, survey, source, witness, trusted } = step.follower;
  const isAsked =
    survey === null
      ? from === source || from === witness
      : survey.asked.includes(from) && !survey.answered.includes(from);
  if (expired || !isAsked) return;
  if (from === witness) step.follow({ witness: null });
  const { height } = head.header;
  if (height <= trusted.height) return survey === null ? undefined : countAnswer(step, from, null);
  // A source sends each handover once, and a survey may have passed over it.
  if (from === source && handovers.length === 0 && head.header.epoch > step.follower.set.epoch) {
    return wantHead(step, from, true);
  }
  const digest = sharedHeaderDigest(head.header);
  if (survey !== null && survey.best?.digest === digest) return countAnswer(step, from, null);
  step.follow({ checking: { from, height, digest, ...pausesOf(head.header), set: null } });
  step.vault('head', checkHead.call({ handovers, head }));
}

export function headChecked(step: ChainStep, set: ValidatorSet | null): void {
  const { checking, trusted, survey, source } = step.follower;
  const claim = { ...checking!, set };
  step.follow({ checking: null });
  if (isExpired(trusted.height, claim.height, step.profile.unbondingBlocks)) return expire(step, claim.height);
  if (survey !== null) return countAnswer(step, claim.from, claim);
  if (claim.from !== source && claim.height - trusted.height > lagBlocksMax) leaveSource(step, 'behind');
  if (claim.from === source) step.follow({ advancedAt: step.context.ticks });
  advance(step, claim);
}

export function headRefused(step: ChainStep, reason: string): void {
  const { checking, survey, source } = step.follower;
  const { from, height } = checking!;
  step.follow({ checking: null });
  step.reject(reason, { from, height });
  step.observe('head-refused', { height, reason, from });
  if (from === source) leaveSource(step, reason);
  if (survey === null) return;
  const asked = survey.asked.filter((node) => node !== from);
  const { answered } = survey;
  step.follow({ survey: { ...survey, asked } });
  if (answered.length > 0 && answered.length === asked.length) endSurvey(step);
}

function advance(step: ChainStep, claim: Claim): void {
  const { from, height, digest, set } = claim;
  step.observe('head-verified', { height, digest, epoch: (set ?? step.follower.set).epoch, from });
  trust(step, { height, digest, ...pausesOf(claim) }, set);
  step.isPollDue = true;
}

function trust(step: ChainStep, trusted: Trusted, set: ValidatorSet | null): void {
  const wasPaused = step.isPaused;
  step.follow({ trusted });
  if (step.isPaused !== wasPaused) step.observe('pause-noticed', { isPaused: step.isPaused, height: trusted.height });
  if (set === null) return saveCheckpoint(step);
  step.follow({ set });
  step.vault('set', adoptSet.call({ set }));
}

export function setAdopted(step: ChainStep, stored: BlobRef): void {
  step.follow({ stored });
  saveCheckpoint(step);
}

/** One save is under way at a time, so a slow disk does not gather a queue. */
function saveCheckpoint(step: ChainStep): void {
  const { trusted, stored, saving, turn } = step.follower;
  if (saving !== null) return;
  step.follow({ saving: trusted.height });
  step.save(checkpointRecords[turn]!, { chain: step.profile.chain, ...trusted, stored });
}

export function checkpointSaved(step: ChainStep, isSaved: boolean): void {
  const { saving, trusted, turn } = step.follower;
  step.follow({ saving: null, turn: isSaved ? 1 - turn : turn });
  if (saving !== trusted.height) saveCheckpoint(step);
}

function expire(step: ChainStep, height: number): void {
  step.follow({ expired: true, source: null, witness: null, survey: null });
  step.observe('checkpoint-expired', { trusted: step.follower.trusted.height, height });
  wantCheckpoint(step);
}

function wantCheckpoint(step: ChainStep): void {
  const { checkpointFrom } = step.profile;
  if (checkpointFrom !== null) step.send(checkpointFrom, { kind: 'CheckpointWanted' });
}

export function takeCheckpoint(step: ChainStep, from: NodeId, { checkpoint }: CheckpointGiven): void {
  if (from !== step.profile.checkpointFrom) return step.reject('untrustedCheckpoint', { from });
  if (
    !step.follower.expired &&
    !isExpired(step.follower.trusted.height, checkpoint.height, step.profile.unbondingBlocks)
  ) {
    return;
  }
  const { chain, height, digest, set } = checkpoint;
  if (chain !== step.profile.chain) return step.reject('otherChain', { from });
  if (height <= step.follower.trusted.height) return step.reject('notAhead', { from });
  if (!step.follower.expired) step.observe('checkpoint-expired', { trusted: step.follower.trusted.height, height });
  step.observe('checkpoint-trusted', { height, digest });
  step.follow({ expired: false });
  trust(step, { height, digest, ...pausesOf(checkpoint) }, set);
  beginSurvey(step);
}
