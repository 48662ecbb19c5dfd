/** The texts in which placement describes sizes, layers and problems to people. */
import type { NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import type { DoubtReason, Offer } from './messages.ts';
import { pinOf, promiseOf, type PlacementOptions } from './options.ts';
import { memoryOf, type LayerCosts, type Span } from './spans.ts';

export function sizeWords(bytes: number): string {
  const [unit, scale] = (
    [
      ['GiB', 1 << 30],
      ['MiB', 1 << 20],
    ] as const
  ).find(([, least]) => bytes >= least) ?? ['KiB', 1 << 10];
  return `${Number((bytes / scale).toFixed(2))} ${unit}`;
}

export function spanWords(span: Span | null): string {
  if (span === null) return 'no layers';
  return span.to - span.from === 1 ? `layer ${span.from}` : `layers ${span.from} to ${span.to - 1}`;
}

const deeds = {
  silent: 'does not answer',
  refuses: 'refuses its steps',
  lies: 'answers falsely',
  overdue: 'does not load its span',
  unreachable: 'cannot be reached',
};

export function doubtWords(server: NodeId, { serving, memoryBytes }: Offer, reason: DoubtReason, by: NodeId): string {
  const claim = `${server} offers ${memoryBytes === Number.MAX_SAFE_INTEGER ? 'any memory' : sizeWords(memoryBytes)}`;
  return `${claim} and ${spanWords(serving)}, but ${by} reports that it ${deeds[reason]}. Others cover its layers if they have room`;
}

/** Why servers with these memories cannot hold the model. */
export function shortageWords(costs: LayerCosts, memories: readonly number[]): string {
  const needed = memoryOf(costs, { from: 0, to: costs.count });
  const offered = memories.reduce((sum, bytes) => sum + bytes, 0);
  const sizes = Array.from({ length: costs.count }, (_, from) => memoryOf(costs, { from, to: from + 1 }));
  const largest = Math.max(...sizes);
  const most = Math.max(0, ...memories);
  const advice = 'Add a server, raise placement.memory, lower inference.cacheTokens, or choose a smaller precision';
  const sums = `the model needs ${sizeWords(needed)} (its weights twice, and caches), and ${counted(memories.length, 'server')}`;
  if (offered < needed) return `${sums} can hold ${sizeWords(offered)}. ${advice}`;
  const layer = `layer ${sizes.indexOf(largest)} needs ${sizeWords(largest)}`;
  if (most < largest) return `${layer}, and no server has over ${sizeWords(most)}. ${advice}`;
  return `${sums} can hold ${sizeWords(offered)}, but whole layers and pinned spans do not fit into that. ${advice}`;
}

/** What is wrong with the settings of a server on a device with this memory, or null. */
export function settingsProblem(
  options: PlacementOptions,
  costs: LayerCosts,
  server: NodeId,
  deviceBytes: number | null,
): string | null {
  const promised = promiseOf(options, server);
  const pin = pinOf(options, server);
  const own = `placement.servers.${server}`;
  if (promised !== null && deviceBytes !== null && promised > deviceBytes) {
    const key = options.servers[server]?.memory === undefined ? 'placement.memory' : `${own}.memory`;
    return `${server} promises ${sizeWords(promised)} of memory, but its device has ${sizeWords(deviceBytes)}. Lower or remove ${key}`;
  }
  if (pin === null) return null;
  const pinned = `${server} is pinned to ${spanWords(pin)}`;
  if (pin.to > costs.count) {
    return `${pinned}, but the model has ${spanWords({ from: 0, to: costs.count })}. Correct ${own}.layers`;
  }
  const needed = memoryOf(costs, pin);
  const available = promised ?? deviceBytes ?? Infinity;
  if (needed <= available) return null;
  return `${pinned}, which need ${sizeWords(needed)}, but it has ${sizeWords(available)}. Shorten ${own}.layers`;
}
