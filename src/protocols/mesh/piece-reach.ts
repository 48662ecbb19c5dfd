/** Which phones a piece can reach: it is flooded over at most `ttl` links, and no courier takes it further. */
import type { NodeId } from '../../kernel/ids.ts';
import { neighboursIn } from './neighbours.ts';
import type { MeshOptions } from './options.ts';
import { ttlMax } from './packet.ts';

type Links = ReadonlyMap<NodeId, readonly NodeId[]>;

/** The number of links on the shortest path to each phone that has a path, by breadth-first search. */
function measureDistances(links: Links, start: NodeId): Map<NodeId, number> {
  const distances = new Map([[start, 0]]);
  for (const [phone, distance] of distances) {
    for (const next of links.get(phone) ?? []) {
      if (!distances.has(next)) distances.set(next, distance + 1);
    }
  }
  return distances;
}

/** Gives a function that says why no piece passes between two phones. Phones that walk may always meet. */
export function checkMeshReach(
  { neighbours, ttl }: MeshOptions,
  phones: readonly NodeId[],
  inRange: Links | undefined,
): (from: NodeId, to: NodeId) => string | undefined {
  const fixed = neighbours && new Map(phones.map((phone) => [phone, neighboursIn(neighbours, phones, phone)]));
  const links = fixed ?? inRange;
  if (links === undefined) return () => undefined;

  const where = fixed === undefined ? ', where this seed puts the phones' : '';
  const addLinks = fixed === undefined ? 'raise radio.range' : 'add links under mesh.neighbours';
  let latest: { from: NodeId; distances: Map<NodeId, number> } | undefined;
  return (from, to) => {
    if (latest?.from !== from) latest = { from, distances: measureDistances(links, from) };
    const distance = latest.distances.get(to);
    if (distance === undefined) return `no path leads from ${from} to ${to}${where}: ${addLinks}`;
    if (distance <= ttl) return undefined;

    const remedy = distance <= ttlMax ? `raise mesh.ttl, or ${addLinks}` : addLinks;
    return `${from} is ${distance} links from ${to}${where}, and mesh.ttl is ${ttl}: ${remedy}`;
  };
}
