/** What a node knows of each neighbour, and how a message changes it. */
import type { RecordCommand, RejectCommand, SendCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { updateBytes } from '../../../ml/tasks/compressed-updates.ts';
import type { Contributions } from '../../learning/training/contributions.ts';
import { faultOfCount } from '../../learning/training/site-options.ts';
import type { Difference } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { ModelGossiped } from './protocol.ts';

/** Differences that wait for the next mix. A neighbour that sends more is asked for its whole model. */
const differencesMax = 32;

export type Link = {
  readonly node: NodeId;
  /** The round of its last message; 0 before the first. */
  readonly round: number;
  readonly isLate: boolean;
  /** It has sent a malformed model, and no mix has accepted one since. */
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

export interface LinkStep {
  readonly link: Link;
  readonly commands: readonly (SendCommand | RecordCommand | RejectCommand)[];
}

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

function refusal(node: NodeId, round: number, reason: string, words: string): LinkStep['commands'] {
  const data = { from: node, round, words };
  return [
    { type: 'reject', reason, data },
    { type: 'record', kind: 'gossip-model-refused', data: { ...data, reason } },
  ];
}

export const refused = (link: Link, reason: string, words: string): LinkStep => ({
  link: { ...withoutCopy(link), isSuspect: true },
  commands: refusal(link.node, link.round, reason, words),
});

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

/** `round` is the receiver's. Even a refused message ends the wait for its sender. */
export function hearModel(options: GossipOptions, round: number, before: Link, message: ModelGossiped): LinkStep {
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
  if (fault !== undefined) return refused(link, 'gossipWrongLength', fault);
  const ofCount = sites && link.samples !== undefined ? faultOfCount(link.samples, sites) : undefined;
  if (ofCount !== undefined) return refused(link, 'gossipMalformed', ofCount);
  const { name, whole, difference } = message;
  const differences = difference === null ? [] : [{ packed: difference, round: message.round }];
  const age = round - message.round;
  const words = `its model is ${age} rounds old, and staleness is ${options.staleness}`;
  // A stale model does not count, but later differences build on it.
  const commands = age > options.staleness ? refusal(link.node, link.round, 'gossipStale', words) : [];
  if (whole !== null) return { link: { ...link, name, copy: whole, differences, isInMix: false }, commands };
  if (link.name === message.base && link.differences.length < differencesMax) {
    return { link: { ...link, name, differences: [...link.differences, ...differences] }, commands };
  }
  return {
    link: withoutCopy(link),
    commands: [
      { type: 'record', kind: 'gossip-copy-lost', data: { neighbour: link.node, round: message.round } },
      { type: 'send', to: link.node, message: { kind: 'WholeModelWanted' } },
    ],
  };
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
