/** What a live peer puts on its sockets. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { WebSocketOptions } from '../../live/node/websocket/options.ts';
import { WebSocketTransport } from '../../live/node/websocket/transport.ts';
import { discoveryProtocol } from '../../protocols/peers/discovery/protocol.ts';
import { jsonCipher } from './wire-cipher.ts';
import { PeerFormat } from './wire-format.ts';

export type WireOptions = Omit<WebSocketOptions, 'format' | 'isLast'>;

export function startWire(options: WireOptions): Promise<WebSocketTransport> {
  return WebSocketTransport.start({
    ...options,
    protocols: options.protocols.filter(({ name }) => name !== discoveryProtocol.name),
    format: (own) => new PeerFormat(own),
    isLast: ({ kind }) => kind === 'LinkClosed',
  });
}

/** The same role, whose `compatible` sessions encrypt the JSON of the go-p2p network instead of canonical bytes. */
export function wireRole(role: RoleDefinition): RoleDefinition {
  return {
    ...role,
    ciphers: (role.ciphers ?? []).map((cipher) => (cipher.name === jsonCipher.name ? jsonCipher : cipher)),
  };
}
