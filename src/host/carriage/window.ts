/**
 * Brings the pieces of one link across a carrier that loses, repeats and reorders: selective repeat, with the time-out
 * of RFC 6298 and the loss detection of RFC 8985 (RACK). All state is plain data, changed in place.
 */
import type { CarrierFigures } from '../../authoring/actors/carrier.ts';
import type { Micros } from '../../kernel/time.ts';
import { adjustWindow, hasPacedRoom, type Pacing } from './pacing.ts';
import { windowPiecesMax, type CarriedPiece, type LaneSegment } from './pieces.ts';

type Flight = {
  readonly number: number;
  readonly segments: readonly LaneSegment[];
  sentAt: Micros;
  isRepeated: boolean;
  /** Whether it is taken for lost, and waits to be sent again. */
  isDue: boolean;
  /** With pacing: the bytes that were under way once it had left. */
  loadBytes?: number;
};

export type Sending = {
  next: number;
  /** The unacknowledged pieces, by number. */
  flights: Flight[];
  /** How many of them may be under way. It grows with each acknowledged piece, and halves at a time-out. */
  allowed: number;
  smoothedUs: Micros | null;
  variationUs: Micros;
  /** Time-outs since the latest acknowledgement. */
  timeOuts: number;
  /** The latest acknowledgement or time-out. */
  movedAt: Micros;
  /** When the latest of the acknowledged pieces was sent. */
  provenAt: Micros;
  /** Set on an open link whose carrier has `queueUsMax`. */
  pacing?: Pacing;
};

const allowedAtFirst = 16;
const allowedMin = 2;

export const newSending = (): Sending => ({
  next: 0,
  flights: [],
  allowed: allowedAtFirst,
  smoothedUs: null,
  variationUs: 0,
  timeOuts: 0,
  movedAt: 0,
  provenAt: -1,
});

export function timeOutUs({ smoothedUs, variationUs, timeOuts, pacing }: Sending, figures: CarrierFigures): Micros {
  // A carrier with queues delays a piece far more often than it loses one.
  const leastUs = pacing === undefined ? 2 * figures.roundTripUs : figures.patienceUs / 4;
  const measuredUs = Math.max(leastUs, (smoothedUs ?? 0) + 4 * variationUs);
  const longestUs = Math.max(measuredUs, figures.patienceUs / 8);
  return Math.ceil(Math.min(measuredUs * (1 << Math.min(timeOuts, 10)), longestUs));
}

/** A piece may merely wait behind others, so its time begins again at each acknowledgement, until it is overtaken. */
const waitsSince = ({ movedAt, provenAt }: Sending, { sentAt }: Flight): Micros =>
  sentAt < provenAt ? sentAt : Math.max(sentAt, movedAt);

/** Returns when the next piece in flight times out, or null if no piece is in flight. */
export function nextTimeOut(sending: Sending, figures: CarrierFigures): Micros | null {
  const since = sending.flights.filter(({ isDue }) => !isDue).map((flight) => waitsSince(sending, flight));
  return since.length === 0 ? null : Math.min(...since) + timeOutUs(sending, figures);
}

/** Takes overdue pieces for lost, and returns their number. If nothing is heard at all, that is only the oldest. */
export function expirePieces(sending: Sending, figures: CarrierFigures, now: Micros): number {
  const before = now - timeOutUs(sending, figures);
  const overdue = sending.flights.filter((flight) => !flight.isDue && waitsSince(sending, flight) <= before);
  if (overdue.length === 0) return 0;
  const overtaken = overdue.filter(({ sentAt }) => sentAt < sending.provenAt);
  const lost = overtaken.length > 0 ? overtaken : overdue.slice(0, 1);
  for (const flight of lost) flight.isDue = true;
  if (overtaken.length === 0) {
    sending.timeOuts += 1;
    sending.movedAt = now;
    sending.allowed = Math.max(allowedMin, Math.floor(sending.allowed / 2));
  }
  return lost.length;
}

function bytesIn(flights: readonly Flight[]): number {
  let total = 0;
  for (const { segments } of flights) for (const [, bytes] of segments) total += bytes.length;
  return total;
}

export const hasWindowRoom = ({ next, flights, allowed, pacing }: Sending): boolean =>
  flights.length < allowed &&
  next - (flights[0]?.number ?? next) < windowPiecesMax &&
  (pacing === undefined || hasPacedRoom(pacing, bytesIn(flights)));

export const hasRepeats = ({ flights }: Sending): boolean => flights.some(({ isDue }) => isDue);

/** Takes the first piece that is due for retransmission, and marks it as sent now. */
export function takeRepeat({ flights }: Sending, now: Micros): Flight | undefined {
  const flight = flights.find(({ isDue }) => isDue);
  return flight && Object.assign(flight, { sentAt: now, isRepeated: true, isDue: false });
}

/** Gives a new piece the next number, and records it as in flight. */
export function launchPiece(sending: Sending, segments: readonly LaneSegment[], now: Micros): Flight {
  const flight: Flight = { number: sending.next, segments, sentAt: now, isRepeated: false, isDue: false };
  sending.next += 1;
  sending.flights.push(flight);
  if (sending.pacing !== undefined) flight.loadBytes = bytesIn(sending.flights);
  return flight;
}

type Receipt = Pick<CarriedPiece, 'expected' | 'early'>;

function covers({ expected, early }: Receipt, number: number): boolean {
  const bit = number - expected - 1;
  return number < expected || (bit >= 0 && ((early[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0);
}

/** Returns whether the receipt covers a piece for the first time. */
export function acknowledgePieces(sending: Sending, receipt: Receipt, now: Micros): boolean {
  const done = sending.flights.filter(({ number }) => covers(receipt, number));
  if (done.length === 0) return false;
  sending.flights = sending.flights.filter(({ number }) => !covers(receipt, number));
  sending.allowed = Math.min(windowPiecesMax, sending.allowed + done.length);
  sending.timeOuts = 0;
  sending.movedAt = now;
  sending.provenAt = Math.max(sending.provenAt, ...done.map(({ sentAt }) => sentAt));
  // Karn's rule: the receipt of a repeated piece may be that of any copy.
  const sample = done.find(({ isRepeated }) => !isRepeated);
  if (sample !== undefined) measure(sending, now - sample.sentAt);
  const latest = sending.pacing && done.findLast(({ isRepeated }) => !isRepeated);
  if (latest !== undefined) adjustWindow(sending.pacing!, now - latest.sentAt, latest.loadBytes!);
  return true;
}

function measure(sending: Sending, roundTripUs: Micros): void {
  const { smoothedUs, variationUs } = sending;
  const deviationUs = smoothedUs === null ? null : Math.abs(smoothedUs - roundTripUs);
  sending.variationUs = Math.round(deviationUs === null ? roundTripUs / 2 : (3 * variationUs + deviationUs) / 4);
  sending.smoothedUs = Math.round((7 * (smoothedUs ?? roundTripUs) + roundTripUs) / 8);
}

type Numbered = Pick<CarriedPiece, 'number' | 'segments'>;

export type Receiving = { expected: number; early: Numbered[] };

export const newReceiving = (): Receiving => ({ expected: 0, early: [] });

/** The segments that are in order now, or why the piece is dropped. */
export function acceptPiece(
  receiving: Receiving,
  { number, segments }: Numbered,
): LaneSegment[] | 'repeated' | 'beyondWindow' {
  if (number < receiving.expected || receiving.early.some((one) => one.number === number)) return 'repeated';
  if (number - receiving.expected >= windowPiecesMax) return 'beyondWindow';
  receiving.early.push({ number, segments });
  receiving.early.sort((a, b) => a.number - b.number);
  const inOrder: LaneSegment[] = [];
  while (receiving.early[0]?.number === receiving.expected) {
    inOrder.push(...receiving.early.shift()!.segments);
    receiving.expected += 1;
  }
  return inOrder;
}

/** A selective acknowledgement: the next expected number, and a bit set of the later pieces that have arrived. */
export function receiptForPieces({ expected, early }: Receiving): Receipt {
  const bits = early.map(({ number }) => number - expected - 1);
  const bytes = new Uint8Array(bits.length === 0 ? 0 : (bits.at(-1)! >> 3) + 1);
  for (const bit of bits) bytes[bit >> 3]! |= 1 << (bit & 7);
  return { expected, early: bytes };
}
