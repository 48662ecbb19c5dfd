/**
 * Defines the mesh as a carrier of other nodes' frames (authoring/actors/carrier.ts), with estimates of its speed and
 * time-outs.
 */
import type { CarrierDefinition } from '../../authoring/actors/carrier.ts';
import { frameBytesMax, piecePace } from '../../protocols/mesh/bounds.ts';
import type { MeshOptions } from '../../protocols/mesh/options.ts';
import { checkMeshReach } from '../../protocols/mesh/piece-reach.ts';
import { pieceBytesMax } from '../../protocols/mesh/pieces.ts';

/** A full frame with its envelope and the head of its message. */
const bitsOfPiece = 8 * (frameBytesMax + 96);

/** The longest latency of the profile `bluetooth`. The carriage measures longer ones. */
const hopUs = 33_000;

export const meshCarrier: CarrierDefinition = {
  name: 'mesh',
  figures(sections, { bandwidthBitsPerSecond, counts, scanEveryUs = 0 }) {
    const { ttl, neighbours } = sections['mesh'] as MeshOptions;
    const hops = neighbours === 'all' ? 1 : Math.max(1, Math.min(ttl, counts['phone']! - 1));
    const everyUs = Math.max(piecePace.everyUs, Math.ceil((bitsOfPiece * 1_000_000) / bandwidthBitsPerSecond));
    const roundTripUs = 2 * hops * (hopUs + everyUs);
    return {
      pieceBytesMax,
      bytesPerSecond: Math.floor((pieceBytesMax * 1_000_000) / everyUs),
      roundTripUs,
      // Twice the time in which a device with the default scans finds a new link.
      patienceUs: Math.max(30_000_000, 16 * roundTripUs),
      startUs: neighbours === undefined ? 2 * scanEveryUs : 0,
    };
  },
  checkReach: (sections, { nodesOf, inRange }) =>
    checkMeshReach(sections['mesh'] as MeshOptions, nodesOf('phone'), inRange),
};
