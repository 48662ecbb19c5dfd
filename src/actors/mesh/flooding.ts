/** Flooding: a phone passes each new packet on once, after a jitter, to the neighbours that have not sent it. */
import type { NodeId } from '../../kernel/ids.ts';
import { bounds } from '../../protocols/mesh/bounds.ts';
import { packetId, packetTypes, type Packet } from '../../protocols/mesh/packet.ts';
import { duplicatesThatCancel, fanOut, withSeen } from '../../protocols/mesh/rules.ts';
import { transmit, type Arrival, type Relay, type PhoneStep } from './step.ts';

/** Sends a packet of its own to all neighbours. */
export function flood(step: PhoneStep, packet: Packet): void {
  const { state } = step;
  const { ttl } = state.options;
  step.set({ seen: withSeen(state.seen, { id: packetId(packet), ttl, at: step.mono }) });
  transmit(
    step,
    state.neighbours.map(({ node }) => node),
    { ...packet, ttl },
  );
}

/** Queues a relay. It replaces any relay of the same packet that is still waiting. */
export function queueRelay(step: PhoneStep, relay: Relay): void {
  const { state } = step;
  const earlier = state.relays.find(({ id }) => id === relay.id);
  if (earlier !== undefined) step.set({ relays: state.relays.map((one) => (one === earlier ? relay : one)) });
  else if (state.relays.length >= bounds.relays) step.reject('tooManyRelays');
  else step.set({ relays: [...state.relays, relay] });
}

/** The TTL with which a packet goes on. A post that came by sync is new around here, and sets out again. */
export function onwardTtl(step: PhoneStep, { type, ttl, isResponse }: Packet): number {
  return type === packetTypes.post && isResponse ? step.state.options.ttl : Math.min(ttl, step.state.options.ttl) - 1;
}

/** Remembers a flooded packet, and passes it on if it may. */
export function takeFlood(step: PhoneStep, { id, packet, from }: Arrival, isRelayed: boolean): void {
  const ttl = onwardTtl(step, packet);
  step.set({ seen: withSeen(step.state.seen, { id, ttl, at: step.mono }) });
  step.observe('mesh-flood-taken', { packet: id.slice(0, 16), from: ttl === step.state.options.ttl ? null : from });
  if (isRelayed && ttl > 0) queueRelay(step, { id, packet: { ...packet, ttl, isResponse: false }, holders: [from] });
}

/** A neighbour has sent a packet whose relay may still wait. */
export function noteDuplicate(step: PhoneStep, id: string, from: NodeId): void {
  if (step.state.relays.length === 0) return;
  step.set({
    relays: step.state.relays.map((one) =>
      one.id === id && !one.holders.includes(from) ? { ...one, holders: [...one.holders, from] } : one,
    ),
  });
}

/** Sync repairs what a post misses, so only posts are cancelled or sent to a subset. */
export function sendRelays(step: PhoneStep): void {
  for (const { id, packet, holders } of step.state.relays) {
    const others = step.state.neighbours.map(({ node }) => node).filter((node) => !holders.includes(node));
    if (packet.type !== packetTypes.post) transmit(step, others, packet);
    else if (holders.length <= duplicatesThatCancel) transmit(step, fanOut(others, id), packet);
  }
  step.set({ relays: [] });
}
