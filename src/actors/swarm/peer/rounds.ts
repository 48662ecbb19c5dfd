/**
 * The round of a swarm's peer: it trains, finds a group, averages the updates by all-reduce, and applies the mean with
 * the shared optimiser.
 */
import { uniform } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import {
  observeSiteLeft,
  observeUpdateRelease,
  requestTraining,
} from '../../../protocols/learning/learner/local-learner.ts';
import { roundOpened } from '../../../protocols/learning/learner/observations.ts';
import { knownSpending } from '../../../protocols/learning/learner/site-table.ts';
import { joinSpending } from '../../../protocols/learning/private-training/spending.ts';
import type { WeighedSite } from '../../../protocols/learning/training/contributions.ts';
import { stepAllReduce, type AllReduceInput } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import type { Reduced } from '../../../protocols/swarm/all-reduce/session.ts';
import { stepMatchmaking, type MatchmakingInput } from '../../../protocols/swarm/matchmaking/matchmaking.ts';
import type { Group } from '../../../protocols/swarm/matchmaking/messages.ts';
import type { SwarmOptions } from '../../../protocols/swarm/options.ts';
import { doubled, patienceUs, stepsFactorMax } from '../../../protocols/swarm/rules.ts';
import { beginGrace, endGrace, extendIfAllWork, reducingTimeUs } from './grace.ts';
import { awaitLateSites } from './joining.ts';
import { sendStatus, candidatesOf, leaveOut, othersOf, peersAhead } from './presence.ts';
import { areTooFewAble, isLeftOut } from './site.ts';
import { awaitKey, awaitTask, enterPhase, holdsLastState, stateCommand, type Peer, type PeerStep } from './step.ts';
import { catchUp } from './transfers.ts';

/** Begins the next phase: the peer catches up, lingers after the last round, follows, seeks a group or trains. */
export function proceed(step: PeerStep): void {
  const peer = step.state;
  const ahead = peersAhead(step).map((one) => one.peer);
  if (peer.phase === 'grouping') driveMatchmaking(step, { type: 'stop' });
  if (ahead.length > 0) catchUp(step, ahead, 0);
  else if (holdsLastState(peer)) enterPhase(step, 'lingering', peer.options.linger);
  else if (isLeftOut(peer) || areTooFewAble(peer)) enterPhase(step, 'following');
  else if (peer.update !== null) seekGroup(step);
  else if (!awaitLateSites(step)) train(step);
}

/** One such step changes the weights by the negative gradient, whichever trainer takes it. */
const gradientOnly = { optimizer: 'sgd', rate: 1, rateSchedule: 'constant', momentum: 0, weightDecay: 0 } as const;

function train(step: PeerStep): void {
  const { options, held, shard, steps, optimizerState, local } = step.state;
  const round = held!.round + 1;
  enterPhase(step, 'training');
  step.issue(roundOpened(round));

  // A site's batches count as full in its speed and in the rank of states. Its rows weigh only in the mean.
  const batch = local === undefined ? Math.min(options.batch, shard!.samples) : options.batch;
  const key = awaitKey(step, { purpose: 'train', samples: steps * batch });
  const overrides = { localSteps: steps, ...(options.method === 'synchronous' && gradientOnly) };
  const order = { weights: held!.weights, shard: shard!.shard, round, optimizerState, overrides };
  requestTraining(step, key, order);
}

function seekGroup(step: PeerStep): void {
  const peer = step.state;
  const {
    self,
    held,
    update,
    speed,
    setup,
    options: { bandwidth, countsSteps, countedSites },
  } = peer;
  const bitsPerSecond =
    typeof bandwidth === 'number' ? bandwidth : bandwidth[setup.peers.indexOf(self) % bandwidth.length]!;
  const charged = countsSteps && knownSpending(peer, held);
  const weight = countedSites && { weight: update!.rows! };
  const profile = { bitsPerSecond, speed, samples: update!.samples, digest: held!.state.blob, ...charged, ...weight };
  enterPhase(step, 'grouping');
  step.set({ candidates: candidatesOf(peer) });
  driveMatchmaking(step, { type: 'seek', step: held!.round + 1, profile, candidates: peer.candidates });
}

/**
 * Seeks again if the leader changes, or if this peer leads and has other peers to wait for. The first candidate leads.
 */
export function reviseSearch(step: PeerStep): void {
  const peer = step.state;
  if (peer.phase !== 'grouping') return;
  const before = peer.candidates;
  const current = candidatesOf(peer);
  const hasOtherLeader = before[0] !== current[0];
  if (hasOtherLeader || (current[0] === peer.self && before.join() !== current.join())) seekGroup(step);
}

/**
 * How long a leader waits for the members of a group. The first request of a run can arrive before any heartbeat has
 * named a speed, and then the asker's speed counts.
 */
function groupWaitUs({ options, heard, speed }: Peer, input: MatchmakingInput): number {
  const samples = options.localSteps * options.batch;
  const askerSpeeds =
    input.type === 'message' && input.message.kind === 'GroupAsked' ? [input.message.profile.speed] : [];
  const trainingUs = patienceUs(samples, [speed, ...heard.map((one) => one.speed)]) || patienceUs(samples, askerSpeeds);
  return Math.max(trainingUs, doubled(options.groupWait, Math.max(0, ...heard.map(({ misses }) => misses))));
}

/** Passes an input to matchmaking, and acts on the outcome if the search has ended. */
export function driveMatchmaking(step: PeerStep, input: MatchmakingInput): void {
  const peer = step.state;
  const setup = { ...peer.setup, groupWait: groupWaitUs(peer, input) + 2 * reducingTimeUs(step) };
  const { state, commands, outcome } = stepMatchmaking(setup, peer.matchmaking, input, step.mono);
  step.set({ matchmaking: state });
  step.issue(...commands);
  if (outcome === null) return;
  if (outcome.type === 'formed') return beginReducing(step, outcome.group);
  const donors = outcome.peers.filter((other) => other !== peer.self);
  if (outcome.type === 'behind' && donors.length > 0) catchUp(step, donors, outcome.step - 1);
  else proceed(step);
}

function beginReducing(step: PeerStep, group: Group): void {
  const peer = step.state;
  const { vector, samples, rows: weight = samples } = peer.update!;
  if (group.step !== peer.group?.step) step.set({ retreats: 0 });
  step.set({ group, catchUps: 0, asked: [] });
  enterPhase(step, 'reducing');

  // Even a group of one releases its update, since any peer may take the state that follows from it.
  observeUpdateRelease(step, { round: group.step, to: othersOf(peer), update: vector, samples: weight });
  const hasGrace = beginGrace(step);
  driveAllReduce(step, {
    type: 'begin',
    group: group.id,
    members: group.members.map(({ peer: node, bitsPerSecond }) => ({ node, bitsPerSecond })),
    vector,
    weight,
    residual: peer.residual,
    seed: (peer.options.seed + group.step) % Number.MAX_SAFE_INTEGER,
    secret: Math.floor(uniform(step.dice, 'secret') * Number.MAX_SAFE_INTEGER),
  });
  if (hasGrace) sendStatus(step);
}

/** Passes an input to all-reduce, and acts on the outcome if the group has ended. */
export function driveAllReduce(step: PeerStep, input: AllReduceInput): void {
  const peer = step.state;
  extendIfAllWork(step);
  const extendedUs = peer.grace?.extendedUs ?? 0;
  const context = { self: peer.self, settings: peer.options.allReduce, nowUs: step.mono - extendedUs, extendedUs };
  const { state, commands, outcome } = stepAllReduce(peer.allReduce, input, context);
  step.set({ allReduce: state });
  step.issue(...commands);
  if (outcome === null) return;
  endGrace(step);
  if (outcome.kind === 'refused') return restAfterFailure(step, outcome.words);
  if (outcome.weight === 0) return proceed(step);
  step.set({ residual: outcome.residual });
  takeOptimizerStep(step, outcome, outcome.lost.length + outcome.corrupt.length === 0);
}

function sharedOptimizerOf(options: SwarmOptions, round: number) {
  const { method, outerRate, outerMomentum } = options;
  if (method === 'diloco') return { optimizer: 'nesterov', rate: outerRate, momentum: outerMomentum, weightDecay: 0 };
  const { rate, momentum, weightDecay = 0 } = hyperparametersOf({ ...options, localEpochs: 1 }, round);
  return { optimizer: options.optimizer, rate, momentum, weightDecay };
}

/**
 * The sites that count in this round. With `byzantine` these are all members, because a Byzantine
 * reducer could name other contributors to each member, and so split their states.
 */
function listCounted({ options, group }: Peer, contributors: readonly NodeId[]): { counted?: WeighedSite[] } {
  const { countedSites, byzantine } = options;
  if (countedSites === undefined) return {};
  const members = group!.members.filter(({ peer }) => countedSites.includes(peer));
  const counted = byzantine > 0 ? members : members.filter(({ peer }) => contributors.includes(peer));
  return { counted: counted.map(({ peer, weight = 0 }) => ({ site: peer, weight })) };
}

/**
 * Starts the task that applies the group's mean. Lost parts lower the samples of the new state, so the member that
 * received most parts has the state of the highest rank.
 */
function takeOptimizerStep(step: PeerStep, { mean, lostLength, contributors }: Reduced, isWhole: boolean): void {
  const { options, held, group } = step.state;
  const mostOfOne = stepsFactorMax * options.localSteps * options.batch;
  const offered = group!.members.reduce((sum, member) => sum + Math.min(member.samples, mostOfOne), 0);
  const samples = Math.max(1, Math.floor(offered * (1 - lostLength / options.allReduce.length)));
  enterPhase(step, 'stepping');
  const charged = options.countsSteps && joinSpending(group!.members);
  const counts = { samples, ...charged, ...listCounted(step.state, contributors) };
  const input = { state: held!.state, mean, ...counts, ...sharedOptimizerOf(options, group!.step) };
  awaitTask(step, { purpose: 'step', isWhole }, stateCommand(options, 'step', input));
}

const failuresMax = 12;

/**
 * After a failed task the peer tells the others not to wait, and tries again later. It joins no group before one step
 * has succeeded. A site keeps an update that it has, because sending it again costs no budget.
 */
export function restAfterFailure(step: PeerStep, reason: string): void {
  const peer = step.state;
  step.set({ failures: peer.failures + 1 });
  if (peer.local === undefined) step.set({ update: null, steps: 1 });
  else if (peer.failures >= failuresMax && peer.hasRecovered && !isLeftOut(peer)) {
    leaveOut(step, observeSiteLeft(step, `it failed ${failuresMax} times since its last round`));
    return proceed(step);
  }

  if (peer.failures < failuresMax) {
    enterPhase(step, 'resting', doubled(peer.options.requestTimeout, peer.failures - 1));
    step.observe('swarm-peer-rested', { reason });
  } else {
    enterPhase(step, 'done');
    const words = `${peer.self} leaves the swarm: ${failuresMax} of its tasks failed since its last round, the last with "${reason}"`;
    step.observe('swarm-peer-left', { words });
  }
  sendStatus(step);
}
