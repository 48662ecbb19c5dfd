/**
 * How a peer comes by a state: it makes the first one, recovers one from the shares, steps, or takes that of another.
 */
import { observe, save } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  firstWeightsCommand,
  shardCommand,
  type OwnShard,
  type Trained,
} from '../../../protocols/learning/learner/commands.ts';
import { checkSiteFits } from '../../../protocols/learning/learner/local-learner.ts';
import { roundFinished } from '../../../protocols/learning/learner/observations.ts';
import { isEvaluated } from '../../../protocols/learning/learner/options.ts';
import { hasFullResult } from '../../../protocols/learning/training/site-metrics.ts';
import { compareRanks, stepsBySpeed } from '../../../protocols/swarm/rules.ts';
import { stepCheckpoints, type CheckpointInput } from '../../../protocols/swarm/shared-checkpoints/checkpoints.ts';
import type { Held } from '../../../protocols/swarm/state.ts';
import { evaluate, openPool } from './evaluation.ts';
import { leaveOut } from './leaving.ts';
import { announce, isCredible, othersOf, yieldsTo } from './presence.ts';
import { proceed } from './rounds.ts';
import { changeSite, isLeftOut, localStep, knownSpending, stoppedField } from './site.ts';
import { openState, serveWanted } from './transfers.ts';
import { awaitTask, enter, isLast, rankOf, stateCommand, type Awaited, type SiteState, type Turn } from './turn.ts';
import { finishTraining } from './updates.ts';

/** The others may have left when a peer restarts after the last round, so it keeps that one state on its own disk. */
export const lastStateKey = 'swarm/last-state';

type LastState = Held & { readonly stopped?: string };

/** What a site delivers beside the model. It has a record of its own, so that a torn write cannot cost the model. */
const lastReportsKey = 'swarm/last-reports/1';
type LastReports = Pick<SiteState, 'stepsCharged' | 'isByPerson' | 'reports'>;

export function restore(turn: Turn, records: ValueMap): void {
  const { peer } = turn;
  const record = records[lastStateKey] as LastState | undefined;
  if (record !== undefined && peer.site !== undefined) {
    changeSite(turn, { ...(records[lastReportsKey] as LastReports | undefined), stopped: record.stopped ?? null });
  }
  if (record !== undefined && isLast({ ...peer, held: record })) peer.saved = record.state;

  const refusal = checkSiteFits(localStep(turn));
  if (refusal !== undefined) leaveOut(turn, refusal.reason);
  resume(turn);
}

/** Gets what the peer still lacks, and then joins the rounds. */
export function resume(turn: Turn): void {
  const { self, options, shard, held, hasRecovered, saved } = turn.peer;
  if (hasRecovered) return proceed(turn);
  enter(turn, held === null ? 'preparing' : 'recovering');
  if (shard === null) awaitTask(turn, { purpose: 'shard' }, (key) => shardCommand(options, key, self));
  else if (held === null) awaitTask(turn, { purpose: 'weights' }, (key) => firstWeightsCommand(options, key));
  else if (saved !== null) openState(turn, saved, 'disk');
  else stepShares(turn, { type: 'fetch', stepMin: 1 });
}

export function stepShares(turn: Turn, input: CheckpointInput): void {
  const { peer } = turn;
  const { state, commands, fetched } = stepCheckpoints(peer.checkpoints, input);
  peer.checkpoints = state;
  turn.commands.push(...commands);
  if (fetched === null) return;
  if (fetched.type === 'taken' && isBlobRef(fetched.state)) return openState(turn, fetched.state, 'shares');
  // A swarm must not start again from the first weights while the holders of its checkpoint are only away.
  peer.hasRecovered = fetched.type !== 'lost' || peer.heard.some((one) => one.round > 0 && isCredible(peer, one));
  if (peer.hasRecovered) proceed(turn);
  else enter(turn, 'recovering', peer.options.heartbeatEvery);
}

function hold(turn: Turn, held: Held, steps: number): void {
  const { peer } = turn;
  Object.assign(peer, { held, steps, update: null, unheard: [], strandedSince: null });
  serveWanted(turn);
  keepIfLast(turn);
  if (peer.options.byzantine > 0) announce(turn);
}

/** A site evaluates its last state at once, so that the others have its figures before they leave. */
export function keepIfLast(turn: Turn): void {
  saveIfLast(turn);
  if (turn.peer.options.sites !== undefined && isLast(turn.peer)) evaluate(turn);
}

export function saveIfLast({ peer, commands }: Turn): void {
  const { held, site } = peer;
  if (peer.mustSave === true) peer.mustSave = false;
  if (held === null || !isLast(peer)) return;
  // Writing it again could tear the only copy.
  if (site !== undefined && peer.saved?.blob === held.state.blob) return;

  commands.push(save(lastStateKey, { ...held, ...stoppedField(peer) } satisfies LastState, held.state.blob));
}

/** Saves the others' last figures and charges, which a site could not get again after a restart. */
export function saveLastReports({ peer, commands }: Turn): void {
  if (peer.site === undefined) return;
  const record: LastReports = { ...knownSpending(peer), reports: peer.site.reports };
  commands.push(save(lastReportsKey, record, 'reports'));
}

/**
 * The others leave once all say that they have finished, so a peer gives a failing disk the time of one `linger` before
 * it says so.
 */
export function finishSaving(turn: Turn, ticket: string, hasFailed: boolean): void {
  const { peer } = turn;
  if (ticket !== peer.held?.state.blob || !isLast(peer)) return;
  if (hasFailed && peer.lingers === 0) return void (peer.mustSave = true);
  peer.saved = peer.held.state;
  announce(turn, othersOf(peer));
}

function finishStep(turn: Turn, held: Held, isWhole: boolean): void {
  const { peer, commands } = turn;
  const { options, speed, self } = peer;
  const { id: group, members } = peer.group!;
  const { round } = held;
  commands.push(
    observe('swarm-stepped', { round, group, before: peer.held!.state.blob, isWhole, ...rankOf(held) }),
    roundFinished(round),
  );
  const { localSteps, divideBySpeed } = options;
  Object.assign(peer, { failures: 0, base: options.byzantine > 0 ? peer.held : null });
  hold(
    turn,
    held,
    divideBySpeed
      ? stepsBySpeed(
          localSteps,
          speed,
          members.map((member) => member.speed),
        )
      : localSteps,
  );
  const holders = members.map((member) => member.peer);
  if (isEvaluated(options, round)) {
    if (options.sites !== undefined) openPool(turn, holders);
    // On a common test set, it is enough that one of the members that evaluate is honest.
    if (options.sites !== undefined || holders.indexOf(self) <= options.byzantine) evaluate(turn);
  }
  stepShares(turn, { type: 'keep', step: round, state: held.state, holders });
  proceed(turn);
}

/**
 * The others are in the middle of their round, so the peer joins it with one step. A site takes all steps, because its
 * update counts by its rows.
 */
function takeState(turn: Turn, offered: Held, from: NodeId): void {
  const { peer, commands } = turn;
  peer.hasRecovered = true;
  const yields = yieldsTo(peer, offered.state.blob);
  if (!yields && compareRanks(rankOf(offered), rankOf(peer.held!)) <= 0) {
    return missState(turn, from, 'its state is no better');
  }
  commands.push(
    observe('swarm-state-taken', { round: offered.round, from, ...rankOf(offered), ...(yields && { yields }) }),
  );
  peer.base = null;
  if (isLeftOut(peer)) peer.catchUps = 0;
  hold(turn, offered, peer.local === undefined ? 1 : peer.options.localSteps);
  proceed(turn);
}

export function missState(turn: Turn, from: NodeId, why: string): void {
  const { peer, commands, now } = turn;
  commands.push(observe('swarm-state-missed', { from, words: `${peer.self} took no state from ${from}: ${why}` }));
  peer.hasRecovered = true;
  peer.trustsFrom = now + peer.options.heartbeatEvery;
  proceed(turn);
}

export function finishTask(turn: Turn, awaited: Awaited, result: Value): void {
  const { peer, commands } = turn;
  switch (awaited.purpose) {
    case 'train':
      return finishTraining(turn, result as Trained, awaited);
    case 'step':
      return finishStep(turn, result as Held, awaited.isWhole);
    case 'open':
      return takeState(turn, result as Held, awaited.from);
    case 'weights':
      return awaitTask(
        turn,
        { purpose: 'first state' },
        stateCommand(peer.options, 'first', result as { weights: BlobRef }),
      );
    case 'shard':
      peer.shard = result as OwnShard;
      return resume(turn);
    case 'first state':
      peer.held = result as Held;
      if (hasFullResult(peer.options)) changeSite(turn, { firstDigest: peer.held.weights.blob });
      commands.push(observe('swarm-started', rankOf(peer.held)));
      announce(turn, othersOf(peer), true);
      resume(turn);
  }
}
