/** The loop of a peer: train, find a group, reduce, step. */
import { observe } from '../../../authoring/actors/define.ts';
import { uniform } from '../../../kernel/draws.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import { releaseUpdate, requestTraining } from '../../../protocols/learning/learner/local-learner.ts';
import { roundOpened } from '../../../protocols/learning/learner/observations.ts';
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
import { warnAndLeaveOut } from './leaving.ts';
import { announce, candidatesOf, othersOf, peersAhead } from './presence.ts';
import { areTooFewAble, isLeftOut, localStep, knownSpending } from './site.ts';
import { catchUp } from './transfers.ts';
import { awaitKey, awaitTask, enter, isLast, stateCommand, type Peer, type Turn } from './turn.ts';

/** Does what the state that the peer holds calls for. */
export function proceed(turn: Turn): void {
  const { peer } = turn;
  const ahead = peersAhead(turn);
  if (peer.phase === 'grouping') match(turn, { type: 'stop' });
  if (ahead.length > 0) {
    catchUp(
      turn,
      ahead.map((one) => one.peer),
      0,
    );
  } else if (isLast(peer)) enter(turn, 'lingering', peer.options.linger);
  else if (isLeftOut(peer) || areTooFewAble(peer)) enter(turn, 'following');
  else if (peer.update !== null) seek(turn);
  else if (!awaitLateSites(turn)) train(turn);
}

/** One such step changes the weights by the negative gradient, whichever trainer takes it. */
const gradientOnly = { optimizer: 'sgd', rate: 1, rateSchedule: 'constant', momentum: 0, weightDecay: 0 } as const;

function train(turn: Turn): void {
  const { options, held, shard, steps, optimizerState, local } = turn.peer;
  const round = held!.round + 1;
  enter(turn, 'training');
  turn.commands.push(roundOpened(round));

  // A site's batches count as full in its speed and in the rank of states. Its rows weigh only in the mean.
  const batch = local === undefined ? Math.min(options.batch, shard!.samples) : options.batch;
  const key = awaitKey(turn, { purpose: 'train', samples: steps * batch });
  const overrides = { localSteps: steps, ...(options.method === 'synchronous' && gradientOnly) };
  const order = { weights: held!.weights, shard: shard!.shard, round, optimizerState, overrides };
  requestTraining(localStep(turn), key, order);
}

function seek(turn: Turn): void {
  const { peer } = turn;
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
  const charged = countsSteps && knownSpending(peer);
  const weight = countedSites && { weight: update!.rows! };
  const profile = { bitsPerSecond, speed, samples: update!.samples, digest: held!.state.blob, ...charged, ...weight };
  enter(turn, 'grouping');
  peer.candidates = candidatesOf(peer);
  match(turn, { type: 'seek', step: held!.round + 1, profile, candidates: peer.candidates });
}

/**
 * Seeks again if the leader changes, or if this peer leads and has other peers to wait for. The first candidate leads.
 */
export function reviseSearch(turn: Turn): void {
  const { peer } = turn;
  if (peer.phase !== 'grouping') return;
  const before = peer.candidates;
  const now = candidatesOf(peer);
  if (before[0] !== now[0] || (now[0] === peer.self && before.join() !== now.join())) seek(turn);
}

/** The first request of a run can arrive before any heartbeat has named a speed. */
function groupWaitUs({ options, heard, speed }: Peer, input: MatchmakingInput): number {
  const samples = options.localSteps * options.batch;
  const ofAsker = input.type === 'message' && input.message.kind === 'GroupAsked' ? [input.message.profile.speed] : [];
  const trainingUs = patienceUs(samples, [speed, ...heard.map((one) => one.speed)]) || patienceUs(samples, ofAsker);
  return Math.max(trainingUs, doubled(options.groupWait, Math.max(0, ...heard.map(({ misses }) => misses))));
}

export function match(turn: Turn, input: MatchmakingInput): void {
  const { peer, now } = turn;
  const setup = { ...peer.setup, groupWait: groupWaitUs(peer, input) + 2 * reducingTimeUs(turn) };
  const { state, commands, outcome } = stepMatchmaking(setup, peer.matchmaking, input, now);
  peer.matchmaking = state;
  turn.commands.push(...commands);
  if (outcome === null) return;
  if (outcome.type === 'formed') return beginReducing(turn, outcome.group);
  const donors = outcome.peers.filter((other) => other !== peer.self);
  if (outcome.type === 'behind' && donors.length > 0) catchUp(turn, donors, outcome.step - 1);
  else proceed(turn);
}

function beginReducing(turn: Turn, group: Group): void {
  const { peer, dice } = turn;
  const { vector, samples, rows: weight = samples } = peer.update!;
  if (group.step !== peer.group?.step) peer.retreats = 0;
  Object.assign(peer, { group, catchUps: 0, asked: [] });
  enter(turn, 'reducing');

  // Even a group of one releases its update, since any peer may take the state that follows from it.
  releaseUpdate(localStep(turn), { round: group.step, to: othersOf(peer), update: vector, samples: weight });
  const hasGrace = beginGrace(turn);
  reduce(turn, {
    type: 'begin',
    group: group.id,
    members: group.members.map(({ peer: node, bitsPerSecond }) => ({ node, bitsPerSecond })),
    vector,
    weight,
    residual: peer.residual,
    seed: (peer.options.seed + group.step) % Number.MAX_SAFE_INTEGER,
    secret: Math.floor(uniform(dice, 'secret') * Number.MAX_SAFE_INTEGER),
  });
  if (hasGrace) announce(turn);
}

export function reduce(turn: Turn, input: AllReduceInput): void {
  const { peer, now } = turn;
  extendIfAllWork(turn);
  const extendedUs = peer.grace?.extendedUs ?? 0;
  const context = { self: peer.self, settings: peer.options.allReduce, nowUs: now - extendedUs, extendedUs };
  const { state, commands, outcome } = stepAllReduce(peer.allReduce, input, context);
  peer.allReduce = state;
  turn.commands.push(...commands);
  if (outcome === null) return;
  endGrace(turn);
  if (outcome.kind === 'refused') return rest(turn, outcome.words);
  if (outcome.weight === 0) return proceed(turn);
  peer.residual = outcome.residual;
  step(turn, outcome, outcome.lost.length + outcome.corrupt.length === 0);
}

function sharedOptimizerOf(options: SwarmOptions, round: number) {
  const { method, outerRate, outerMomentum } = options;
  if (method === 'diloco') return { optimizer: 'nesterov', rate: outerRate, momentum: outerMomentum, weightDecay: 0 };
  const { rate, momentum, weightDecay = 0 } = hyperparametersOf({ ...options, localEpochs: 1 }, round);
  return { optimizer: options.optimizer, rate, momentum, weightDecay };
}

/** A Byzantine reducer could tell each member of other contributors, and so split their states. */
function listCounted({ options, group }: Peer, contributors: readonly NodeId[]): { counted?: WeighedSite[] } {
  const { countedSites, byzantine } = options;
  if (countedSites === undefined) return {};
  const members = group!.members.filter(({ peer }) => countedSites.includes(peer));
  const counted = byzantine > 0 ? members : members.filter(({ peer }) => contributors.includes(peer));
  return { counted: counted.map(({ peer, weight = 0 }) => ({ site: peer, weight })) };
}

/** Lost parts lower the samples of the new state, so that the member that got most has the best one. */
function step(turn: Turn, { mean, lostLength, contributors }: Reduced, isWhole: boolean): void {
  const { options, held, group } = turn.peer;
  const mostOfOne = stepsFactorMax * options.localSteps * options.batch;
  const offered = group!.members.reduce((sum, member) => sum + Math.min(member.samples, mostOfOne), 0);
  const samples = Math.max(1, Math.floor(offered * (1 - lostLength / options.allReduce.length)));
  enter(turn, 'stepping');
  const charged = options.countsSteps && joinSpending(group!.members);
  const counts = { samples, ...charged, ...listCounted(turn.peer, contributors) };
  const input = { state: held!.state, mean, ...counts, ...sharedOptimizerOf(options, group!.step) };
  awaitTask(turn, { purpose: 'step', isWhole }, stateCommand(options, 'step', input));
}

const failuresMax = 12;

/**
 * After a failed task the peer tells the others not to wait, and tries again later. It joins no group before one step
 * has succeeded. A site keeps an update that it has, because sending it again costs no budget.
 */
export function rest(turn: Turn, reason: string): void {
  const { peer, commands } = turn;
  peer.failures += 1;
  if (peer.local === undefined) Object.assign(peer, { update: null, steps: 1 });
  else if (peer.failures >= failuresMax && peer.hasRecovered && !isLeftOut(peer)) {
    warnAndLeaveOut(turn, `it failed ${failuresMax} times since its last round`);
    return proceed(turn);
  }

  if (peer.failures < failuresMax) {
    enter(turn, 'resting', doubled(peer.options.requestTimeout, peer.failures - 1));
    commands.push(observe('swarm-peer-rested', { reason }));
  } else {
    enter(turn, 'done');
    const words = `${peer.self} leaves the swarm: ${failuresMax} of its tasks failed since its last round, the last with "${reason}"`;
    commands.push(observe('swarm-peer-left', { words }));
  }
  announce(turn);
}
