/** What a node knows of each neighbour, and how a message changes it. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Step } from '../../../kernel/step.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { fitRule } from '../../../ml/rules/aggregation-rule.ts';
import { updateBytes } from '../../../ml/tasks/compressed-updates.ts';
import type { Contributions } from '../../learning/training/contributions.ts';
import { faultOfCount } from '../../learning/training/site-options.ts';
import type { Difference } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { ModelGossiped, WholeModelWanted } from './protocol.ts';

/** The most differences that may wait for the next mix. A neighbour that sends more is asked for its whole model. */
const differencesMax = 32;

export type Link = {
  readonly node: NodeId;
  /** The round of the neighbour's last message; 0 before the first message. */
  readonly round: number;
  readonly isLate: boolean;
  /** Whether the neighbour has sent a malformed model, and no mix has accepted a model from it since. */
  readonly isSuspect: boolean;
  /** Whether the neighbour said in its last message that it hears none of its own neighbours. */
  readonly isAlone: boolean;
  /** The name of the model that `copy` plus `differences` give; null if this node has no copy. */
  readonly name: string | null;
  /** This node's copy of the neighbour's model; null for the first weights. */
  readonly copy: BlobRef | null;
  readonly differences: readonly Difference[];
  /** Whether the mix under way gives the next `copy`. */
  readonly isInMix: boolean;
  readonly wantsWhole: boolean;
  /** In a training at sites: the neighbour's number of rows, once it has trained. */
  readonly samples?: number;
  /** At sites: the sites that have contributed to the neighbour's model. */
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
  const wholeBytes = updateBytes({ model });
  if (whole !== null && whole.bytes !== wholeBytes) {
    return `its model has ${whole.bytes} bytes, but ${wholeBytes} are expected`;
  }
  if (compression === null) {
    return whole === null || difference !== null ? 'it sent no whole model, but compression is off' : undefined;
  }
  const packedBytes = updateBytes({ model, compression });
  return difference === null || difference.bytes === packedBytes
    ? undefined
    : `its difference has ${difference.bytes} bytes, not ${packedBytes}`;
}

/** Takes a neighbour's model into its link. Even a refused message ends the wait for its sender. */
export function hearModel(step: ReceiverStep, previousLink: Link, message: ModelGossiped): Link {
  const { options, round } = step.state;
  const { sites } = options;
  const { samples, contributions } = message;
  const link = {
    ...previousLink,
    ...(sites && samples !== undefined && { samples }),
    ...(contributions && { contributions }),
    round: message.round,
    isLate: previousLink.isLate && message.round < round - 1,
    isAlone: message.alone === true,
  };
  const fault = faultOfLengths(options, message);
  if (fault !== undefined) return refuseModel(step, link, 'gossipWrongLength', fault);
  const countFault = sites && link.samples !== undefined ? faultOfCount(link.samples, sites) : undefined;
  if (countFault !== undefined) return refuseModel(step, link, 'gossipMalformed', countFault);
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
 * a model of only its own data. Such a node counts only if every other neighbour is late.
 */
export function heededOf(links: readonly Link[]): readonly Link[] {
  const connectedLinks = links.filter(({ isAlone }) => !isAlone);
  return connectedLinks.some(({ isLate }) => !isLate) ? connectedLinks : links;
}

/**
 * The highest round that an honest neighbour has reached. `byzantine` of the claimed rounds may be false, and the
 * claims of suspects are ignored.
 */
export function roundOfNeighbours({ rule, rounds }: GossipOptions, links: readonly Link[]): number {
  const claims = links.filter(({ isSuspect }) => !isSuspect).map(({ round }) => round);
  return Math.min(rounds, claims.sort((a, b) => b - a)[fitRule(rule, links.length + 1).byzantine] ?? 0);
}
