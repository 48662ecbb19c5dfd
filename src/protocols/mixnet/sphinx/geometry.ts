/** The sizes of Sphinx packets. All packets of one geometry have one size, however long their paths are. */
import { assert } from '../../../kernel/assert.ts';

/**
 * `nike` is the paper's format with Katzenpost's header: one group element, which each mix blinds. In `kem`, each mix
 * finds the next group element in its routing information. That costs 32 bytes a hop, and saves a mix one of its two
 * scalar multiplications.
 */
export type SphinxFormat = 'nike' | 'kem';

export type Geometry = {
  readonly format: SphinxFormat;
  /** The longest path. */
  readonly hops: number;
  readonly payloadBytes: number;
  /** The routing information of one hop. */
  readonly hopBytes: number;
  readonly headerBytes: number;
  readonly packetBytes: number;
  readonly replyBlockBytes: number;
};

export const versionBytes = 2;
export const elementBytes = 32;
export const macBytes = 32;
export const idBytes = 32;
export const replyIdBytes = 16;
/** The commands of one hop. */
export const commandBytes: number = 1 + idBytes + macBytes + 1 + replyIdBytes;
/** The zeros before a payload, which show the last hop that no bit of it was changed. */
export const payloadCheckBytes = 32;
/** A reply block has 64 bytes for a key, as Katzenpost's has. */
export const payloadKeyBytes = 64;

export const hopsMax = 16;
export const payloadBytesMax = 61_440;

export function geometryOf({
  format,
  hops,
  payloadBytes,
}: Pick<Geometry, 'format' | 'hops' | 'payloadBytes'>): Geometry {
  assert(format === 'nike' || format === 'kem', 'the format of Sphinx packets is nike or kem');
  assert(Number.isInteger(hops) && hops >= 1 && hops <= hopsMax, `a Sphinx path has 1 to ${hopsMax} hops`);
  // The payload's cipher needs two halves of at least 32 bytes.
  const isPayload = Number.isInteger(payloadBytes) && payloadBytes >= 32 && payloadBytes <= payloadBytesMax;
  assert(isPayload, `a Sphinx payload has 32 to ${payloadBytesMax} bytes`);
  const hopBytes = commandBytes + (format === 'kem' ? elementBytes : 0);
  const headerBytes = versionBytes + elementBytes + hops * hopBytes + macBytes;
  const packetBytes = headerBytes + payloadCheckBytes + payloadBytes;
  return {
    format,
    hops,
    payloadBytes,
    hopBytes,
    headerBytes,
    packetBytes,
    replyBlockBytes: headerBytes + idBytes + payloadKeyBytes,
  };
}
