/** A radio over a socket of datagrams. Beacons find out which of the configured neighbours are there. */
import { randomFillSync } from 'node:crypto';
import { encode } from '../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { TransportOptions } from '../../live/node/transport/options.ts';
import type { Peer } from '../../live/node/transport/transport.ts';
import { ed25519Node } from '../../platform/ed25519.ts';
import { primitivesNode } from '../../platform/primitives.ts';
import { datagramKinds, frameOverheadBytes, RadioLink, readBeacon } from './radio-link.ts';
import type { Radio, RadioEvents } from './radio.ts';
import type { DatagramSocket } from './sockets.ts';

const beaconEveryMs = 1_000;

/** A datagram of this size crosses every IPv6 path in one packet. */
const datagramBytesMax = 1_232;

export interface BeaconRadioParts extends Pick<TransportOptions, 'id' | 'secret' | 'networkKey' | 'mayTalk'> {
  readonly neighbours: readonly Peer[];
  readonly socket: DatagramSocket;
  readonly events: RadioEvents;
}

export class BeaconRadio implements Radio {
  readonly frameBytesMax = datagramBytesMax - frameOverheadBytes;
  readonly #parts: BeaconRadioParts;
  readonly #links: ReadonlyMap<NodeId, RadioLink>;
  #beacons: NodeJS.Timeout | undefined;
  #isOn = true;
  #closed: Promise<void> | undefined;

  constructor(parts: BeaconRadioParts) {
    this.#parts = parts;
    this.#links = new Map(parts.neighbours.map((neighbour) => [neighbour.id, this.#linkTo(neighbour)]));
  }

  #linkTo({ id: neighbour, publicKey }: Peer): RadioLink {
    const { id, secret, networkKey = null, socket, events } = this.#parts;
    const signer = ed25519Node.signerOf(secret);
    const inDomain = (bytes: Uint8Array): Uint8Array => encode(['orrery radio beacon v1', networkKey, bytes]);
    return new RadioLink(id, neighbour, {
      primitives: primitivesNode,
      random: (bytes) => randomFillSync(new Uint8Array(bytes)),
      sign: (bytes) => signer.sign(inDomain(bytes)),
      verify: (bytes, signature) => ed25519Node.verify(signature, inDomain(bytes), publicKey),
      emit: (datagram) => void (this.#reaches(neighbour) && socket.send(neighbour, datagram)),
      opened: () => events.linkUp(neighbour),
      ended: (reason) => events.linkDown(neighbour, reason),
    });
  }

  #reaches(neighbour: NodeId): boolean {
    return this.#isOn && this.#closed === undefined && this.#parts.mayTalk?.(neighbour) !== false;
  }

  get addresses(): readonly string[] {
    return [this.#parts.socket.address];
  }

  get linked(): readonly NodeId[] {
    return inIdOrder([...this.#links].flatMap(([neighbour, { isUp }]) => (isUp ? [neighbour] : [])));
  }

  begin(): void {
    const { socket, events } = this.#parts;
    socket.listen((datagram) => {
      const reason = this.#isOn && this.#closed === undefined ? this.#hear(datagram) : undefined;
      if (reason !== undefined) events.dropped(reason);
    });
    this.#beacons = setInterval(() => this.#tick(), beaconEveryMs);
    this.#tick();
  }

  #tick(): void {
    if (!this.#isOn) return;
    for (const [neighbour, link] of this.#links) {
      link.tick();
      if (!link.isUp) this.#parts.socket.locate(neighbour);
    }
  }

  /** Returns why the datagram is dropped, if it is. The sender's address proves nothing, and is not looked at. */
  #hear(datagram: Uint8Array): string | undefined {
    if (datagram.length > datagramBytesMax) return 'tooLarge';
    if (datagram[0] === datagramKinds.frame && datagram.length >= frameOverheadBytes) return this.#hearFrame(datagram);
    const beacon = datagram[0] === datagramKinds.beacon ? readBeacon(datagram) : undefined;
    if (beacon === undefined) return 'malformed';
    const link = beacon.to === this.#parts.id ? this.#links.get(beacon.from) : undefined;
    if (link === undefined) return 'stranger';
    return this.#reaches(beacon.from) ? link.hear(beacon) : undefined;
  }

  #hearFrame(datagram: Uint8Array): string | undefined {
    for (const [neighbour, link] of this.#links) {
      if (!link.isNamedBy(datagram)) continue;
      const frame = link.open(datagram);
      if (typeof frame === 'string') return frame;
      if (this.#reaches(neighbour)) this.#parts.events.received(neighbour, frame);
      return undefined;
    }
    return 'noLink';
  }

  send(neighbour: NodeId, frame: Uint8Array): boolean {
    return this.#links.get(neighbour)?.send(frame) === true;
  }

  disconnect(neighbour: NodeId): void {
    this.#links.get(neighbour)?.close('broken');
  }

  turn(isOn: boolean): void {
    this.#isOn = isOn;
  }

  close(how: 'closed' | 'aborted'): Promise<void> {
    clearInterval(this.#beacons);
    if (how === 'closed') for (const link of this.#links.values()) link.close(how);
    return (this.#closed ??= this.#parts.socket.close());
  }
}
