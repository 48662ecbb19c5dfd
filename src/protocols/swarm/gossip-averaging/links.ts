/** What a node knows of each neighbour, and how a message changes it. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Step } from '../../../kernel/step.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { updateBytes } from '../../../ml/tasks/compressed-updates.ts';
import type { Contributions } from '../../learning/training/contributions.ts';
import { faultOfCount } from '../../learning/training/site-options.ts';
import type { Difference } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { ModelGossiped, WholeModelWanted } from './protocol.ts';

/** Differences that wait for the next mix. A neighbour that sends more is asked for its whole model. */
const differencesMax = 32;

export type Link = {
  readonly node: NodeId;
  /** The round of its last message; 0 before the first. */
  readonly round: number;
  readonly isLate: boolean;
  /** Whether the neighbour has sent a malformed model, and no mix has accepted one from it since. */
  readonly isSuspect: boolean;
  /** By its last message, it hears none of its neighbours. */
  readonly isAlone: boolean;
  /** The name of `copy` plus `differences`; null where the node has no copy. */
  readonly name: string | null;
  /** Null for the first weights. */
  readonly copy: BlobRef | null;
  readonly differences: readonly Difference[];
  /** Whether the mix under way gives the next `copy`. */
  readonly isInMix: boolean;
  readonly wantsWhole: boolean;
  /** At sites: its count of rows, once it has trained. */
  readonly samples?: number;
  /** Under `result: full`: which sites are in its model. */
  readonly contributions?: Contributions;
};

/** The part of a learner's step that these functions use. They return the changed link, and the learner stores it. */
type ReceiverStep = Step<{ readonly options: GossipOptions; readonly round: number }, WholeModelWanted>;

export const firstLink = (node: NodeId): Link => ({
  node,
  round: 0,
  isLate: false,
  isSuspect: false,
  isAlone: false,
  name: '',
  copy: null,
  differences: [],
  isInMix: false,
  wantsWhole: false,
});

const withoutCopy = (link: Link): Link => ({ ...link, name: null, copy: null, differences: [], isInMix: false });

function reportRefusal(step: Step<object>, { node, round }: Link, reason: string, words: string): void {
  const data = { from: node, round, words };
  step.reject(reason, data);
  step.observe('gossip-model-refused', { ...data, reason });
}

/** Rejects a neighbour's malformed model, drops the copy of it, and makes the neighbour a suspect. */
export function refuseModel(step: Step<object>, link: Link, reason: string, words: string): Link {
  reportRefusal(step, link, reason, words);
  return { ...withoutCopy(link), isSuspect: true };
}

function faultOfLengths(
  { model, compression }: GossipOptions,
  { whole, difference }: ModelGossiped,
): string | undefined {
  const plain = updateBytes({ model });
  if (whole !== null && whole.bytes !== plain) return `its model has ${whole.bytes} bytes, but ${plain} are expected`;
  if (compression === null) {
    return whole === null || difference !== null ? 'it sent no whole model, but compression is off' : undefined;
  }
  const packed = updateBytes({ model, compression });
  return difference === null || difference.bytes === packed
    ? undefined
    : `its difference has ${difference.bytes} bytes, not ${packed}`;
}

/** Takes a neighbour's model into its link. Even a refused message ends the wait for its sender. */
export function hearModel(step: ReceiverStep, before: Link, message: ModelGossiped): Link {
  const { options, round } = step.state;
  const { sites } = options;
  const { samples, contributions } = message;
  const link = {
    ...before,
    ...(sites && samples !== undefined && { samples }),
    ...(contributions && { contributions }),
    round: message.round,
    isLate: before.isLate && message.round < round - 1,
    isAlone: message.alone === true,
  };
  const fault = faultOfLengths(options, message);
  if (fault !== undefined) return refuseModel(step, link, 'gossipWrongLength', fault);
  const ofCount = sites && link.samples !== undefined ? faultOfCount(link.samples, sites) : undefined;
  if (ofCount !== undefined) return refuseModel(step, link, 'gossipMalformed', ofCount);
  const { name, whole, difference } = message;
  const differences = difference === null ? [] : [{ packed: difference, round: message.round }];
  const age = round - message.round;
  const words = `its model is ${age} rounds old, and staleness is ${options.staleness}`;
  const isUsable = whole !== null || (link.name === message.base && link.differences.length < differencesMax);
  if (!isUsable) {
    step.observe('gossip-copy-lost', { neighbour: link.node, round: message.round });
    step.send(link.node, { kind: 'WholeModelWanted' });
    return withoutCopy(link);
  }

  // A stale model does not count, but later differences build on it.
  if (age > options.staleness) reportRefusal(step, link, 'gossipStale', words);
  if (whole !== null) return { ...link, name, copy: whole, differences, isInMix: false };
  return { ...link, name, differences: [...link.differences, ...differences] };
}

/**
 * The neighbours whose rounds and models count. A node that is cut off waits for no message, and so runs far ahead with
 * a model of its own data only. It is heeded only where there is no other neighbour.
 */
export function heededOf(links: readonly Link[]): readonly Link[] {
  const joined = links.filter(({ isAlone }) => !isAlone);
  return joined.some(({ isLate }) => !isLate) ? joined : links;
}

/**
 * The highest round that an honest neighbour has reached: `byzantine` of the claims may be false, and a suspect's is
 * ignored.
 */
export function roundOfNeighbours({ rule, rounds }: GossipOptions, links: readonly Link[]): number {
  const claims = links.filter(({ isSuspect }) => !isSuspect).map(({ round }) => round);
  return Math.min(rounds, claims.sort((a, b) => b - a)[rule.byzantine] ?? 0);
}
