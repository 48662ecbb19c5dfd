/**
 * A peer that takes the state from the shares. Each attempt asks all peers for their offers, and then some of them for
 * their shares.
 */
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { backOff } from '../../../kernel/time.ts';
import { offerOf, sharesOf } from './holding.ts';
import type { CheckpointShareGiven, CheckpointsOffered } from './messages.ts';
import { candidatesOf, type Candidate } from './offers.ts';
import { neededOf, thirdOf } from './rules.ts';
import {
  shareTicksOf,
  without,
  type Checkpoints,
  type Fetched,
  type Search,
  type Target,
  type CheckpointStep,
} from './state.ts';
import { joinTask, type GivenShare, type Joined, type JoinInput } from './tasks.ts';

function changeSearch(step: CheckpointStep, fields: Partial<Search>): Search {
  const search = { ...step.state.search!, ...fields };
  step.set({ search });
  return search;
}

function endFetch(step: CheckpointStep, fetched: Fetched): void {
  step.set({ search: null });
  step.fetched = fetched;
}

function reportLost(step: CheckpointStep, round: number, lacks: string): void {
  const words = `the checkpoint of step ${round} cannot be recovered: ${lacks}. Start the peers that hold its shares`;
  step.observe('checkpoint-lost', { step: round, words });
  endFetch(step, { type: 'lost', step: round, words });
}

/** Ends without a checkpoint, and says so if there are signs of an earlier training. `step` is 0 if none is known. */
function endWithoutCheckpoint(step: CheckpointStep, round: number, sign: string | null): void {
  const words = `${step.state.self} starts from the first weights, unless a living peer has a trained state: ${sign}`;
  if (sign !== null) step.observe('checkpoint-given-up', { step: round, words });
  endFetch(step, { type: 'none' });
}

function describeEarlierTraining({ wasDamaged }: Checkpoints, incomplete: Candidate | undefined): string | null {
  if (incomplete !== undefined) return `the checkpoint of step ${incomplete.offer.step} is incomplete`;
  return wasDamaged ? 'its own records of a checkpoint are unreadable, and no other peer offers one' : null;
}

/** Begins to fetch the newest checkpoint from `stepMin` on, unless a fetch is under way. */
export function beginFetch(step: CheckpointStep, stepMin: number): void {
  if (step.state.search !== null) return;
  step.set({
    search: { stepMin, attempt: 0, ticksLeft: 0, offers: {}, target: null, got: null, shunned: [], doubted: [] },
  });
  askForOffers(step);
}

function askForOffers(step: CheckpointStep): void {
  const { self, peers, search } = step.state;
  const attempt = search!.attempt + 1;
  const request = step.state.request + 1;
  const own = sharesOf(step.state).map(offerOf);
  step.set({ request });
  // The first tick may come at once, so it does not count.
  changeSearch(step, { attempt, ticksLeft: attempt + 1, offers: { [self]: own }, target: null });
  step.sendToAll(peers, { kind: 'CheckpointsWanted', request });
  chooseCheckpoint(step);
}

/**
 * Chooses the checkpoint to fetch, once enough peers have answered. A complete checkpoint has a voucher outside any
 * silent third of the peers, so the peer need not wait for that third if it can fetch the newest offer.
 */
function chooseCheckpoint(step: CheckpointStep): void {
  const { peers, options } = step.state;
  const search = step.state.search!;
  const silent = peers.filter((node) => search.offers[node] === undefined).length;
  const isOver = search.ticksLeft === 0;
  const haveMostAnswered = silent <= thirdOf(peers.length + 1);
  if (!isOver && !haveMostAnswered) return;
  const candidates = candidatesOf(step.state, search);
  const best = candidates.find(({ lacks }) => lacks === null);
  if (!isOver && silent > 0 && (best === undefined || best !== candidates[0])) return;
  if (best !== undefined) return fetchCandidate(step, best);
  const complete = candidates.filter(({ offer }) => offer.isComplete);
  const isLast = search.attempt >= options.attempts;
  const [newest] = candidates;
  if (complete.length === 0 && (haveMostAnswered || isLast)) {
    endWithoutCheckpoint(step, newest?.offer.step ?? 0, describeEarlierTraining(step.state, newest));
  } else if (isLast) giveUpFetch(step, complete, silent);
  else if (isOver) askForOffers(step);
}

/**
 * Ends the last attempt, in which no complete checkpoint could be fetched. A lying third must not keep a new swarm from
 * starting. So the checkpoint counts as forged, not as lost, if all other peers deny it and this peer's disk shows no
 * damage.
 */
function giveUpFetch(step: CheckpointStep, complete: readonly Candidate[], silent: number): void {
  const { self, peers, wasDamaged } = step.state;
  const credible = complete.find(
    ({ vouchers }) => vouchers.includes(self) || vouchers.length + silent > thirdOf(peers.length + 1),
  );
  const {
    offer: { step: round },
    lacks,
  } = credible ?? complete[0]!;
  if (credible !== undefined || wasDamaged) return reportLost(step, round, lacks!);
  step.reject('unvouchedCheckpoint', {
    words: `two thirds of the peers do not know the checkpoint of step ${round}: ${lacks!}`,
  });
  endWithoutCheckpoint(
    step,
    round,
    `too few peers know the checkpoint of step ${round}. Either it is forged, or the others have lost their disks`,
  );
}

const receivedSharesOf = ({ got, target }: Search): readonly GivenShare[] =>
  got !== null && got.manifest.blob === target?.offer.id ? got.shares : [];

function fetchCandidate(step: CheckpointStep, { offer, vouchers }: Candidate): void {
  const { self } = step.state;
  // Each peer begins after itself, which spreads the load.
  const later = vouchers.filter((node) => compareNodeIds(node, self) > 0);
  const inTurn = [...later, ...without(vouchers, self, ...later)];
  const target = { offer, spare: inTurn, awaited: [], late: [], isJoining: false };
  const own = vouchers.includes(self) ? sharesOf(step.state).find(({ id }) => id === offer.id) : undefined;
  changeSearch(step, { target });
  if (own !== undefined) addShare(step, self, own);
  advanceTarget(step, { spare: without(inTurn, ...receivedSharesOf(step.state.search!).map(({ from }) => from)) });
}

function addShare(
  step: CheckpointStep,
  from: NodeId,
  { manifest, share }: Pick<CheckpointShareGiven, 'manifest' | 'share'>,
): void {
  changeSearch(step, {
    got: {
      manifest,
      shares: [...receivedSharesOf(step.state.search!).filter((one) => one.from !== from), { from, share }],
    },
  });
}

/** Changes the target, then joins its shares or asks for those that are missing. */
function advanceTarget(step: CheckpointStep, fields: Partial<Target>): void {
  const target = { ...step.state.search!.target!, ...fields };
  const search = changeSearch(step, { target });
  if (target.isJoining) return;
  const {
    offer: { step: round, id, holders },
    spare,
    awaited,
    late,
  } = target;
  const shares = receivedSharesOf(search);
  const needed = neededOf(holders);
  if (shares.length >= needed) {
    const input: JoinInput = { step: round, holders, manifest: search.got!.manifest, shares: shares.slice(0, needed) };
    step.compute(joinTask.name, `step ${round}`, input);
    changeSearch(step, { target: { ...target, isJoining: true } });
    return;
  }
  const asked = spare.slice(0, Math.max(0, needed - shares.length - awaited.length));
  if (asked.length > 0) {
    step.sendToAll(asked, { kind: 'CheckpointShareWanted', id });
    const ticksLeft = 1 + backOff(shareTicksOf(step.state.options), search.attempt - 1);
    changeSearch(step, {
      ticksLeft,
      target: { ...target, spare: without(spare, ...asked), awaited: [...awaited, ...asked] },
    });
  } else if (awaited.length === 0 && (late.length === 0 || search.ticksLeft === 0)) {
    const other = doubtHolders(step, id);
    if (other !== undefined) fetchCandidate(step, other);
    else {
      giveUpTarget(step, `it needs ${needed} of its ${holders} shares, and ${shares.length} came intact and in time`);
    }
  }
}

/**
 * Doubts those that kept their share of `id` back, and returns a checkpoint that needs no doubted peer. Otherwise one
 * holder could offer the share that an incomplete checkpoint lacks, and so hide the complete one. Each further failure
 * doubts a further peer, so this ends.
 */
function doubtHolders(step: CheckpointStep, id: string): Candidate | undefined {
  const before = step.state.search!;
  const offering = Object.keys(before.offers)
    .sort()
    .filter((node) => before.offers[node]!.some((offer) => offer.id === id));
  const doubted = [
    ...before.doubted,
    ...without(offering, ...before.doubted, ...receivedSharesOf(before).map(({ from }) => from)),
  ];
  return candidatesOf(step.state, changeSearch(step, { doubted })).find(
    ({ offer, vouchers, lacks }) => lacks === null && without(vouchers, ...doubted).length >= neededOf(offer.holders),
  );
}

function giveUpTarget(step: CheckpointStep, lacks: string): void {
  const { attempt, target } = step.state.search!;
  if (attempt < step.state.options.attempts) askForOffers(step);
  else reportLost(step, target!.offer.step, lacks);
}

/** Handles a peer's answer to the question which checkpoints it holds. */
export function hearOffers(step: CheckpointStep, from: NodeId, { request, offers }: CheckpointsOffered): void {
  const { search } = step.state;
  if (search === null || request !== step.state.request || search.offers[from] !== undefined) return;
  const { target } = changeSearch(step, { offers: { ...search.offers, [from]: offers } });
  if (target === null) return chooseCheckpoint(step);
  const isOfUse = !search.shunned.includes(from) && !receivedSharesOf(search).some((one) => one.from === from);
  if (isOfUse && offers.some(({ id }) => id === target.offer.id)) {
    advanceTarget(step, { spare: [...target.spare, from] });
  }
}

/** Rejects a false share or checkpoint, and excludes its peer or id from the rest of this fetch. */
function shun(step: CheckpointStep, name: string, reason: string, words: string): void {
  const { shunned, got, target } = step.state.search!;
  step.reject(reason, { words: `checkpoint of step ${target!.offer.step}: ${words}` });
  changeSearch(step, {
    shunned: [...shunned, name],
    got: got && { ...got, shares: got.shares.filter(({ from }) => from !== name) },
  });
}

/** `given` is null if the holder no longer has its share. */
export function hearShare(step: CheckpointStep, from: NodeId, id: string, given: CheckpointShareGiven | null): void {
  const target = step.state.search?.target;
  if (target?.offer.id !== id || ![...target.awaited, ...target.late].includes(from)) return;
  if (given?.manifest.blob === id) addShare(step, from, given);
  else if (given !== null) {
    shun(step, from, 'forgedManifest', `${from} gave another manifest than the one that the holders vouch for`);
  }
  advanceTarget(step, { awaited: without(target.awaited, from), late: without(target.late, from) });
}

/** `result` is the reason if the task failed. */
export function finishJoin(step: CheckpointStep, result: Joined | string): void {
  const target = step.state.search?.target;
  if (target?.isJoining !== true) return;
  const { step: round, id } = target.offer;
  if (typeof result === 'string') {
    if (result !== deviceFailed) shun(step, id, 'forgedCheckpoint', result);
    giveUpTarget(step, result === deviceFailed ? "this peer's device failed to join its shares" : result);
  } else if ('refused' in result) {
    for (const { from, reason, words } of result.refused) shun(step, from, reason, words);
    advanceTarget(step, { isJoining: false });
  } else {
    step.observe('checkpoint-taken', { step: round, id, digest: result.digest, attempt: step.state.search!.attempt });
    const newer = step.state.held.findLast((one) => one.isComplete && one.step > round)?.step;
    const words = `${step.state.self} goes back to step ${round}: it could not recover the complete checkpoint of step ${newer}`;
    if (newer !== undefined) step.observe('checkpoint-given-up', { step: newer, words });
    endFetch(step, { type: 'taken', step: round, state: result.state });
  }
}

/**
 * Counts down the wait for offers or shares. When the wait is over, goes on without the peers that have not answered.
 */
export function tickFetch(step: CheckpointStep): void {
  const { search } = step.state;
  if (search === null || search.target?.isJoining === true) return;
  const { ticksLeft, target } = changeSearch(step, { ticksLeft: Math.max(0, search.ticksLeft - 1) });
  if (ticksLeft > 0) return;
  if (target === null) chooseCheckpoint(step);
  else advanceTarget(step, { awaited: [], late: [...target.late, ...target.awaited] });
}
