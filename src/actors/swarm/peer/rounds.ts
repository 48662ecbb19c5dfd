/** The loop of a peer: train, find a group, reduce, step. */
import type { BlobRef } from '../../../kernel/blobs.ts';
import { uniform } from '../../../kernel/draws.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import { trainCommand, type Trained } from '../../../protocols/learning/learner/commands.ts';
import { roundOpened } from '../../../protocols/learning/learner/observations.ts';
import { stepAllReduce, type AllReduceInput } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import { stepMatchmaking, type MatchmakingInput } from '../../../protocols/swarm/matchmaking/matchmaking.ts';
import type { Group } from '../../../protocols/swarm/matchmaking/messages.ts';
import type { SwarmOptions } from '../../../protocols/swarm/options.ts';
import { doubled, patienceUs, speedOf, stepsFactorMax } from '../../../protocols/swarm/rules.ts';
import { observe } from '../../define.ts';
import { announce, candidatesOf, peersAhead } from './presence.ts';
import { catchUp } from './transfers.ts';
import { awaitTask, enter, stateCommand, type Peer, type Turn } from './turn.ts';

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
  } else if (peer.held!.round >= peer.options.rounds) enter(turn, 'lingering', peer.options.linger);
  else if (peer.update === null) train(turn);
  else seek(turn);
}

/** One such step changes the weights by the negative gradient, whichever trainer takes it. */
const gradientOnly = { optimizer: 'sgd', rate: 1, rateSchedule: 'constant', momentum: 0, weightDecay: 0 } as const;

function train(turn: Turn): void {
  const {
    peer: { self, options, held, shard, steps, optimizerState },
    commands,
  } = turn;
  const round = held!.round + 1;
  const local = { ...options, localSteps: steps, ...(options.method === 'synchronous' && gradientOnly) };
  enter(turn, 'training');
  commands.push(roundOpened(round));
  awaitTask(turn, { purpose: 'train', samples: steps * Math.min(options.batch, shard!.samples) }, (key) =>
    trainCommand(local, key, { worker: self, weights: held!.weights, shard: shard!.shard, round, optimizerState }),
  );
}

export function finishTraining(
  turn: Turn,
  trained: Trained,
  { samples, since }: { samples: number; since: number },
): void {
  const { peer, commands, now } = turn;
  const isFirst = peer.speed === 0;
  peer.speed = speedOf(samples, now - since);
  peer.optimizerState = trained.optimizerState ?? null;
  peer.update = { vector: trained.update, samples };
  commands.push(observe('swarm-trained', { round: peer.held!.round + 1, steps: peer.steps, speed: peer.speed }));
  // The leader needs a speed to know how long to wait.
  if (isFirst) announce(turn);
  proceed(turn);
}

function seek(turn: Turn): void {
  const { peer } = turn;
  const {
    self,
    held,
    update,
    speed,
    setup,
    options: { bandwidth },
  } = peer;
  const bitsPerSecond =
    typeof bandwidth === 'number' ? bandwidth : bandwidth[setup.peers.indexOf(self) % bandwidth.length]!;
  const profile = { bitsPerSecond, speed, samples: update!.samples, digest: held!.state.blob };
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
  const [before, now] = [peer.candidates, candidatesOf(peer)];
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
  const setup = { ...peer.setup, groupWait: groupWaitUs(peer, input) };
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
  const { vector, samples } = peer.update!;
  if (group.step !== peer.group?.step) peer.retreats = 0;
  Object.assign(peer, { group, catchUps: 0, asked: [] });
  enter(turn, 'reducing');
  reduce(turn, {
    type: 'begin',
    group: group.id,
    members: group.members.map(({ peer: node, bitsPerSecond }) => ({ node, bitsPerSecond })),
    vector,
    weight: samples,
    residual: peer.residual,
    seed: (peer.options.seed + group.step) % Number.MAX_SAFE_INTEGER,
    secret: Math.floor(uniform(dice, 'secret') * Number.MAX_SAFE_INTEGER),
  });
}

export function reduce(turn: Turn, input: AllReduceInput): void {
  const { peer, now } = turn;
  const context = { self: peer.self, settings: peer.options.allReduce, nowUs: now };
  const { state, commands, outcome } = stepAllReduce(peer.allReduce, input, context);
  peer.allReduce = state;
  turn.commands.push(...commands);
  if (outcome === null) return;
  if (outcome.kind === 'refused') return rest(turn, outcome.words);
  if (outcome.weight === 0) return proceed(turn);
  peer.residual = outcome.residual;
  step(turn, outcome.mean, outcome.lostLength, outcome.lost.length + outcome.corrupt.length === 0);
}

function sharedOptimizerOf(options: SwarmOptions, round: number) {
  const { method, outerRate, outerMomentum } = options;
  if (method === 'diloco') return { optimizer: 'nesterov', rate: outerRate, momentum: outerMomentum, weightDecay: 0 };
  const { rate, momentum, weightDecay = 0 } = hyperparametersOf({ ...options, localEpochs: 1 }, round);
  return { optimizer: options.optimizer, rate, momentum, weightDecay };
}

/** Lost parts lower the samples of the new state, so that the member that got most has the best one. */
function step(turn: Turn, mean: BlobRef, lostLength: number, isWhole: boolean): void {
  const { options, held, group } = turn.peer;
  const mostOfOne = stepsFactorMax * options.localSteps * options.batch;
  const offered = group!.members.reduce((sum, member) => sum + Math.min(member.samples, mostOfOne), 0);
  const samples = Math.max(1, Math.floor(offered * (1 - lostLength / options.allReduce.length)));
  enter(turn, 'stepping');
  const input = { state: held!.state, mean, samples, ...sharedOptimizerOf(options, group!.step) };
  awaitTask(turn, { purpose: 'step', isWhole }, stateCommand(options, 'step', input));
}

const failuresMax = 12;

/**
 * After a failed task the peer tells the others not to wait, and tries again later. It joins no group before one step
 * has succeeded.
 */
export function rest(turn: Turn, reason: string): void {
  const { peer, commands } = turn;
  Object.assign(peer, { failures: peer.failures + 1, update: null, steps: 1 });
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
