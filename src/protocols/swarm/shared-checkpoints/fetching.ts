/**
 * A peer that takes the state from the shares. Each attempt asks all peers for their offers, and then some of them for
 * their shares.
 */
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { backOff } from '../../../kernel/time.ts';
import { sharesOf } from './holding.ts';
import type { CheckpointShareGiven, CheckpointsOffered } from './messages.ts';
import { candidatesOf, type Candidate } from './offers.ts';
import { neededOf, thirdOf } from './rules.ts';
import {
  change,
  note,
  refuse,
  say,
  shareTicksOf,
  without,
  type Checkpoints,
  type Fetched,
  type Search,
  type Target,
  type Turn,
} from './state.ts';
import { joinTask, type GivenShare, type Joined, type JoinInput } from './tasks.ts';

function update(turn: Turn, fields: Partial<Search>): Search {
  const search = { ...turn.state.search!, ...fields };
  change(turn, { search });
  return search;
}

function end(turn: Turn, fetched: Fetched): void {
  change(turn, { search: null });
  turn.fetched = fetched;
}

function lose(turn: Turn, step: number, lacks: string): void {
  const words = `the checkpoint of step ${step} cannot be recovered: ${lacks}. Start the peers that hold its shares`;
  note(turn, 'checkpoint-lost', { step, words });
  end(turn, { type: 'lost', step, words });
}

/** Ends without a checkpoint, and says so if there are signs of an earlier training. `step` is 0 if none is known. */
function findNone(turn: Turn, step: number, sign: string | null): void {
  const words = `${turn.state.self} starts from the first weights, unless a living peer has a trained state: ${sign}`;
  if (sign !== null) note(turn, 'checkpoint-given-up', { step, words });
  end(turn, { type: 'none' });
}

function signOf({ wasDamaged }: Checkpoints, incomplete: Candidate | undefined): string | null {
  if (incomplete !== undefined) return `the checkpoint of step ${incomplete.offer.step} is incomplete`;
  return wasDamaged ? 'its own records of a checkpoint are unreadable, and no other peer offers one' : null;
}

/** A fetch under way goes on. */
export function beginFetch(turn: Turn, stepMin: number): void {
  if (turn.state.search !== null) return;
  change(turn, {
    search: { stepMin, attempt: 0, ticksLeft: 0, offers: {}, target: null, got: null, shunned: [], doubted: [] },
  });
  askForOffers(turn);
}

function askForOffers(turn: Turn): void {
  const { self, peers, search } = turn.state;
  const attempt = search!.attempt + 1;
  const request = turn.state.request + 1;
  const own = sharesOf(turn.state).map(({ step, id, holders, isComplete }) => ({ step, id, holders, isComplete }));
  change(turn, { request });
  // The first tick may come at once, so it does not count.
  update(turn, { attempt, ticksLeft: attempt + 1, offers: { [self]: own }, target: null });
  say(turn, peers, { kind: 'CheckpointsWanted', request });
  choose(turn);
}

/**
 * A complete checkpoint has a voucher outside any silent third, so the peer need not wait for that third if the newest
 * offer holds.
 */
function choose(turn: Turn): void {
  const { peers, options } = turn.state;
  const search = turn.state.search!;
  const silent = peers.filter((node) => search.offers[node] === undefined).length;
  const isOver = search.ticksLeft === 0;
  const haveMostAnswered = silent <= thirdOf(peers.length + 1);
  if (!isOver && !haveMostAnswered) return;
  const candidates = candidatesOf(turn.state, search);
  const best = candidates.find(({ lacks }) => lacks === null);
  if (!isOver && silent > 0 && (best === undefined || best !== candidates[0])) return;
  if (best !== undefined) return aimAt(turn, best);
  const complete = candidates.filter(({ offer }) => offer.isComplete);
  const isLast = search.attempt >= options.attempts;
  const [newest] = candidates;
  if (complete.length === 0 && (haveMostAnswered || isLast)) {
    findNone(turn, newest?.offer.step ?? 0, signOf(turn.state, newest));
  } else if (isLast) conclude(turn, complete, silent);
  else if (isOver) askForOffers(turn);
}

/**
 * A third must not keep a new swarm from starting, so a claim is refused if all other peers deny it and the own disk
 * shows no loss.
 */
function conclude(turn: Turn, complete: readonly Candidate[], silent: number): void {
  const { self, peers, wasDamaged } = turn.state;
  const credible = complete.find(
    ({ vouchers }) => vouchers.includes(self) || vouchers.length + silent > thirdOf(peers.length + 1),
  );
  const {
    offer: { step },
    lacks,
  } = credible ?? complete[0]!;
  if (credible !== undefined || wasDamaged) return lose(turn, step, lacks!);
  refuse(turn, 'unvouchedCheckpoint', `two thirds of the peers do not know the checkpoint of step ${step}: ${lacks!}`);
  findNone(
    turn,
    step,
    `too few peers know the checkpoint of step ${step}. Either it is forged, or the others have lost their disks`,
  );
}

const gotOf = ({ got, target }: Search): readonly GivenShare[] =>
  got !== null && got.manifest.blob === target?.offer.id ? got.shares : [];

function aimAt(turn: Turn, { offer, vouchers }: Candidate): void {
  const { self } = turn.state;
  // Each peer begins after itself, which spreads the load.
  const later = vouchers.filter((node) => compareNodeIds(node, self) > 0);
  const inTurn = [...later, ...without(vouchers, self, ...later)];
  const target = { offer, spare: inTurn, awaited: [], late: [], isJoining: false };
  const own = vouchers.includes(self) ? sharesOf(turn.state).find(({ id }) => id === offer.id) : undefined;
  update(turn, { target });
  if (own !== undefined) addShare(turn, self, own);
  advance(turn, { spare: without(inTurn, ...gotOf(turn.state.search!).map(({ from }) => from)) });
}

function addShare(
  turn: Turn,
  from: NodeId,
  { manifest, share }: Pick<CheckpointShareGiven, 'manifest' | 'share'>,
): void {
  update(turn, {
    got: { manifest, shares: [...gotOf(turn.state.search!).filter((one) => one.from !== from), { from, share }] },
  });
}

/** Changes the target, then joins its shares or asks for those that are missing. */
function advance(turn: Turn, fields: Partial<Target>): void {
  const target = { ...turn.state.search!.target!, ...fields };
  const search = update(turn, { target });
  if (target.isJoining) return;
  const {
    offer: { step, id, holders },
    spare,
    awaited,
    late,
  } = target;
  const shares = gotOf(search);
  const needed = neededOf(holders);
  if (shares.length >= needed) {
    const input: JoinInput = { step, holders, manifest: search.got!.manifest, shares: shares.slice(0, needed) };
    turn.commands.push({ type: 'compute', task: joinTask.name, key: `step ${step}`, input });
    return void update(turn, { target: { ...target, isJoining: true } });
  }
  const asked = spare.slice(0, Math.max(0, needed - shares.length - awaited.length));
  if (asked.length > 0) {
    say(turn, asked, { kind: 'CheckpointShareWanted', id });
    const ticksLeft = 1 + backOff(shareTicksOf(turn.state.options), search.attempt - 1);
    update(turn, {
      ticksLeft,
      target: { ...target, spare: without(spare, ...asked), awaited: [...awaited, ...asked] },
    });
  } else if (awaited.length === 0 && (late.length === 0 || search.ticksLeft === 0)) {
    const other = doubtHolders(turn, id);
    if (other !== undefined) aimAt(turn, other);
    else {
      giveUpTarget(turn, `it needs ${needed} of its ${holders} shares, and ${shares.length} came intact and in time`);
    }
  }
}

/**
 * Doubts those that kept their share of `id` back, and returns a checkpoint that needs no doubted peer. Otherwise one
 * holder could offer the share that an incomplete checkpoint lacks, and so hide the complete one. Each further failure
 * doubts a further peer, so this ends.
 */
function doubtHolders(turn: Turn, id: string): Candidate | undefined {
  const before = turn.state.search!;
  const offering = Object.keys(before.offers)
    .sort()
    .filter((node) => before.offers[node]!.some((offer) => offer.id === id));
  const doubted = [
    ...before.doubted,
    ...without(offering, ...before.doubted, ...gotOf(before).map(({ from }) => from)),
  ];
  return candidatesOf(turn.state, update(turn, { doubted })).find(
    ({ offer, vouchers, lacks }) => lacks === null && without(vouchers, ...doubted).length >= neededOf(offer.holders),
  );
}

function giveUpTarget(turn: Turn, lacks: string): void {
  const { attempt, target } = turn.state.search!;
  if (attempt < turn.state.options.attempts) askForOffers(turn);
  else lose(turn, target!.offer.step, lacks);
}

export function hearOffers(turn: Turn, from: NodeId, { request, offers }: CheckpointsOffered): void {
  const { search } = turn.state;
  if (search === null || request !== turn.state.request || search.offers[from] !== undefined) return;
  const { target } = update(turn, { offers: { ...search.offers, [from]: offers } });
  if (target === null) return choose(turn);
  const isOfUse = !search.shunned.includes(from) && !gotOf(search).some((one) => one.from === from);
  if (isOfUse && offers.some(({ id }) => id === target.offer.id)) advance(turn, { spare: [...target.spare, from] });
}

function shun(turn: Turn, name: string, reason: string, words: string): void {
  const { shunned, got, target } = turn.state.search!;
  refuse(turn, reason, `checkpoint of step ${target!.offer.step}: ${words}`);
  update(turn, {
    shunned: [...shunned, name],
    got: got && { ...got, shares: got.shares.filter(({ from }) => from !== name) },
  });
}

/** `given` is null if the holder no longer has its share. */
export function hearShare(turn: Turn, from: NodeId, id: string, given: CheckpointShareGiven | null): void {
  const target = turn.state.search?.target;
  if (target?.offer.id !== id || ![...target.awaited, ...target.late].includes(from)) return;
  if (given?.manifest.blob === id) addShare(turn, from, given);
  else if (given !== null) {
    shun(turn, from, 'forgedManifest', `${from} gave another manifest than the one that the holders vouch for`);
  }
  advance(turn, { awaited: without(target.awaited, from), late: without(target.late, from) });
}

/** `result` is the reason if the task failed. */
export function finishJoin(turn: Turn, result: Joined | string): void {
  const target = turn.state.search?.target;
  if (target?.isJoining !== true) return;
  const { step, id } = target.offer;
  if (typeof result === 'string') {
    if (result !== deviceFailed) shun(turn, id, 'forgedCheckpoint', result);
    giveUpTarget(turn, result === deviceFailed ? "this peer's device failed to join its shares" : result);
  } else if ('refused' in result) {
    for (const { from, reason, words } of result.refused) shun(turn, from, reason, words);
    advance(turn, { isJoining: false });
  } else {
    note(turn, 'checkpoint-taken', { step, id, digest: result.digest, attempt: turn.state.search!.attempt });
    const newer = turn.state.held.findLast((one) => one.isComplete && one.step > step)?.step;
    const words = `${turn.state.self} goes back to step ${step}: it could not recover the complete checkpoint of step ${newer}`;
    if (newer !== undefined) note(turn, 'checkpoint-given-up', { step: newer, words });
    end(turn, { type: 'taken', step, state: result.state });
  }
}

export function tickFetch(turn: Turn): void {
  const { search } = turn.state;
  if (search === null || search.target?.isJoining === true) return;
  const { ticksLeft, target } = update(turn, { ticksLeft: Math.max(0, search.ticksLeft - 1) });
  if (ticksLeft > 0) return;
  if (target === null) choose(turn);
  else advance(turn, { awaited: [], late: [...target.late, ...target.awaited] });
}
