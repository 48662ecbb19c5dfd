/**
 * The header of Sphinx (Danezis and Goldberg, "Sphinx: a compact and provably secure mix format", 2009, §3), in
 * Katzenpost's layout: a version, a group element (α), the routing information (β), and an HMAC-SHA256 (γ) of these
 * three.
 */
import { ActRefused } from '../../../crypto/acts.ts';
import type { Primitives } from '../../../crypto/primitives.ts';
import { assert } from '../../../kernel/assert.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { readCommands, writeCommands, type Commands } from './commands.ts';
import { commandBytes, elementBytes, idBytes, macBytes, versionBytes, type Geometry } from './geometry.ts';
import { blinded, keysOfMix, type HopKeys } from './keys.ts';
import { xorInto } from './shortcuts.ts';

/** Only the last hop has a recipient or the id of a reply. */
export type Hop = Omit<Commands, 'next'> & { readonly id: Uint8Array; readonly publicKey: Uint8Array };

const version = new Uint8Array(versionBytes);
const routingAt = versionBytes + elementBytes;

/**
 * `padding` fills the places of the hops that the path does not use. It must be random: with the paper's zeros, the
 * last mix would learn the length of the path (Kuhn, Beck and Strufe, "Breaking and (partially) fixing provably secure
 * onion routing", 2020).
 */
export function writeHeader(
  primitives: Primitives,
  { format, hops, hopBytes }: Geometry,
  path: readonly Hop[],
  keys: readonly HopKeys[],
  padding: Uint8Array,
): Uint8Array {
  assert(padding.length === (hops - path.length) * hopBytes, 'the padding of a header fills its unused hops');
  // The filler is what the earlier mixes will have appended when the header reaches the last one.
  let filler: Uint8Array = new Uint8Array(0);
  for (const { stream } of keys.slice(0, -1)) {
    filler = xorInto(
      concatBytes(filler, new Uint8Array(hopBytes)),
      stream.subarray(stream.length - filler.length - hopBytes),
    );
  }
  let header: Uint8Array | undefined;
  for (let index = path.length - 1; index >= 0; index -= 1) {
    const hop = path[index]!;
    const { element, mac, stream } = keys[index]!;
    const own = new Uint8Array(hopBytes);
    let routing: Uint8Array;
    if (header === undefined) {
      own.set(writeCommands(hop));
      routing = concatBytes(xorInto(concatBytes(own, padding), stream), filler);
    } else {
      assert(
        hop.recipient === undefined && hop.replyId === undefined,
        'only the last hop of a path has a recipient or a reply id',
      );
      own.set(writeCommands({ ...hop, next: concatBytes(path[index + 1]!.id, header.subarray(-macBytes)) }));
      if (format === 'kem') own.set(keys[index + 1]!.element, commandBytes);
      routing = xorInto(concatBytes(own, header.subarray(routingAt, -macBytes - hopBytes)), stream);
    }
    const covered = concatBytes(version, element, routing);
    header = concatBytes(covered, primitives.mac('SHA256', mac, covered));
  }
  assert(header !== undefined, 'a path has a hop');
  return header;
}

/**
 * Checks the header at the start of `packet`. If it names a next mix, it is replaced, in place, by the header for that
 * mix.
 */
export function openHeader(
  primitives: Primitives,
  geometry: Geometry,
  secret: Uint8Array,
  packet: Uint8Array,
): { readonly keys: HopKeys; readonly commands: Commands } {
  const { hopBytes, headerBytes } = geometry;
  const macAt = headerBytes - macBytes;
  if (packet[0] !== 0 || packet[1] !== 0) throw new ActRefused('badVersion');
  const keys = keysOfMix(primitives, geometry, secret, packet.slice(versionBytes, routingAt));
  if (!primitives.verifyMac('SHA256', keys.mac, packet.subarray(0, macAt), packet.subarray(macAt, headerBytes))) {
    throw new ActRefused('badMac');
  }
  const routing = xorInto(packet.subarray(routingAt, macAt), keys.stream);
  const commands = readCommands(routing);
  if (commands.next !== undefined) {
    const { element, factor, stream } = keys;
    packet.set(
      factor === undefined ? routing.subarray(commandBytes, hopBytes) : blinded(primitives, factor, element),
      versionBytes,
    );
    routing.copyWithin(0, hopBytes).set(stream.subarray(-hopBytes), routing.length - hopBytes);
    // A view would first have this small array moved off the heap.
    packet.set(commands.next.slice(idBytes), macAt);
  }
  return { keys, commands };
}
