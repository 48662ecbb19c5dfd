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
import type { ComputeCommand, RecordCommand, SaveCommand, SendCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  compressCommand,
  firstWeightsCommand,
  shardCommand,
  type Compressed,
  type OptimizerState,
  type OwnShard,
  type Trained,
} from '../../learning/learner/commands.ts';
import {
  ownShardOf,
  releaseUpdate,
  requestEvaluation,
  requestTraining,
  type LocalState,
  type LocalStep,
} from '../../learning/learner/local-learner.ts';
import { roundEvaluated, roundFinished, roundOpened, taskFailed } from '../../learning/learner/observations.ts';
import { isEvaluated, modelLengthOf } from '../../learning/learner/options.ts';
import { countOwnUpdate, holdCounts, mixCounts } from './contributions.ts';
import { gossipDifferenceTask } from './differences.ts';
import { firstLink, hearModel, heededOf, refused, roundOfNeighbours, type Link } from './links.ts';
import { gossipMixTask, type Mixed, type MixInput } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { GossipAveragingMessage } from './protocol.ts';
import { lacksCompany, rowsOf, siteFieldsOf, type SiteState } from './site-state.ts';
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
  readonly optimizerState: OptimizerState | null;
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
  /** These two exist only with sites, noise or consents. */
  readonly local?: LocalState;
  readonly site?: SiteState;
};

type Command = Parameters<LocalStep['commands']['push']>[number];

export interface LearnerStep {
  readonly learner: Learner;
  readonly commands: readonly Command[];
}

/** The key of the saved model. */
export const recordName = 'gossip-model/1';
/** Failures of its device in a row after which a node stops. */
export const failuresMax = 100;

const record = (kind: string, data: ValueMap): RecordCommand => ({ type: 'record', kind, data });
const after = (earlier: readonly Command[], step: LearnerStep): LearnerStep => ({
  ...step,
  commands: [...earlier, ...step.commands],
});
const run = (learner: Learner, task: ComputeCommand): LearnerStep => ({
  learner: { ...learner, phase: task.key as Working, task, failures: 0 },
  commands: [task],
});

/** The commands of a call to the local learner that changes no state, and reads no clock. */
function commandsOf(learner: Learner, call: (step: LocalStep) => unknown): Command[] {
  const commands: Command[] = [];
  call({ state: learner, commands, at: 0 });
  return commands;
}

/** Runs the task of such a call. Without sites, noise and consents the local learner gives nothing else. */
function runLocally(learner: Learner, call: (step: LocalStep) => unknown): LearnerStep {
  const [task] = commandsOf(learner, call);
  assert(task?.type === 'compute', 'a learner without a vault begins its task at once');
  return run(learner, task);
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

/** A saved model of another size is that of another training, and is left alone. */
export function restore(learner: Learner, records: ValueMap): LearnerStep {
  const saved = records[recordName] as { readonly round: number; readonly weights: BlobRef } | undefined;
  const fits = saved !== undefined && saved.weights.bytes === 4 * modelLengthOf(learner.options);
  // A site does not repeat its last round, which would be charged again.
  const roundMax = learner.options.rounds - (learner.site === undefined ? 1 : 0);
  const round = fits ? Math.min(saved.round, roundMax) : 0;
  return run(
    fits ? republished({ ...learner, round, weights: saved.weights }) : learner,
    firstWeightsCommand(learner.options, 'begin'),
  );
}

function openRound(before: Learner): LearnerStep {
  const { options, shard, optimizerState } = before;
  if (before.site !== undefined) return { learner: { ...before, phase: 'ready', task: null }, commands: [] };
  if (before.round >= options.rounds) return { learner: { ...before, phase: 'done', task: null }, commands: [] };
  const learner = { ...before, round: before.round + 1 };
  const order = { weights: learner.weights!, shard: shard!.shard, round: learner.round, optimizerState };
  // A node without samples still passes on what it hears.
  return after(
    [roundOpened(learner.round)],
    shard!.samples === 0 ? sum(learner) : runLocally(learner, (step) => requestTraining(step, 'train', order)),
  );
}

const termsOf = ({ weights, update }: Learner): BlobRef[] => (update === null ? [weights!] : [weights!, update]);

/** Computes the model, or with compression what the public model lacks of it. */
export function sum(learner: Learner): LearnerStep {
  const {
    options: { model, compression },
    round,
    copy,
  } = learner;
  const input: object = { model, round, terms: termsOf(learner), ...(compression && { compression, copy }) };
  return run(learner, { type: 'compute', task: gossipDifferenceTask.name, key: 'sum', input: input as ValueMap });
}

function publish(trained: Learner): LearnerStep {
  const learner = countOwnUpdate(trained);
  const { round, copy, difference, links, update, site } = learner;
  const name = `${learner.incarnation}.${round}`;
  const common = {
    kind: 'ModelGossiped',
    round,
    base: learner.name,
    name,
    ...(links.every(({ isLate }) => isLate) && { alone: true }),
    ...siteFieldsOf(learner),
  };
  const sends = links.map(({ node, wantsWhole }): SendCommand => ({
    type: 'send',
    to: node,
    message: { ...common, whole: wantsWhole || difference === null ? copy : null, difference },
  }));
  const served = links.map((link) => ({ ...link, wantsWhole: false }));
  const release = { round, to: links.map(({ node }) => node), samples: site?.samples ?? 0 };
  const logged = update === null ? [] : commandsOf(learner, (step) => releaseUpdate(step, { ...release, update }));
  return after([...logged, ...sends], mixIfComplete({ ...learner, name, phase: 'wait', task: null, links: served }));
}

const awaited = ({ links, round }: Learner): Link[] => links.filter((link) => !link.isLate && link.round < round);

/** Begins the mix, unless a neighbour is still awaited. */
export function mixIfComplete(learner: Learner): LearnerStep {
  if (learner.phase !== 'wait' || awaited(learner).length > 0 || lacksCompany(learner)) {
    return { learner, commands: [] };
  }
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
  const task: ComputeCommand = {
    type: 'compute',
    task: gossipMixTask.name,
    key: 'mix',
    input: input as ValueMap & MixInput,
  };
  return run({ ...holdCounts(learner), links: taken, mixed: mixed.map(({ node }) => node), catchesUp }, task);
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

function closeRound(before: Learner, { weights, own, copies, skipped }: Mixed): LearnerStep {
  const { options, mixed, catchesUp } = before;
  const commands: Command[] = [];
  const links = before.links.map((link) => {
    const copy = copies[mixed.indexOf(link.node)];
    if (copy === undefined) return link;
    if (typeof copy !== 'string') return link.isInMix ? { ...link, copy, isInMix: false, isSuspect: false } : link;
    const step = refused(link, 'gossipMalformed', copy);
    commands.push(...step.commands);
    return link.isInMix ? step.link : { ...link, isSuspect: true };
  });
  let learner: Learner = { ...before, links, weights, copy: own, update: null, difference: null };
  if (skipped !== null && links.length > 0) {
    const words = `round ${learner.round} keeps the node's own model: ${skipped}`;
    commands.push(record('gossip-skipped', { round: learner.round, words }));
  } else if (catchesUp !== null) {
    commands.push(record('gossip-caught-up', { from: learner.round, round: catchesUp }));
    learner = republished({ ...learner, round: catchesUp, optimizerState: null });
  }
  const { round } = learner;
  commands.push(roundFinished(round));
  if (round % options.saveEvery === 0 || round === options.rounds) commands.push(saveCommand(learner));
  if (learner.site !== undefined) return { learner: { ...learner, phase: 'mixed', task: null }, commands };
  if (!isEvaluated(options, round)) return after(commands, openRound(learner));
  return after(
    commands,
    runLocally(learner, (step) => requestEvaluation(step, 'evaluate', { round, weights })),
  );
}

/** The result of the task of the phase. */
export function computed(learner: Learner, result: Value): LearnerStep {
  const { options, self, round } = learner;
  switch (learner.phase) {
    case 'begin': {
      const { weights: first } = result as { readonly weights: BlobRef };
      const shard = ownShardOf(options);
      const begun = { ...learner, first, shard, weights: learner.weights ?? first, copy: learner.copy ?? first };
      return shard === null ? run(begun, shardCommand(options, 'cut', self)) : openRound(begun);
    }
    case 'cut':
      return openRound({ ...learner, shard: result as OwnShard });
    case 'train': {
      const { update, optimizerState = null } = result as Trained;
      return sum({ ...learner, update, optimizerState });
    }
    case 'sum': {
      const { vector } = result as { readonly vector: BlobRef };
      if (options.compression === null) return publish({ ...learner, copy: vector });
      return run(
        learner,
        compressCommand(options, 'compress', { update: vector, residual: null, worker: self, round }),
      );
    }
    case 'compress':
      return publish({ ...learner, difference: (result as Compressed).update });
    case 'mix':
      return closeRound(mixCounts(learner, result as Mixed), result as Mixed);
    default:
      return after([roundEvaluated(round, learner.weights!, result)], openRound(learner));
  }
}

/**
 * The task of the phase refused its input. Training that diverged costs its round; a node whose own model is unusable
 * stops.
 */
export function taskRefused(learner: Learner, reason: string): LearnerStep {
  const { phase, update } = learner;
  const told = [taskFailed(learner.task!.task, reason, learner.round)];
  if (phase === 'evaluate') return after(told, openRound(learner));
  const isOfTraining = phase === 'train' || (update !== null && phase !== 'mix');
  if (isOfTraining) return after(told, sum({ ...learner, update: null, optimizerState: null }));
  return { learner: { ...learner, phase: 'done', task: null }, commands: told };
}

/** The device failed, and the role asks for the same task again later. The neighbours go on meanwhile. */
export function deviceFails(learner: Learner): LearnerStep {
  const failures = learner.failures + 1;
  const reason =
    failures < failuresMax ? deviceFailed : `the device failed ${failuresMax} times in a row, so the node stops`;
  const phase = failures < failuresMax ? learner.phase : 'done';
  return {
    learner: { ...learner, failures, phase },
    commands: [taskFailed(learner.task!.task, reason, learner.round)],
  };
}

export function hear(learner: Learner, from: NodeId, message: GossipAveragingMessage): LearnerStep {
  const index = learner.links.findIndex(({ node }) => node === from);
  if (index < 0) return { learner, commands: [{ type: 'reject', reason: 'gossipNotNeighbour', data: { from } }] };
  const before = learner.links[index]!;
  const { link, commands } =
    message.kind === 'WholeModelWanted'
      ? { link: { ...before, wantsWhole: true }, commands: [] }
      : hearModel(learner.options, learner.round, before, message);
  return after(commands, mixIfComplete({ ...learner, links: learner.links.with(index, link) }));
}

/** How long beyond `wait` the node waits for models that may still come. A silent site is no neighbour any more. */
export function graceUsOf(learner: Learner): number {
  const { options, site, round } = learner;
  const graceUs = Math.max(0, (options.waitGraceUs ?? 0) - options.wait);
  const hasEndedEarlier = ({ node }: Link): boolean =>
    site?.others.some((other) => other.site === node && other.hasEnded && other.round < round) === true;
  if (awaited(learner).every(hasEndedEarlier)) return 0;
  // Only sites send statuses.
  return site === undefined ? Math.min(graceUs, blindWaitUsMax) : graceUs;
}

export function endWait(learner: Learner): LearnerStep {
  const late = awaited(learner);
  const links = learner.links.map((link) => (late.includes(link) ? { ...link, isLate: true } : link));
  const told = late.map(({ node }) => record('gossip-neighbour-late', { neighbour: node, round: learner.round }));
  return after(told, mixIfComplete({ ...learner, links }));
}
