/** A fault as the page shows it: the sides of a partition, the ends of a link, and what happens to which messages. */
import * as Schema from 'effect/Schema';
import type { FaultEffect, Selection } from '../faults/faults.ts';
import { faultKindOf } from '../faults/registry.ts';
import { readFrameIdentity } from '../host/frames.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../kernel/ids.ts';
import type { MachineRoutes } from '../kernel/network/machines.ts';
import type { FaultTime } from '../report/run-tables/fault-times.ts';
import type { FaultBand } from './api.ts';

/** The nodes that a selector meant when its fault began; undefined if that is not known. */
export type Select = (selection: Selection) => readonly NodeId[] | undefined;

/** A stored run may come from an untrusted source. */
const isHarm = Schema.is(Schema.Record(Schema.String, Schema.Union([Schema.Finite, Schema.Boolean])));
const isKinds = Schema.is(Schema.Array(Schema.String));

export function bandOf(
  { fault, ...time }: FaultTime,
  everyNode: readonly NodeId[],
  select: Select,
  ways: MachineRoutes,
): FaultBand {
  if (fault === undefined) return time;
  // A fault of whole links strikes whole machines.
  const isOfLinks = !('messages' in fault.effect && fault.effect.messages !== undefined);
  const shape = shapeOf(fault.effect, everyNode, (selection) => {
    const nodes = select(selection);
    return isOfLinks && nodes !== undefined ? ways.withMates(nodes) : nodes;
  });
  const { sides = [], link } = shape;
  const who = 'who' in fault.effect && fault.effect.who.kind === 'nodes' ? fault.effect.who.nodes : [];
  // The largest side counts as the rest of the network.
  const cutOff = sides.slice(0, -1);
  const nodes = [time.nodes, who, link?.from ?? [], link?.to ?? [], ...cutOff].flat();
  return {
    ...time,
    ...shape,
    nodes: inIdOrder(new Set(nodes)),
    ...(fault.drawn && { isDrawn: true }),
    ...(networkSelectionsOf(fault.effect).some((end) => select(end) === undefined) && { needsStates: true }),
  };
}

/** The sides or ends of a fault of the network; none for any other fault. */
export function networkSelectionsOf(effect: FaultEffect): readonly Selection[] {
  const frames = faultKindOf(effect).frames?.(effect);
  if (frames?.on === 'cut') return frames.sides;
  return frames?.on === 'link' ? [frames.from, frames.to] : [];
}

type Shape = Partial<Pick<FaultBand, 'words' | 'sides' | 'link'>>;

function shapeOf(effect: FaultEffect, everyNode: readonly NodeId[], select: Select): Shape {
  const frames = faultKindOf(effect).frames?.(effect);
  if (frames === undefined) return {};
  if (frames.on === 'frame') {
    const frame = readFrameIdentity(frames.frame);
    if (frame === undefined) return {};
    const words = `${frames.verdict.kind} one ${frame.kind}${frame.keys.trimEnd()}: ${frame.from} → ${frame.to}`;
    return { words, link: { from: [frame.from], to: [frame.to] } };
  }
  const groups = networkSelectionsOf(effect).map(select);
  if (!groups.every((group) => group !== undefined)) return {};
  if (frames.on === 'cut') return partitionShape(groups, everyNode);
  const [from = [], to = []] = groups;
  const harm = Object.entries(isHarm(frames.link) ? frames.link : {}).flatMap(harmWords);
  const kinds = isKinds(frames.messages) ? frames.messages.join(', ') : 'all kinds';
  return { words: `${harm.join(', ')} of ${kinds}: ${groupWords(from)} → ${groupWords(to)}`, link: { from, to } };
}

function partitionShape(groups: readonly (readonly NodeId[])[], everyNode: readonly NodeId[]): Shape {
  // The last side that names a node is its side.
  const sideOf = new Map(groups.flatMap((nodes, side) => nodes.map((node) => [node, side])));
  const sides = groups.map((nodes, side) => nodes.filter((node) => sideOf.get(node) === side));
  // A label that is cut short should still name the minority.
  sides.sort((a, b) => a.length - b.length);
  const outside = everyNode.filter((node) => !sideOf.has(node));
  const words = `partition ${sides.map(groupWords).join(' | ')}`;
  return { sides, words: outside.length === 0 ? words : `${words} (not cut off: ${groupWords(outside)})` };
}

function harmWords([key, amount]: readonly [string, number | boolean]): string[] {
  if (typeof amount === 'boolean') return amount ? [key] : [];
  if (key === 'delayUs') return [`delay ${amount / 1_000}ms`];
  if (key === 'bandwidthBitsPerSecond') return [`${amount / 1_000} kbit/s`];
  return [`${key} ${Number((amount * 100).toPrecision(6))}%`];
}

/** `store-00, worker-03..07` */
function groupWords(nodes: readonly NodeId[]): string {
  const ranges: NodeId[][] = [];
  for (const node of inIdOrder(nodes)) {
    const range = ranges.at(-1) ?? [];
    if (isSuccessor(node, range.at(-1) ?? '')) range.push(node);
    else ranges.push([node]);
  }
  const parts = ranges.flatMap((range) =>
    range.length < 3 ? range : `${range[0]}..${range.at(-1)!.split('-').at(-1)}`,
  );
  return parts.length === 0 ? 'no node' : parts.join(', ');
}

function isSuccessor(node: NodeId, previous: NodeId): boolean {
  const next = parseNodeId(node);
  const last = parseNodeId(previous);
  return last !== undefined && next?.role === last.role && next.index === last.index + 1;
}
