/** Store and forward: envelopes that a phone carries for others, their receipts, and its own outbox. */
import type { NodeId } from '../../kernel/ids.ts';
import { letterIn, lockOf, tagIn } from '../../protocols/mesh/acts.ts';
import { filterKey } from '../../protocols/mesh/filter.ts';
import { packetId, packetOf, packetTypes, shortDigest, type Packet } from '../../protocols/mesh/packet.ts';
import { ageRefusal, copiesOf, spray, unlimitedCopies } from '../../protocols/mesh/rules.ts';
import { observe } from '../define.ts';
import { flood, queueRelay } from './flooding.ts';
import { ownId, refuse, transmit, type Carried, type Neighbour, type Outgoing, type Turn } from './turn.ts';

/** Puts an envelope into the pool, within the quotas. A full pool gives up one that is delivered. */
export function store(turn: Turn, id: string, packet: Packet): Carried | undefined {
  const { phone } = turn;
  const { carries, carriesPerSender } = phone.options;
  const ofSender = phone.carried.filter((one) => one.receipt === null && one.packet.sender === packet.sender);
  if (packet.sender !== ownId(turn) && ofSender.length >= carriesPerSender) return void refuse(turn, 'senderQuota');
  const spare = phone.carried.length < carries ? null : phone.carried.find(({ receipt }) => receipt !== null);
  if (spare === undefined) return void refuse(turn, 'poolFull');
  const lock = lockOf(letterIn(packet));
  const entry = { id, key: filterKey(id), packet, tag: tagIn(packet), lock, lockKey: filterKey(lock), receipt: null };
  phone.carried = [...phone.carried.filter((one) => one !== spare), entry];
  return entry;
}

/** Becomes a courier. Limited copies wait for a neighbour's filter, so that none is spent on a phone that has one. */
export function carry(turn: Turn, id: string, envelope: Packet, holders: readonly NodeId[]): void {
  const { phone, commands } = turn;
  const most = copiesOf(phone.options);
  // No signature covers the number of copies, so it is believed only where it has to be.
  const copies = most === unlimitedCopies ? most : Math.min(envelope.ttl, most);
  const entry = copies === 0 ? undefined : store(turn, id, { ...envelope, ttl: copies, isResponse: false });
  if (entry === undefined) return;
  commands.push(observe('mesh-envelope-taken', { packet: id.slice(0, 16), copies }));
  if (copies === unlimitedCopies) return queueRelay(turn, { id, packet: entry.packet, holders });
  transmit(
    turn,
    phone.neighbours.filter(({ tags }) => tags.includes(entry.tag)).map(({ node }) => node),
    { ...entry.packet, ttl: 1 },
  );
}

/**
 * Gives an envelope to a neighbour that lacks it, and returns the frames sent. The recipient costs no copy: an announce
 * can be replayed, so only a receipt ends the carrying.
 */
export function handOver(turn: Turn, entry: Carried, { node, tags }: Neighbour): number {
  const { phone } = turn;
  const { packet } = entry;
  const isRecipient = packet.ttl !== unlimitedCopies && tags.includes(entry.tag);
  const { given, kept } = isRecipient ? { given: 1, kept: packet.ttl } : spray(packet.ttl);
  if (given === 0) return 0;
  if (kept < packet.ttl)
    phone.carried = phone.carried.map((one) => (one === entry ? { ...one, packet: { ...packet, ttl: kept } } : one));
  return transmit(turn, [node], { ...packet, ttl: given });
}

export const receiptPacket = (turn: Turn, receipt: Uint8Array): Packet =>
  packetOf(packetTypes.receipt, ownId(turn), turn.nowMs, receipt);

/**
 * A receipt ends its message in the outbox and in the pool. Sync spreads it among the phones that carry the envelope.
 */
export function takeReceipt(turn: Turn, receipt: Uint8Array, by: 'flood' | 'courier'): void {
  const { phone, commands } = turn;
  const lock = shortDigest(receipt);
  const own = phone.outbox.find(({ envelope }) => lockOf(letterIn(envelope)) === lock);
  if (own !== undefined) {
    phone.outbox = phone.outbox.filter((one) => one !== own);
    commands.push(observe('mesh-acknowledged', { message: own.message, by }));
  }
  const lockKey = filterKey(lock);
  const entry = phone.carried.find((one) => one.lockKey === lockKey && one.lock === lock && one.receipt === null);
  if (entry === undefined) return;
  phone.carried = phone.carried.map((one) => (one === entry ? { ...one, receipt } : one));
  phone.relays = phone.relays.filter(({ id }) => id !== entry.id);
}

/**
 * Floods a private message, as a new packet each time. Couriers get it when the first attempt has brought no receipt.
 */
export function attempt(turn: Turn, outgoing: Outgoing): Outgoing {
  const {
    phone: { options },
    now,
    nowMs,
  } = turn;
  const { envelope, recipient, attempts } = outgoing;
  if (attempts === 1) carry(turn, packetId(envelope), { ...envelope, ttl: unlimitedCopies }, []);
  if (attempts >= options.attempts || ageRefusal(envelope.timestampMs, nowMs, options) !== undefined)
    return { ...outgoing, dueAt: null };
  flood(turn, packetOf(packetTypes.direct, ownId(turn), nowMs, letterIn(envelope), { recipient }));
  let waitUs = options.retryAfter;
  for (let tripled = 0; tripled < attempts; tripled += 1) waitUs *= 3;
  return { ...outgoing, attempts: attempts + 1, dueAt: now + waitUs };
}

export function retry(turn: Turn): void {
  turn.phone.outbox = turn.phone.outbox.map((one) =>
    one.dueAt !== null && one.dueAt <= turn.now ? attempt(turn, one) : one,
  );
}
