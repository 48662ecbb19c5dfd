/** Store and forward: envelopes that a phone carries for others, their receipts, and its own outbox. */
import type { NodeId } from '../../kernel/ids.ts';
import { letterIn, lockOf, tagIn } from '../../protocols/mesh/acts.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import { packetId, packetOf, packetTypes, shortDigest, type Packet } from '../../protocols/mesh/packet.ts';
import { ageRefusal, copiesOf, spray, unlimitedCopies } from '../../protocols/mesh/rules.ts';
import { flood, queueRelay } from './flooding.ts';
import { ownId, transmit, type Carried, type Neighbour, type Outgoing, type PhoneStep } from './step.ts';

/** Puts an envelope into the pool, within the quotas. A full pool gives up one that is delivered. */
export function store(step: PhoneStep, id: string, packet: Packet): Carried | undefined {
  const { state } = step;
  const { carries, carriesPerSender } = state.options;
  const sendersEnvelopes = state.carried.filter((one) => one.receipt === null && one.packet.sender === packet.sender);
  if (packet.sender !== ownId(step) && sendersEnvelopes.length >= carriesPerSender) {
    return void step.reject('senderQuota');
  }
  const spare = state.carried.length < carries ? null : state.carried.find(({ receipt }) => receipt !== null);
  if (spare === undefined) return void step.reject('poolFull');
  const lock = lockOf(letterIn(packet));
  const entry = { id, key: filterKey(id), packet, tag: tagIn(packet), lock, lockKey: filterKey(lock), receipt: null };
  step.set({ carried: [...state.carried.filter((one) => one !== spare), entry] });
  return entry;
}

/** Becomes a courier. Limited copies wait for a neighbour's filter, so that none is spent on a phone that has one. */
export function carry(step: PhoneStep, id: string, envelope: Packet, holders: readonly NodeId[]): void {
  const most = copiesOf(step.state.options);
  // No signature covers the number of copies, so it is believed only where it has to be.
  const copies = most === unlimitedCopies ? most : Math.min(envelope.ttl, most);
  const entry = copies === 0 ? undefined : store(step, id, { ...envelope, ttl: copies, isResponse: false });
  if (entry === undefined) return;
  step.observe('mesh-envelope-taken', { packet: id.slice(0, 16), copies });
  if (copies === unlimitedCopies) return queueRelay(step, { id, packet: entry.packet, holders });
  transmit(
    step,
    step.state.neighbours.filter(({ tags }) => tags.includes(entry.tag)).map(({ node }) => node),
    { ...entry.packet, ttl: 1 },
  );
}

/**
 * Gives an envelope to a neighbour that lacks it, and returns the frames sent. The recipient costs no copy: an announce
 * can be replayed, so only a receipt ends the carrying.
 */
export function handOver(step: PhoneStep, entry: Carried, { node, tags }: Neighbour): number {
  const { packet } = entry;
  const isRecipient = packet.ttl !== unlimitedCopies && tags.includes(entry.tag);
  const { given, kept } = isRecipient ? { given: 1, kept: packet.ttl } : spray(packet.ttl);
  if (given === 0) return 0;
  if (kept < packet.ttl) {
    const rest = { ...entry, packet: { ...packet, ttl: kept } };
    step.set({ carried: step.state.carried.map((one) => (one === entry ? rest : one)) });
  }
  return transmit(step, [node], { ...packet, ttl: given });
}

export const receiptPacket = (step: PhoneStep, receipt: Uint8Array): Packet =>
  packetOf(packetTypes.receipt, ownId(step), step.wallMs, receipt);

/**
 * A receipt ends its message in the outbox and in the pool. Sync spreads it among the phones that carry the envelope.
 */
export function takeReceipt(step: PhoneStep, receipt: Uint8Array, by: 'flood' | 'courier'): void {
  const { state } = step;
  const lock = shortDigest(receipt);
  const own = state.outbox.find(({ envelope }) => lockOf(letterIn(envelope)) === lock);
  if (own !== undefined) {
    step.set({ outbox: state.outbox.filter((one) => one !== own) });
    step.observe('mesh-acknowledged', { message: own.message, by });
  }
  const lockKey = filterKey(lock);
  const entry = state.carried.find((one) => one.lockKey === lockKey && one.lock === lock && one.receipt === null);
  if (entry === undefined) return;
  step.set({
    carried: state.carried.map((one) => (one === entry ? { ...one, receipt } : one)),
    relays: state.relays.filter(({ id }) => id !== entry.id),
  });
}

/**
 * Floods a private message, as a new packet each time. Couriers get it when the first attempt has brought no receipt.
 */
export function attempt(step: PhoneStep, outgoing: Outgoing): Outgoing {
  const { options } = step.state;
  const { envelope, recipient, attempts } = outgoing;
  if (attempts === 1) carry(step, packetId(envelope), { ...envelope, ttl: unlimitedCopies }, []);
  if (attempts >= options.attempts || ageRefusal(envelope.timestampMs, step.wallMs, options) !== undefined) {
    return { ...outgoing, dueAt: null };
  }
  flood(step, packetOf(packetTypes.direct, ownId(step), step.wallMs, letterIn(envelope), { recipient }));
  let waitUs = options.retryAfter;
  for (let tripled = 0; tripled < attempts; tripled += 1) waitUs *= 3;
  return { ...outgoing, attempts: attempts + 1, dueAt: step.mono + waitUs };
}

export function retry(step: PhoneStep): void {
  step.set({
    outbox: step.state.outbox.map((one) => (one.dueAt !== null && one.dueAt <= step.mono ? attempt(step, one) : one)),
  });
}
