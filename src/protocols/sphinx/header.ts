/**
 * The header of Sphinx (Danezis and Goldberg, "Sphinx: a compact and provably secure mix format", 2009, §3), with Katzenpost's
 * parameters: X25519, HKDF-Expand and HMAC over SHA-256, and AES-256 in counter mode.
 *
 * A header is a version, a group element (α), the routing information (β), and a MAC (γ) of these three.
 */
import { ActRefused } from '../../crypto/acts.ts';
import { keyBytes } from '../../crypto/primitives.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import { assert } from '../../kernel/assert.ts';
import { concatBytes } from '../../kernel/bytes.ts';
import { readCommands, writeCommands } from './commands.ts';
import type { Commands } from './commands.ts';
import { commandBytes, elementBytes, idBytes, macBytes, versionBytes } from './geometry.ts';
import type { Geometry } from './geometry.ts';
import { xorInto } from './lioness.ts';

/** Only the last hop has a recipient or the id of a reply. */
export type Hop = Omit<Commands, 'next'> & { readonly id: Uint8Array; readonly publicKey: Uint8Array };
export type Random = (bytes: number) => Uint8Array;

/** What a sender and one mix share. */
export type HopKeys = {
  readonly element: Uint8Array;
  readonly mac: Uint8Array;
  readonly stream: Uint8Array;
  readonly counter: Uint8Array;
  readonly payload: Uint8Array;
  /** The seed of the blinding factor. */
  readonly blinding: Uint8Array;
};

const info = new TextEncoder().encode('katzenpost-kdf-v0-hkdf-sha256');
const tagInfo = new TextEncoder().encode('orrery/sphinx/replay-tag');
const version = new Uint8Array(versionBytes);
const routingAt = versionBytes + elementBytes;

function agreed(primitives: Primitives, secret: Uint8Array, element: Uint8Array): Uint8Array {
  const shared = primitives.agree(secret, element);
  if (shared === undefined) throw new ActRefused('badKey');
  return shared;
}

/** HKDF-Expand (RFC 5869 §2.3) of the shared secret. Katzenpost has no step of extraction. */
function keysOf(primitives: Primitives, element: Uint8Array, shared: Uint8Array): HopKeys {
  let round = 0;
  const after = (block: Uint8Array): Uint8Array => primitives.mac('SHA256', shared, concatBytes(block, info, Uint8Array.of(++round)));
  const mac = after(new Uint8Array(0));
  const stream = after(mac);
  const third = after(stream);
  const fourth = after(third);
  return { element, mac, stream, counter: third.slice(0, 16), payload: concatBytes(third, fourth), blinding: after(fourth) };
}

const factorOf = (primitives: Primitives, { blinding }: HopKeys): Uint8Array => primitives.keystream(blinding, keyBytes);

/** Stand-ins have no group. There, the factor replaces the sender's secret, instead of being multiplied with it. */
const blinded = (primitives: Primitives, factor: Uint8Array, element: Uint8Array): Uint8Array =>
  (primitives.isStandIn === true ? primitives.publicKey(factor) : agreed(primitives, factor, element));

/** The sender's side of the agreements. X25519 clamps its scalars, so factors are applied one by one, and never multiplied. */
export function keysOfPath(primitives: Primitives, { format }: Geometry, path: readonly Hop[], random: Random): HopKeys[] {
  const keys: HopKeys[] = [];
  let scalars: Uint8Array[] = [];
  for (const { publicKey } of path) {
    const previous = format === 'nike' ? keys.at(-1) : undefined;
    const scalar = previous === undefined ? random(keyBytes) : factorOf(primitives, previous);
    const element = previous === undefined ? primitives.publicKey(scalar) : blinded(primitives, scalar, previous.element);
    scalars = previous === undefined || primitives.isStandIn === true ? [scalar] : [...scalars, scalar];
    keys.push(keysOf(primitives, element, scalars.reduce((point, one) => agreed(primitives, one, point), publicKey)));
  }
  return keys;
}

/**
 * `padding` fills the places of the hops that the path does not use. It must be random: with the paper's zeros, the last mix would
 * learn the length of the path (Kuhn, Beck and Strufe, "Breaking and (partially) fixing provably secure onion routing", 2020).
 */
export function writeHeader(
  primitives: Primitives, { format, hops, hopBytes }: Geometry, path: readonly Hop[], keys: readonly HopKeys[], padding: Uint8Array,
): Uint8Array {
  assert(padding.length === (hops - path.length) * hopBytes, 'the padding of a header fills its unused hops');
  const streams = keys.map(({ stream, counter }) => primitives.counterStream(stream, counter, (hops + 1) * hopBytes));
  // The filler is what the earlier mixes will have appended when the header reaches the last one.
  let filler: Uint8Array = new Uint8Array(0);
  for (const stream of streams.slice(0, -1)) {
    filler = xorInto(concatBytes(filler, new Uint8Array(hopBytes)), stream.subarray(stream.length - filler.length - hopBytes));
  }
  let header: Uint8Array | undefined;
  for (let index = path.length - 1; index >= 0; index -= 1) {
    const [hop, { element, mac }] = [path[index]!, keys[index]!];
    const own = new Uint8Array(hopBytes);
    let routing: Uint8Array;
    if (header === undefined) {
      own.set(writeCommands(hop));
      routing = concatBytes(xorInto(concatBytes(own, padding), streams[index]!), filler);
    } else {
      assert(hop.recipient === undefined && hop.replyId === undefined, 'only the last hop of a path has a recipient or a reply id');
      own.set(writeCommands({ ...hop, next: concatBytes(path[index + 1]!.id, header.subarray(-macBytes)) }));
      if (format === 'kem') own.set(keys[index + 1]!.element, commandBytes);
      routing = xorInto(concatBytes(own, header.subarray(routingAt, -macBytes - hopBytes)), streams[index]!);
    }
    const covered = concatBytes(version, element, routing);
    header = concatBytes(covered, primitives.mac('SHA256', mac, covered));
  }
  assert(header !== undefined, 'a path has a hop');
  return header;
}

export type OpenedHeader = {
  readonly keys: HopKeys;
  /** Equal for two headers if they give this mix the same keys. */
  readonly tag: Uint8Array;
  readonly commands: Commands;
};

/** Checks the header at the start of `packet`. If it names a next mix, it is replaced, in place, by the header for that mix. */
export function openHeader(primitives: Primitives, geometry: Geometry, secret: Uint8Array, packet: Uint8Array): OpenedHeader {
  const { format, hops, hopBytes, headerBytes } = geometry;
  const macAt = headerBytes - macBytes;
  if (packet[0] !== 0 || packet[1] !== 0) throw new ActRefused('badVersion');
  const element = packet.slice(versionBytes, routingAt);
  const shared = agreed(primitives, secret, element);
  const keys = keysOf(primitives, element, shared);
  if (!primitives.verifyMac('SHA256', keys.mac, packet.subarray(0, macAt), packet.subarray(macAt, headerBytes))) {
    throw new ActRefused('badMac');
  }
  const routing = primitives.counterStream(keys.stream, keys.counter, (hops + 1) * hopBytes);
  xorInto(routing.subarray(0, hops * hopBytes), packet.subarray(routingAt));
  const commands = readCommands(routing);
  if (commands.next !== undefined) {
    const next = format === 'kem' ? routing.subarray(commandBytes, hopBytes) : blinded(primitives, factorOf(primitives, keys), element);
    packet.set(next, versionBytes);
    packet.set(routing.subarray(hopBytes), routingAt);
    packet.set(commands.next.subarray(idBytes), macAt);
  }
  return { keys, tag: primitives.hash('SHA256', concatBytes(tagInfo, shared)), commands };
}
