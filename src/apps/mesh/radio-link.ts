/**
 * One end of the link between two neighbours, over datagrams that anyone can send. It has no clock and no socket.
 *
 *     beacon   0 | [from, to, key, echo, number, isLast] | the signature of the sender's node key
 *     frame    1 | 8 bytes of the receiver's key | number 6 | sealed bytes
 *
 * Each end has a fresh X25519 key that no link has used. Without a link, its beacons offer that key. A neighbour answers
 * with its own, and echoes the offered one. A beacon that echoes the unused key opens a link, and replaces the one
 * before. So a recorded datagram can neither open a link, nor end or prolong one.
 */
import { signatureBytes } from '../../crypto/identity.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { concatBytes, equalBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { readNumber, writeNumber } from '../../protocols/mesh/packet.ts';

export const datagramKinds = { beacon: 0, frame: 1 } as const;
const keyBytes = 32;
const tagBytes = 8;
const numberBytes = 6;
const headBytes = 1 + tagBytes + numberBytes;
/** The head, and the cipher's tag. */
export const frameOverheadBytes = headBytes + 16;

/** A link ends once this node has sent this many beacons without hearing one from the neighbour. */
const silentBeaconsMax = 5;
/** A frame that this many later ones have overtaken may count as repeated. */
const windowFrames = 256;

const none = new Uint8Array(0);

export interface Beacon {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly key: Uint8Array;
  /** The receiver's key; empty in an offer. */
  readonly echo: Uint8Array;
  readonly number: number;
  readonly isLast: boolean;
  readonly body: Uint8Array;
  readonly signature: Uint8Array;
}

/** The beacon that a datagram claims to be; undefined if it has another form. */
export function readBeacon(datagram: Uint8Array): Beacon | undefined {
  const body = datagram.subarray(1, -signatureBytes);
  const signature = datagram.subarray(-signatureBytes);
  const list = body.length === 0 ? undefined : decode(body);
  if (!Array.isArray(list) || list.length !== 6) return undefined;
  const [from, to, key, echo, number, isLast] = list as readonly Value[];
  if (typeof from !== 'string' || typeof to !== 'string' || typeof isLast !== 'boolean') return undefined;
  if (!(key instanceof Uint8Array) || !(echo instanceof Uint8Array) || typeof number !== 'number') return undefined;
  return { from, to, key, echo, number, isLast, body, signature };
}

export interface LinkPorts {
  readonly primitives: Primitives;
  random(bytes: number): Uint8Array;
  /** With the node key of this end, and that of the neighbour. */
  sign(bytes: Uint8Array): Uint8Array;
  verify(bytes: Uint8Array, signature: Uint8Array): boolean;
  emit(datagram: Uint8Array): void;
  opened(): void;
  ended(reason: 'closed' | 'keepAlive' | 'replaced' | 'broken'): void;
}

type KeyPair = { readonly secret: Uint8Array; readonly key: Uint8Array };

interface Session {
  readonly own: Uint8Array;
  readonly theirs: Uint8Array;
  readonly sealing: Uint8Array;
  readonly opening: Uint8Array;
  /** The number of the neighbour's latest beacon. */
  heard: number;
  silentBeacons: number;
  sent: number;
  /** The latest number that was received in each place of the window. */
  readonly received: Float64Array;
}

const nonceOf = (head: Uint8Array): Uint8Array => head.subarray(headBytes - 12, headBytes);

export class RadioLink {
  readonly #self: NodeId;
  readonly #neighbour: NodeId;
  readonly #ports: LinkPorts;
  #unused: KeyPair;
  #session: Session | undefined;
  #beacons = 0;

  constructor(self: NodeId, neighbour: NodeId, ports: LinkPorts) {
    this.#self = self;
    this.#neighbour = neighbour;
    this.#ports = ports;
    this.#unused = this.#freshKeys();
  }

  get isUp(): boolean {
    return this.#session !== undefined;
  }

  #freshKeys(): KeyPair {
    const secret = this.#ports.random(keyBytes);
    return { secret, key: this.#ports.primitives.publicKey(secret) };
  }

  #beacon(key: Uint8Array, echo: Uint8Array, isLast = false): void {
    const body = encode([this.#self, this.#neighbour, key, echo, (this.#beacons += 1), isLast]);
    this.#ports.emit(concatBytes(Uint8Array.of(datagramKinds.beacon), body, this.#ports.sign(body)));
  }

  /** The time for a beacon has come. */
  tick(): void {
    if (this.#session !== undefined && (this.#session.silentBeacons += 1) > silentBeaconsMax) this.#end('keepAlive');
    this.#beacon(this.#session?.own ?? this.#unused.key, this.#session?.theirs ?? none);
  }

  /** Returns why the beacon is dropped, if it is. */
  hear({ key, echo, number, isLast, body, signature }: Beacon): 'notAuthentic' | 'stale' | undefined {
    if (!this.#ports.verify(body, signature)) return 'notAuthentic';
    const session = this.#session;
    if (session !== undefined && equalBytes(key, session.theirs)) {
      if (number <= session.heard) return 'stale';
      session.heard = number;
      if (isLast) this.#end('closed');
      else if (echo.length === 0) this.#beacon(session.own, key);
      else session.silentBeacons = 0;
    } else if (echo.length === 0) this.#beacon(this.#unused.key, key);
    else if (isLast || !equalBytes(echo, this.#unused.key)) return 'stale';
    else return this.#open(key, number);
    return undefined;
  }

  #open(theirs: Uint8Array, heard: number): 'notAuthentic' | undefined {
    const { primitives } = this.#ports;
    const { secret, key: own } = this.#unused;
    const shared = primitives.agree(secret, theirs);
    if (shared === undefined) return 'notAuthentic';
    const keyOf = (from: Uint8Array, to: Uint8Array): Uint8Array =>
      primitives.deriveKeys('SHA256', concatBytes(from, to), shared, encode('orrery radio link'), 1)[0]!;
    if (this.#session !== undefined) this.#end('replaced');
    const sealing = keyOf(own, theirs);
    const opening = keyOf(theirs, own);
    const received = new Float64Array(windowFrames);
    this.#session = { own, theirs, sealing, opening, heard, silentBeacons: 0, sent: 0, received };
    this.#unused = this.#freshKeys();
    this.#beacon(own, theirs);
    this.#ports.opened();
    return undefined;
  }

  /** Returns false if the link is down. */
  send(frame: Uint8Array): boolean {
    const session = this.#session;
    if (session === undefined) return false;
    const head = concatBytes(
      Uint8Array.of(datagramKinds.frame),
      session.theirs.subarray(0, tagBytes),
      new Uint8Array(numberBytes),
    );
    writeNumber(head, 1 + tagBytes, numberBytes, (session.sent += 1));
    const sealed = this.#ports.primitives.seal('ChaChaPoly', session.sealing, nonceOf(head), head, frame);
    this.#ports.emit(concatBytes(head, sealed));
    return true;
  }

  /** Whether a frame names this link. */
  isNamedBy(datagram: Uint8Array): boolean {
    const own = this.#session?.own;
    return own !== undefined && equalBytes(own.subarray(0, tagBytes), datagram.subarray(1, 1 + tagBytes));
  }

  /** The content of a frame that names this link, or why it is dropped. */
  open(datagram: Uint8Array): Uint8Array | 'notAuthentic' | 'stale' {
    const { opening, received } = this.#session!;
    const head = datagram.subarray(0, headBytes);
    const sealed = datagram.subarray(headBytes);
    const frame = this.#ports.primitives.open('ChaChaPoly', opening, nonceOf(head), head, sealed);
    if (frame === undefined) return 'notAuthentic';
    const number = readNumber(head, 1 + tagBytes, numberBytes);
    if (number <= received[number % windowFrames]!) return 'stale';
    received[number % windowFrames] = number;
    return frame;
  }

  /** Ends the link, if it is up, and tells the neighbour. */
  close(reason: 'closed' | 'broken'): void {
    if (this.#session === undefined) return;
    this.#beacon(this.#session.own, this.#session.theirs, true);
    this.#end(reason);
  }

  #end(reason: Parameters<LinkPorts['ended']>[0]): void {
    this.#session = undefined;
    this.#ports.ended(reason);
  }
}
