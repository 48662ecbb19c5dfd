/**
 * Limits the bytes that a connection may receive during its handshake, where libp2p would buffer up to 4 MiB. Once the
 * multiplexer has started, buffers.ts limits the connection instead.
 */
import type { ConnectionGater, MultiaddrConnection, Stream } from '@libp2p/interface';
import { reportHeld } from './framing.ts';

/** Noise's longest message has 64 KiB, and an honest handshake less than 1 KiB. */
export const handshakeBytesMax = 128 * 1_024;

interface RawConnection extends MultiaddrConnection {
  /** Of a relayed connection: the stream to its relay. */
  readonly stream?: Stream;
  onData?(data: { readonly byteLength: number }): void;
}

function limit(connection: RawConnection): void {
  const take = connection.onData!.bind(connection);
  let receivedBytes = 0;
  connection.onData = (data) => {
    receivedBytes += data.byteLength;
    if (receivedBytes > handshakeBytesMax) connection.abort(new Error('the handshake is too long'));
    else take(data);
  };
}

function lift(connection: RawConnection): void {
  delete connection.onData;
  // From now on, the bytes of a relayed connection count in its own buffers.
  if (connection.stream !== undefined) reportHeld(connection.stream, () => 0);
}

/** Adds the limit to a gater, which libp2p calls before and after each handshake. */
export function withHandshakeLimit<Gater extends ConnectionGater>(gater: Gater): Gater {
  return {
    ...gater,
    denyInboundConnection: (connection) => {
      limit(connection);
      return gater.denyInboundConnection?.(connection) ?? false;
    },
    denyOutboundConnection: (peer, connection) => {
      limit(connection);
      return gater.denyOutboundConnection?.(peer, connection) ?? false;
    },
    denyInboundUpgradedConnection: (peer, connection) => {
      lift(connection);
      return gater.denyInboundUpgradedConnection?.(peer, connection) ?? false;
    },
    denyOutboundUpgradedConnection: (peer, connection) => {
      lift(connection);
      return gater.denyOutboundUpgradedConnection?.(peer, connection) ?? false;
    },
  } satisfies Gater;
}
