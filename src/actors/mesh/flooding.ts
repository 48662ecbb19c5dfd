/** Flooding: a phone passes each new packet on once, after a jitter, to the neighbours that have not sent it. */
import type { NodeId } from '../../kernel/ids.ts';
import { bounds } from '../../protocols/mesh/bounds.ts';
import { packetId, packetTypes, type Packet } from '../../protocols/mesh/packet.ts';
import { duplicatesThatCancel, fanOut, withSeen } from '../../protocols/mesh/rules.ts';
import { observe } from '../define.ts';
import { refuse, transmit, type Arrival, type Relay, type Turn } from './turn.ts';

/** Sends a packet of its own to all neighbours. */
export function flood(turn: Turn, packet: Packet): void {
  const { phone, now } = turn;
  const { ttl } = phone.options;
  phone.seen = withSeen(phone.seen, { id: packetId(packet), ttl, at: now });
  transmit(
    turn,
    phone.neighbours.map(({ node }) => node),
    { ...packet, ttl },
  );
}

/** Queues a relay. One of the same packet that still waits is replaced. */
export function queueRelay(turn: Turn, relay: Relay): void {
  const { phone } = turn;
  const earlier = phone.relays.find(({ id }) => id === relay.id);
  if (earlier !== undefined) phone.relays = phone.relays.map((one) => (one === earlier ? relay : one));
  else if (phone.relays.length >= bounds.relays) refuse(turn, 'tooManyRelays');
  else phone.relays = [...phone.relays, relay];
}

/** The TTL with which a packet goes on. A post that came by sync is new around here, and sets out again. */
export function onwardTtl({ phone }: Turn, { type, ttl, isResponse }: Packet): number {
  return type === packetTypes.post && isResponse ? phone.options.ttl : Math.min(ttl, phone.options.ttl) - 1;
}

/** Remembers a flooded packet, and passes it on if it may. */
export function takeFlood(turn: Turn, { id, packet, from }: Arrival, isRelayed: boolean): void {
  const { phone, now, commands } = turn;
  const ttl = onwardTtl(turn, packet);
  phone.seen = withSeen(phone.seen, { id, ttl, at: now });
  commands.push(
    observe('mesh-flood-taken', { packet: id.slice(0, 16), from: ttl === phone.options.ttl ? null : from }),
  );
  if (isRelayed && ttl > 0) queueRelay(turn, { id, packet: { ...packet, ttl, isResponse: false }, holders: [from] });
}

/** A neighbour has sent a packet whose relay may still wait. */
export function noteDuplicate({ phone }: Turn, id: string, from: NodeId): void {
  if (phone.relays.length === 0) return;
  phone.relays = phone.relays.map((one) =>
    one.id === id && !one.holders.includes(from) ? { ...one, holders: [...one.holders, from] } : one,
  );
}

/** Sync repairs what a post misses, so only posts are cancelled or sent to a subset. */
export function sendRelays(turn: Turn): void {
  const { phone } = turn;
  for (const { id, packet, holders } of phone.relays) {
    const others = phone.neighbours.map(({ node }) => node).filter((node) => !holders.includes(node));
    if (packet.type !== packetTypes.post) transmit(turn, others, packet);
    else if (holders.length <= duplicatesThatCancel) transmit(turn, fanOut(others, id), packet);
  }
  phone.relays = [];
}
