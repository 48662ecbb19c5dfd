/**
 * Follows the final headers of the chain.
 *
 * One validator, the *source*, sends each new head. Without a source the client makes a *survey*: it asks several
 * validators, and takes the highest head that one of them proves. Former validators can sign a fork that begins right
 * after an old checkpoint. The honest head is then an unbonding period higher, so one honest answer shows that the
 * checkpoint has expired.
 *
 * A *handover* is the finalized header that ends an epoch and names the next set of validators. Time is counted in
 * *ticks*, which come once in each `statusEvery`.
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

/** Saves alternate between these records, because a crash can tear the record that is being written. */
export const checkpointRecords = ['checkpoint/0', 'checkpoint/1'];

/** Ticks that a source may take for a new head or a proof. */
export const patienceTicks = 3;
/** Blocks by which a source may be behind another validator. */
const lagBlocksMax = 3;
/** Ticks after which the client renews its subscription, which lapses after `followTicks`. */
const renewTicks = followTicks / 2;
/** Ticks that a survey waits for answers. The next tick may come at once, so two ensure one whole interval. */
const surveyTicks = 2;

const askForHead = (step: ChainStep, to: NodeId): void =>
  step.send(to, { kind: 'HeadWanted', epoch: step.follower.set.epoch, follows: false });

/** Asks for the present head, and for each new one. */
const subscribeToHeads = (step: ChainStep, to: NodeId): void =>
  step.send(to, { kind: 'HeadWanted', epoch: step.follower.set.epoch, follows: true });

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
    survey: { asked, answered: [], best: null, endsAt: step.context.ticks + surveyTicks },
  });
  // Ask for a checkpoint too: validators keep a limited number of handovers, so they may be unable to prove that the
  // present one has expired.
  askForCheckpoint(step);
  for (const node of asked) {
    // Validators give no head before the first block, so subscribe to one of them, which then pushes that block's head.
    if (node === asked[0] && step.blockHeight === 0) subscribeToHeads(step, node);
    else askForHead(step, node);
  }
}

/**
 * Drops the source. The next survey waits for a tick, so that validators which all fail cost a bounded number of
 * requests.
 */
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
  // Take the first validator that answered in the random order of `asked`. Taking the highest or the fastest answer
  // would let a Byzantine validator choose itself.
  const source = asked.find((node) => answered.includes(node))!;
  if (best !== null) advance(step, best);
  takeSource(step, source);
  subscribeToHeads(step, source);
}

function countAnswer(step: ChainStep, from: NodeId, claim: Claim | null): void {
  const { survey, trusted } = step.follower;
  const { asked, best } = survey!;
  const answered = [...survey!.answered, from];
  const endsAt = survey!.answered.length === 0 ? step.context.ticks + surveyTicks : survey!.endsAt;
  step.follow({
    survey: { asked, answered, endsAt, best: claim !== null && claim.height > (best?.height ?? 0) ? claim : best },
  });
  if (answered.length === asked.length) return endSurvey(step);
  const hasChainJustBegun = trusted.height === 0 && best === null && claim !== null && claim.height <= lagBlocksMax;
  if (hasChainJustBegun) {
    // Validators that were asked before the first block had no head to give, so ask them again.
    for (const node of asked) if (!answered.includes(node)) askForHead(step, node);
  }
}

/**
 * At a survey's deadline, ends the survey, or begins another if nobody answered. Before it, asks the silent validators
 * again. The first answer restarts the wait, so that the fastest validator does not decide alone.
 */
function tickSurvey(step: ChainStep, survey: Survey): void {
  const { asked, answered, endsAt } = survey;
  if (step.context.ticks >= endsAt) return answered.length > 0 ? endSurvey(step) : beginSurvey(step);
  for (const node of asked) if (!answered.includes(node)) askForHead(step, node);
}

export function tickFollower(step: ChainStep): void {
  const { expired, survey, advancedAt, renewAt } = step.follower;
  const { ticks } = step.context;
  if (expired) return askForCheckpoint(step);
  if (survey !== null) return tickSurvey(step, survey);
  if (ticks - advancedAt > patienceTicks) leaveSource(step, 'silent');
  const { source } = step.follower;
  if (source === null) return beginSurvey(step);
  if (ticks < renewAt) return;
  const [witness = null] = drawValidators(step, 1, [source]);
  step.follow({ witness, renewAt: ticks + renewTicks });
  subscribeToHeads(step, source);
  if (witness !== null) askForHead(step, witness);
}

/**
 * Passes a received head to the vault for verification. It verifies no head that the client did not ask for, that is
 * not above the trusted one, or that is already the survey's best.
 */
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
  // The handovers to this head's epoch are missing. A source sends each only once, and a survey may have passed over
  // it, so subscribe again from the client's epoch.
  if (from === source && handovers.length === 0 && head.header.epoch > step.follower.set.epoch) {
    return subscribeToHeads(step, from);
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

/** Saves the trusted block, unless a save is under way: a slow disk then does not gather a queue. */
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
  askForCheckpoint(step);
}

function askForCheckpoint(step: ChainStep): void {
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
