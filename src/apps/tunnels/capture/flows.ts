/** Sorts the packets of a capture into flows and finds their hellos, in linear time and bounded memory. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { readFrames } from './capture-file.ts';
import { Malformed } from './cursor.ts';
import type { Hello } from './hello.ts';
import { decodePacket, endpointText, tcpFlags, type Endpoint, type Packet } from './packets.ts';
import { QuicHandshake, beginsQuic } from './quic-initial.ts';
import { TcpHandshake } from './reassembly.ts';

/** A TCP connection, or the datagrams between two UDP ports. One object stands for it in all calls of a listener. */
export interface Flow {
  readonly protocol: Packet['protocol'];
  /** The sender of the SYN. Without one, the sender of the first packet, unless only its port is below 1024. */
  readonly client: Endpoint;
  readonly server: Endpoint;
}

export interface FlowListener {
  /** Every packet, retransmissions and bare acknowledgements included. Its payload is valid only during the call. */
  readonly packet?: (flow: Flow, packet: Packet, isFromClient: boolean) => void;
  /** `packet` completed the hello. */
  readonly hello?: (flow: Flow, packet: Packet, hello: Hello) => void;
}

export interface CaptureSummary {
  readonly packets: number;
  /** What could not be read, in clauses for a person. Empty if the whole capture was understood. */
  readonly gaps: readonly string[];
}

/**
 * Two generations of flows are kept. When the younger reaches a limit, the flows that were silent during it are
 * forgotten.
 */
const generationFlowsMax = 32_768;
const generationBytesMax = 32 * 1_048_576;
const gapKindsMax = 20;

interface Tracked {
  readonly flow: Flow;
  readonly firstPacket: number;
  /** The sequence number of the SYN; another one begins a new connection between the same ports. */
  readonly syn: number | undefined;
  /** For TCP, the client's and then the server's. For UDP, one from the first QUIC packet on. */
  readonly handshakes: (TcpHandshake | QuicHandshake)[];
}

const heldBytes = ({ handshakes }: Tracked): number =>
  handshakes.reduce((sum, handshake) => sum + handshake.heldBytes, 0);
const isSyn = ({ flags }: Packet): boolean => (flags & (tcpFlags.syn | tcpFlags.ack)) === tcpFlags.syn;

function track(packet: Packet): Tracked {
  const { protocol, source, destination, flags } = packet;
  const isFromServer = flags & tcpFlags.syn ? !isSyn(packet) : source.port < 1024 && destination.port >= 1024;
  return {
    flow: { protocol, client: isFromServer ? destination : source, server: isFromServer ? source : destination },
    firstPacket: packet.number,
    syn: isSyn(packet) ? packet.sequence : undefined,
    handshakes: protocol === 'tcp' ? [new TcpHandshake(), new TcpHandshake()] : [],
  };
}

export class FlowTable {
  readonly #listener: FlowListener;
  readonly #gaps = new Map<string, { count: number; readonly noun: string; readonly firstPacket: number }>();
  #young = new Map<string, Tracked>();
  #old = new Map<string, Tracked>();
  #youngBytes = 0;

  constructor(listener: FlowListener) {
    this.#listener = listener;
  }

  add(packet: Packet): void {
    const tracked = this.#trackedOf(packet);
    const { flow, handshakes } = tracked;
    const isFromClient = packet.source.port === flow.client.port && packet.source.address === flow.client.address;
    this.#listener.packet?.(flow, packet, isFromClient);
    if (handshakes.length === 0 && beginsQuic(packet.payload)) handshakes.push(new QuicHandshake());
    const handshake = handshakes.at(isFromClient ? 0 : -1);
    if (handshake === undefined) return;
    this.#youngBytes -= handshake.heldBytes;
    try {
      const hellos = handshake instanceof TcpHandshake ? handshake.add(packet) : handshake.add(packet.payload);
      const over = packet.protocol === 'tcp' ? 'tcp' : 'quic';
      for (const hello of hellos) {
        this.#listener.hello?.(flow, packet, hello.kind === 'client' ? { ...hello, over } : hello);
      }
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      this.noteGap(`a handshake that cannot be read: ${error.message}`, packet.number);
    }
    this.#youngBytes += handshake.heldBytes;
    if (this.#young.size >= generationFlowsMax || this.#youngBytes >= generationBytesMax) this.#age();
  }

  noteGap(what: string, packetNumber: number, noun = 'packet'): void {
    const kind = this.#gaps.has(what) || this.#gaps.size < gapKindsMax ? what : 'other defects';
    const gap = this.#gaps.get(kind) ?? { count: 0, noun, firstPacket: packetNumber };
    gap.count += 1;
    this.#gaps.set(kind, gap);
  }

  /** Forgets all flows, and returns the gaps. */
  end(): string[] {
    this.#age();
    this.#age();
    return Array.from(this.#gaps, ([what, { count, noun, firstPacket }]) => {
      return `${counted(count, noun)} with ${what} (${count === 1 ? 'packet' : 'such as packet'} ${firstPacket})`;
    });
  }

  #trackedOf(packet: Packet): Tracked {
    const from = endpointText(packet.source);
    const to = endpointText(packet.destination);
    const key = from < to ? `${packet.protocol} ${from} ${to}` : `${packet.protocol} ${to} ${from}`;
    const young = this.#young.get(key);
    const known = young ?? this.#old.get(key);
    const isContinued = known !== undefined && (!isSyn(packet) || known.syn === packet.sequence);
    if (isContinued && young !== undefined) return young;
    if (!isContinued && known !== undefined) this.#forget(known);
    const tracked = isContinued ? known : track(packet);
    this.#old.delete(key);
    this.#young.set(key, tracked);
    this.#youngBytes += heldBytes(tracked) - (young === undefined ? 0 : heldBytes(young));
    return tracked;
  }

  #age(): void {
    for (const tracked of this.#old.values()) this.#forget(tracked);
    [this.#old, this.#young, this.#youngBytes] = [this.#young, new Map(), 0];
  }

  #forget({ handshakes, firstPacket }: Tracked): void {
    if (handshakes.some(({ isIncomplete }) => isIncomplete)) {
      this.noteGap('only a part of the hello', firstPacket, 'flow');
    }
  }
}

/** Reads a capture file. Throws `Malformed` if the bytes are no capture at all. */
export async function readFlows(chunks: AsyncIterable<Uint8Array>, listener: FlowListener): Promise<CaptureSummary> {
  const table = new FlowTable(listener);
  const { packets, damage } = await readFrames(chunks, (frame) => {
    const packet = decodePacket(frame);
    if (typeof packet === 'string') table.noteGap(packet, frame.number);
    else if (packet !== undefined) table.add(packet);
  });
  return { packets, gaps: [...(damage === undefined ? [] : [damage]), ...table.end()] };
}
