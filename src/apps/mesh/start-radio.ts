/** The transport of a live phone: its frames cross a radio, to the neighbours that the scenario names. */
import { radioUseOf } from '../../authoring/actors/define.ts';
import type { Frame } from '../../host/frames.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';
import { decodeEnvelope, encodeEnvelope } from '../../live/node/transport/envelope.ts';
import type { TransportOptions } from '../../live/node/transport/options.ts';
import { hushable, type Transport, type TransportHost } from '../../live/node/transport/transport.ts';
import type { TransportRequest } from '../../live/service/live-services.ts';
import { NodeRefused } from '../../live/service/node-refused.ts';
import { BeaconRadio } from './beacon-radio.ts';
import type { Radio, RadioEvents } from './radio.ts';
import { memorySocket, udpSocket } from './sockets.ts';

/** Rejects with `NodeRefused`. */
export async function startRadio({ specification, host, options }: TransportRequest): Promise<Transport> {
  const { id, role, config } = specification;
  if (options.proxy !== undefined) {
    throw new NodeRefused(`${id} sends UDP to its neighbours, which no proxy carries: start it without a proxy`);
  }
  if (options.changing !== undefined) {
    throw new NodeRefused(
      `${id} has only a radio, and would not learn when the roster changes: deploy without invitations`,
    );
  }
  const named = radioUseOf(role)!.neighboursOf(config, id) ?? [];
  const neighbours = options.peers.filter((peer) => named.includes(peer.id));
  const socket =
    options.medium === 'memory' ? memorySocket(options.listen[0]!, neighbours) : await udpSocket(options, neighbours);
  return radioTransport(options, host, (events) => new BeaconRadio({ ...options, neighbours, socket, events }));
}

/** A frame of the radio is the version of the protocol in one byte, and an envelope. */
function radioTransport(
  options: TransportOptions,
  host: TransportHost,
  makeRadio: (events: RadioEvents) => Radio,
): Transport {
  const events = hushable(options.events);
  const { name: protocol, version } = options.protocols[0]!;
  const life = new AbortController();
  const onReceived = (from: NodeId, bytes: Uint8Array): void => {
    const frame = bytes[0] === version ? decodeEnvelope(bytes.subarray(1)) : undefined;
    if (frame !== undefined) void events.arrived({ ...frame, from, protocol }, life.signal);
    else events.turnedAway(bytes[0] === version ? 'malformed' : 'version', from);
  };
  // As in the simulator, the earlier of two neighbours observes their link.
  const observes = (peer: NodeId): boolean => !life.signal.aborted && compareNodeIds(options.id, peer) < 0;
  const radio = makeRadio({
    received: onReceived,
    linkUp(peer) {
      if (observes(peer)) host.observed('world-radio-linked', { peer });
      events.linkUp(peer);
    },
    linkDown(peer, reason) {
      if (observes(peer)) host.observed('world-radio-unlinked', { peer, reason });
      events.linkDown(peer, reason);
    },
    dropped: (reason) => events.turnedAway(reason, undefined),
  });
  const end = (how: 'closed' | 'aborted'): Promise<void> => {
    events.hush();
    life.abort();
    return radio.close(how);
  };
  return {
    addresses: radio.addresses,
    get connected() {
      return radio.linked;
    },
    relayed: [],
    begin: () => radio.begin(),
    send(frame: Frame) {
      const bytes = concatBytes(Uint8Array.of(version), encodeEnvelope(frame));
      if (frame.protocol !== protocol) events.refused(frame, 'unknownProtocol');
      else if (bytes.length > radio.frameBytesMax) events.refused(frame, 'tooLargeForDatagram');
      else if (!radio.send(frame.to, bytes)) events.refused(frame, 'noLink');
    },
    fetch: () => Promise.reject(new Error('a radio carries no blobs')),
    disconnect: (peer) => radio.disconnect(peer),
    pause: () => radio.turn(false),
    resume: () => radio.turn(true),
    close: () => end('closed'),
    abort: () => end('aborted'),
  };
}
