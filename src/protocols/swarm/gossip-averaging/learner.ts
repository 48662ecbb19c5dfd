/**
 * One node's rounds: train, send the model to the neighbours, wait for theirs, mix.
 *
 * A node sends before it waits, and waits only for a round that it has sent itself. So the node with the lowest round
 * never waits for a node that waits, and there is no deadlock. `wait` bounds the wait for a dead neighbour or a lost
 * message.
 *
 * With sites, noise or consents, site-rounds.ts takes over between the rounds.
 */
import { blindWaitUsMax } from '../../../authoring/protocols/sections/carried-timeouts.ts';
import { assert } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand, SaveCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { Step } from '../../../kernel/step.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  compressCommand,
  firstWeightsCommand,
  shardCommand,
  type Compressed,
  type StoredOptimizerState,
  type OwnShard,
  type TrainedUpdate,
} from '../../learning/learner/commands.ts';
import {
  ownShardOf,
  observeUpdateRelease,
  requestEvaluation,
  requestTraining,
  type LocalState,
} from '../../learning/learner/local-learner.ts';
import { roundEvaluated, roundFinished, roundOpened, taskFailed } from '../../learning/learner/observations.ts';
import { isEvaluated, modelLengthOf } from '../../learning/learner/options.ts';
import type { SiteTable } from '../../learning/learner/site-table.ts';
import { countOwnUpdate, holdCounts, mixCounts } from './contributions.ts';
import { gossipDifferenceTask } from './differences.ts';
import { firstLink, hearModel, heededOf, refuseModel, roundOfNeighbours, type Link } from './links.ts';
import { gossipMixTask, type Mixed, type MixInput } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { GossipAveragingMessage, ScoringMessage, SiteStatusSent } from './protocol.ts';
import { awaitsTimelyNeighbour, rowsOf, siteFieldsOf, type GossipStatus, type SiteState } from './site-state.ts';
import { neighboursOf } from './topology.ts';

/** The phases in which a task runs; each is the key of its task. */
type Working = 'begin' | 'cut' | 'train' | 'sum' | 'compress' | 'mix' | 'evaluate';

/** A site has `mixed` and may evaluate, is `ready` for a round, `rest`s after a failed training, or has `ended`. */
type OfSite = 'mixed' | 'ready' | 'rest' | 'ended';

export type Learner = {
  readonly options: GossipOptions;
  readonly self: NodeId;
  readonly incarnation: number;
  readonly phase: Working | OfSite | 'wait' | 'done';
  /** The task of the phase, to ask for it again if the device fails. */
  readonly task: ComputeCommand | null;
  readonly failures: number;
  readonly round: number;
  readonly first: BlobRef | null;
  readonly shard: OwnShard | null;
  readonly optimizerState: StoredOptimizerState | null;
  /** During a round, the model is `weights` plus `update`. */
  readonly weights: BlobRef | null;
  readonly update: BlobRef | null;
  /** The public model, as the neighbours have it: `copy` plus `difference`. */
  readonly name: string;
  readonly copy: BlobRef | null;
  readonly difference: BlobRef | null;
  readonly links: readonly Link[];
  /** Of the mix under way: its neighbours, and the round that the node catches up with. */
  readonly mixed: readonly NodeId[];
  readonly catchesUp: number | null;
  /** These three exist only with sites, noise or consents. */
  readonly local?: LocalState;
  readonly siteTable?: SiteTable<GossipStatus>;
  readonly site?: SiteState;
};

/** The step of a gossip learner. `set` changes `state` in place. */
export type GossipStep = Step<Learner, GossipAveragingMessage | SiteStatusSent | ScoringMessage>;

/** The key of the saved model. */
export const recordName = 'gossip-model/1';
/** Failures of its device in a row after which a node stops. */
export const failuresMax = 100;

/** Enters the phase of a task that has been started, and keeps its command for a retry. */
function awaitTask(step: GossipStep, task: ComputeCommand): void {
  step.set({ phase: task.key as Working, task, failures: 0 });
}

function startTask(step: GossipStep, task: ComputeCommand): void {
  step.issue(task);
  awaitTask(step, task);
}

/** Awaits the task that the local learner has just started. Without sites, noise and consents it does nothing else. */
function awaitLocalTask(step: GossipStep): void {
  const task = step.commands.at(-1);
  assert(task?.type === 'compute', 'a learner without a vault begins its task at once');
  awaitTask(step, task);
}

export function firstLearner(options: GossipOptions, self: NodeId, incarnation: number): Learner {
  return {
    options,
    self,
    incarnation,
    phase: 'begin',
    task: null,
    failures: 0,
    round: 0,
    first: null,
    shard: null,
    optimizerState: null,
    weights: null,
    update: null,
    name: '',
    copy: null,
    difference: null,
    links: neighboursOf(options, self).map(firstLink),
    mixed: [],
    catchesUp: null,
  };
}

/** The public model becomes the model itself, and the next message brings it whole. */
export const republished = (learner: Learner): Learner => ({
  ...learner,
  copy: learner.weights,
  links: learner.links.map((link) => ({ ...link, wantsWhole: true })),
});

/** Goes on from the saved model. A saved model of another size is that of another training, and is left alone. */
export function restoreLearner(step: GossipStep, records: ValueMap): void {
  const { options, site } = step.state;
  const saved = records[recordName] as { readonly round: number; readonly weights: BlobRef } | undefined;
  if (saved !== undefined && saved.weights.bytes === 4 * modelLengthOf(options)) {
    // A site does not repeat its last round, which would be charged again.
    const roundMax = options.rounds - (site === undefined ? 1 : 0);
    step.set({ round: Math.min(saved.round, roundMax), weights: saved.weights });
    step.set(republished(step.state));
  }
  startTask(step, firstWeightsCommand(options, 'begin'));
}

function openRound(step: GossipStep): void {
  const { options, site, shard, weights, optimizerState } = step.state;
  if (site !== undefined) return step.set({ phase: 'ready', task: null });
  if (step.state.round >= options.rounds) return step.set({ phase: 'done', task: null });

  const round = step.state.round + 1;
  step.set({ round });
  step.issue(roundOpened(round));
  // A node without samples still passes on what it hears.
  if (shard!.samples === 0) return computePublicModel(step);
  requestTraining(step, 'train', { weights: weights!, shard: shard!.shard, round, optimizerState });
  awaitLocalTask(step);
}

/** The vectors whose sum is the node's model. */
const termsOf = ({ weights, update }: Learner): BlobRef[] => (update === null ? [weights!] : [weights!, update]);

/** Computes the model, or with compression what the public model lacks of it. */
export function computePublicModel(step: GossipStep): void {
  const { options, round, copy } = step.state;
  const { model, compression } = options;
  const input: object = { model, round, terms: termsOf(step.state), ...(compression && { compression, copy }) };
  startTask(step, { type: 'compute', task: gossipDifferenceTask.name, key: 'sum', input: input as ValueMap });
}

/** Sends the public model of this round to the neighbours, and waits for theirs. */
function publish(step: GossipStep): void {
  step.set(countOwnUpdate(step.state));
  const { incarnation, round, copy, difference, links, update, site } = step.state;
  const name = `${incarnation}.${round}`;
  const common = {
    kind: 'ModelGossiped',
    round,
    base: step.state.name,
    name,
    ...(links.every(({ isLate }) => isLate) && { alone: true as const }),
    ...siteFieldsOf(step.state),
  } as const;
  const release = { round, to: links.map(({ node }) => node), samples: site?.samples ?? 0 };
  if (update !== null) observeUpdateRelease(step, { ...release, update });
  for (const { node, wantsWhole } of links) {
    step.send(node, { ...common, whole: wantsWhole || difference === null ? copy : null, difference });
  }
  step.set({ name, phase: 'wait', task: null, links: links.map((link) => ({ ...link, wantsWhole: false })) });
  mixIfComplete(step);
}

const listAwaitedLinks = ({ links, round }: Learner): Link[] =>
  links.filter((link) => !link.isLate && link.round < round);

/** Begins the mix, unless a neighbour is still awaited. */
export function mixIfComplete(step: GossipStep): void {
  const learner = step.state;
  if (learner.phase !== 'wait' || listAwaitedLinks(learner).length > 0 || awaitsTimelyNeighbour(learner)) return;
  const { options, self, links, difference } = learner;
  const { model, compression, rule, mixing, staleness } = options;
  const heeded = heededOf(links);
  const ahead = roundOfNeighbours(options, heeded);
  const catchesUp = ahead > learner.round + staleness ? ahead : null;
  const round = catchesUp ?? learner.round;
  const mixed = links.filter((link) => link.name !== null && link.round > 0);
  const counts = (link: Link): boolean => heeded.includes(link) && link.round >= round - staleness;
  const differences = difference === null ? [] : [{ packed: difference, round: learner.round }];
  const input: MixInput = {
    model,
    rule,
    mixing,
    round,
    terms: termsOf(learner),
    adopts: catchesUp !== null,
    ...(compression && { compression }),
    ...rowsOf(learner),
    own: { node: self, copy: learner.copy!, differences, counts: true },
    neighbours: mixed.map((link) => ({
      node: link.node,
      copy: link.copy ?? learner.first!,
      differences: link.differences,
      counts: counts(link),
    })),
  };
  const taken = links.map((link) => (mixed.includes(link) ? { ...link, differences: [], isInMix: true } : link));
  step.set({ ...holdCounts(learner), links: taken, mixed: mixed.map(({ node }) => node), catchesUp });
  startTask(step, { type: 'compute', task: gossipMixTask.name, key: 'mix', input: input as ValueMap & MixInput });
}

/** Saves the model. A site adds its counts, and at the end the pooled figures. */
export function saveCommand(learner: Learner): SaveCommand {
  const { round, weights, site } = learner;
  const evaluation = site?.evaluation && { evaluation: site.evaluation };
  return {
    type: 'save',
    key: recordName,
    value: { round, weights, ...siteFieldsOf(learner), ...evaluation },
    ticket: site === undefined ? '' : String(round),
  };
}

function closeRound(step: GossipStep, { weights, own, copies, skipped }: Mixed): void {
  const { options, mixed, catchesUp, site } = step.state;
  const links = step.state.links.map((link) => {
    const copy = copies[mixed.indexOf(link.node)];
    if (copy === undefined) return link;
    if (typeof copy !== 'string') return link.isInMix ? { ...link, copy, isInMix: false, isSuspect: false } : link;
    const refused = refuseModel(step, link, 'gossipMalformed', copy);
    return link.isInMix ? refused : { ...link, isSuspect: true };
  });
  step.set({ links, weights, copy: own, update: null, difference: null });
  if (skipped !== null && links.length > 0) {
    const words = `round ${step.state.round} keeps the node's own model: ${skipped}`;
    step.observe('gossip-skipped', { round: step.state.round, words });
  } else if (catchesUp !== null) {
    step.observe('gossip-caught-up', { from: step.state.round, round: catchesUp });
    step.set({ ...republished(step.state), round: catchesUp, optimizerState: null });
  }

  const { round } = step.state;
  step.issue(roundFinished(round));
  if (round % options.saveEvery === 0 || round === options.rounds) step.issue(saveCommand(step.state));
  if (site !== undefined) return step.set({ phase: 'mixed', task: null });
  if (!isEvaluated(options, round)) return openRound(step);
  requestEvaluation(step, 'evaluate', { round, weights });
  awaitLocalTask(step);
}

/** Takes the result of the phase's task, and begins the next phase. */
export function takeTaskResult(step: GossipStep, result: Value): void {
  const { options, self, round, phase, weights, copy } = step.state;
  switch (phase) {
    case 'begin': {
      const { weights: first } = result as { readonly weights: BlobRef };
      const shard = ownShardOf(options);
      step.set({ first, shard, weights: weights ?? first, copy: copy ?? first });
      return shard === null ? startTask(step, shardCommand(options, 'cut', self)) : openRound(step);
    }
    case 'cut':
      step.set({ shard: result as OwnShard });
      return openRound(step);
    case 'train': {
      const { update, optimizerState = null } = result as TrainedUpdate;
      step.set({ update, optimizerState });
      return computePublicModel(step);
    }
    case 'sum': {
      const { vector } = result as { readonly vector: BlobRef };
      if (options.compression !== null) {
        const input = { update: vector, residual: null, worker: self, round };
        return startTask(step, compressCommand(options, 'compress', input));
      }
      step.set({ copy: vector });
      return publish(step);
    }
    case 'compress':
      step.set({ difference: (result as Compressed).update });
      return publish(step);
    case 'mix':
      step.set(mixCounts(step.state, result as Mixed));
      return closeRound(step, result as Mixed);
    default:
      step.issue(roundEvaluated(round, weights!, result));
      return openRound(step);
  }
}

/**
 * The task of the phase refused its input. Training that diverged costs its round; a node whose own model is unusable
 * stops.
 */
export function takeTaskRefusal(step: GossipStep, reason: string): void {
  const { phase, update, task, round } = step.state;
  step.issue(taskFailed(task!.task, reason, round));
  if (phase === 'evaluate') return openRound(step);
  const isOfTraining = phase === 'train' || (update !== null && phase !== 'mix');
  if (!isOfTraining) return step.set({ phase: 'done', task: null });
  step.set({ update: null, optimizerState: null });
  computePublicModel(step);
}

/** The device failed, and the role asks for the same task again later. The neighbours go on meanwhile. */
export function takeDeviceFailure(step: GossipStep): void {
  const { task, round } = step.state;
  const failures = step.state.failures + 1;
  const givesUp = failures >= failuresMax;
  const reason = givesUp ? `the device failed ${failuresMax} times in a row, so the node stops` : deviceFailed;
  step.set({ failures });
  if (givesUp) step.set({ phase: 'done' });
  step.issue(taskFailed(task!.task, reason, round));
}

/** Takes a neighbour's model, or its request for the whole model. */
export function hearNeighbour(step: GossipStep, from: NodeId, message: GossipAveragingMessage): void {
  const { links } = step.state;
  const index = links.findIndex(({ node }) => node === from);
  if (index < 0) return step.reject('gossipNotNeighbour', from);
  const before = links[index]!;
  const link = message.kind === 'WholeModelWanted' ? { ...before, wantsWhole: true } : hearModel(step, before, message);
  step.set({ links: links.with(index, link) });
  mixIfComplete(step);
}

/** How long beyond `wait` the node waits for models that may still come. A silent site is no neighbour any more. */
export function graceUsOf(learner: Learner): number {
  const { options, site, siteTable, round } = learner;
  const graceUs = Math.max(0, (options.waitGraceUs ?? 0) - options.wait);
  const hasEndedEarlier = ({ node }: Link): boolean =>
    siteTable?.others.some((other) => other.site === node && other.hasEnded && other.round < round) === true;
  if (listAwaitedLinks(learner).every(hasEndedEarlier)) return 0;
  // Only sites send statuses.
  return site === undefined ? Math.min(graceUs, blindWaitUsMax) : graceUs;
}

/** Marks the neighbours that are still awaited as late, and mixes without them. */
export function endWait(step: GossipStep): void {
  const { links, round } = step.state;
  const late = listAwaitedLinks(step.state);
  step.set({ links: links.map((link) => (late.includes(link) ? { ...link, isLate: true } : link)) });
  for (const { node } of late) step.observe('gossip-neighbour-late', { neighbour: node, round });
  mixIfComplete(step);
}
