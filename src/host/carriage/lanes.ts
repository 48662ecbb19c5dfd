/**
 * The lanes of a link: byte streams that share its pieces, so that a large parcel holds up only its own protocol.
 *
 * Each protocol has two lanes. The odd one takes urgent frames past the blobs on the even one. On a lane, a parcel is
 * the length of its head in four bytes, the head, and the blobs that the lane has not carried lately. Both ends remember
 * those alike. All state is plain data, changed in place.
 */
import { limits } from '../../kernel/limits.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import {
  namedBy,
  readParcelHead,
  sizeOfParcel,
  writeParcelHead,
  type ParcelBlob,
  type ParcelHead,
  type FrameParcel,
} from './parcels.ts';
import { segmentOverheadBytes, type LaneSegment } from './pieces.ts';

const protocolsOfLinkMax = 16;
const recentBlobsMax = 8;
const recentBytesMax = 16 * 1024 * 1024;
const lengthBytes = 4;

/** The latest blobs after a parcel with these, newest last. */
function updateRecentBlobs<Entry extends { readonly ref: BlobRef }>(
  recent: readonly Entry[],
  used: readonly Entry[],
): Entry[] {
  const names = new Set(used.map(({ ref }) => ref.blob));
  const all = [...recent.filter(({ ref }) => !names.has(ref.blob)), ...used].slice(-recentBlobsMax);
  while (all.reduce((sum, { ref }) => sum + ref.bytes, 0) > recentBytesMax) all.shift();
  return all;
}

const isSame = (a: BlobRef, b: BlobRef): boolean => a.blob === b.blob && a.bytes === b.bytes;

/** What is left of the parcel that a lane has begun, and that parcel's size. */
type Writing = { parts: Uint8Array[]; sizeBytes: number; hasBlobs: boolean; recent: { readonly ref: BlobRef }[] };

type Channel = {
  readonly protocol: string;
  readonly waiting: FrameParcel[];
  readonly usual: Writing;
  readonly fast: Writing;
};

export type OutgoingLanes = { readonly channels: Channel[]; parcels: number; sizeBytes: number; turn: number };

export const newOutgoing = (): OutgoingLanes => ({ channels: [], parcels: 0, sizeBytes: 0, turn: 0 });

const newWriting = (): Writing => ({ parts: [], sizeBytes: 0, hasBlobs: false, recent: [] });

/** Queues a parcel, or says why it is refused. */
export function enqueueParcel(outgoing: OutgoingLanes, parcel: FrameParcel): 'tooLarge' | 'queueFull' | undefined {
  const { channels } = outgoing;
  const { protocol } = parcel.label;
  const sizeBytes = sizeOfParcel(parcel);
  if (sizeBytes > limits.carriedBytesMax) return 'tooLarge';
  if (outgoing.parcels >= limits.sendQueueFramesMax) return 'queueFull';
  if (outgoing.sizeBytes + sizeBytes > limits.carriedBytesMax) return 'queueFull';
  let channel = channels.find((one) => one.protocol === protocol);
  if (channel === undefined && channels.length >= protocolsOfLinkMax) return 'queueFull';
  if (channel === undefined) {
    channels.push((channel = { protocol, waiting: [], usual: newWriting(), fast: newWriting() }));
  }
  channel.waiting.push(parcel);
  outgoing.parcels += 1;
  outgoing.sizeBytes += sizeBytes;
  return undefined;
}

function beginParcel(writing: Writing, parcel: FrameParcel): void {
  const { recent } = writing;
  const named = parcel.blobs.length + recent.length === 0 ? [] : namedBy(parcel.label);
  const isRecent = (ref: BlobRef): boolean => recent.some((one) => isSame(one.ref, ref));
  const held = new Map(parcel.blobs.map((cargo) => [cargo.ref.blob, cargo]));
  // The receiver also uses a recent blob that the sender no longer holds.
  const used = named.filter((ref) => isRecent(ref) || held.has(ref.blob));
  const pushed = used.flatMap((ref) => (isRecent(ref) ? [] : held.get(ref.blob)!));
  const head = writeParcelHead(parcel.label, pushed);
  const length = new Uint8Array(lengthBytes);
  new DataView(length.buffer).setUint32(0, head.length);
  writing.parts = [length, head, ...pushed.map(({ content }) => content)];
  writing.sizeBytes = sizeOfParcel(parcel);
  writing.hasBlobs = pushed.length > 0;
  writing.recent = updateRecentBlobs(
    recent,
    used.map((ref) => ({ ref })),
  );
}

/** The lane of a channel whose turn it is; undefined if it has nothing to send. */
function nextWriting({ waiting, usual, fast }: Channel): Writing | undefined {
  if (fast.parts.length > 0) return fast;
  if (usual.parts.length === 0) {
    if (waiting.length === 0) return undefined;
    beginParcel(usual, waiting.shift()!);
    return usual;
  }
  const urgent = usual.hasBlobs ? waiting.findIndex(({ isUrgent }) => isUrgent) : -1;
  if (urgent < 0) return usual;
  beginParcel(fast, waiting.splice(urgent, 1)[0]!);
  return fast;
}

/** Takes up to `bytesMax` bytes from the front of `parts`. */
function takeBytes(parts: Uint8Array[], bytesMax: number): Uint8Array {
  let length = 0;
  for (let index = 0; index < parts.length && length < bytesMax; index += 1) length += parts[index]!.length;
  const taken = new Uint8Array(Math.min(length, bytesMax));
  let at = 0;
  let whole = 0;
  while (whole < parts.length && parts[whole]!.length <= taken.length - at) {
    taken.set(parts[whole]!, at);
    at += parts[whole++]!.length;
  }
  parts.splice(0, whole);
  if (at < taken.length) {
    taken.set(parts[0]!.subarray(0, taken.length - at), at);
    parts[0] = parts[0]!.subarray(taken.length - at);
  }
  return taken;
}

/** Like `takeBytes`, but makes no copy if the first part has more than enough bytes. */
function takeView(parts: Uint8Array[], bytesMax: number): Uint8Array {
  const first = parts[0]!;
  if (first.length <= bytesMax) return takeBytes(parts, bytesMax);
  parts[0] = first.subarray(bytesMax);
  return first.subarray(0, bytesMax);
}

/** Takes the segments of one piece, which has at most `bytesMax` bytes. Channels take turns. */
export function takeSegments(outgoing: OutgoingLanes, bytesMax: number): LaneSegment[] {
  const segments: LaneSegment[] = [];
  let room = bytesMax;
  while (outgoing.parcels > 0 && room > segmentOverheadBytes) {
    const index = (outgoing.turn = (outgoing.turn + 1) % outgoing.channels.length);
    const channel = outgoing.channels[index]!;
    const writing = nextWriting(channel);
    if (writing === undefined) continue;
    const bytes = takeView(writing.parts, room - segmentOverheadBytes);
    segments.push([2 * index + (writing === channel.fast ? 1 : 0), bytes]);
    room -= bytes.length + segmentOverheadBytes;
    if (writing.parts.length > 0) continue;
    outgoing.parcels -= 1;
    outgoing.sizeBytes -= writing.sizeBytes;
  }
  return segments;
}

type Reading = {
  readonly lane: number;
  parts: Uint8Array[];
  heldBytes: number;
  /** Null until its four bytes have come. */
  headBytes: number | null;
  head: ParcelHead | null;
  recent: ParcelBlob[];
};

export type IncomingLanes = { readonly lanes: Reading[] };

export const newIncoming = (): IncomingLanes => ({ lanes: [] });

/** What a head adds to its message at most. */
const headSlackBytes = limits.frameBytesMax;

/** Small segments are joined, so that memory follows the bytes and not their number. */
const joinedBytesMax = 1_024;

export type Unpacked = { readonly parcels: FrameParcel[]; readonly refusal?: 'malformed' | 'tooLarge' };

/** Adds a segment. `admits` is asked before any blob of a parcel is kept. After a refusal, the link must end. */
export function unpack(
  { lanes }: IncomingLanes,
  [lane, bytes]: LaneSegment,
  admits: (head: ParcelHead) => boolean,
): Unpacked {
  if (lane >= 2 * protocolsOfLinkMax) return { parcels: [], refusal: 'malformed' };
  const heldBytes = lanes.reduce((sum, one) => sum + one.heldBytes + (one.head?.label.bytes.length ?? 0), 0);
  if (heldBytes > limits.carriedBytesMax + lanes.length * headSlackBytes) return { parcels: [], refusal: 'tooLarge' };
  let reading = lanes.find((one) => one.lane === lane);
  if (reading === undefined) {
    lanes.push((reading = { lane, parts: [], heldBytes: 0, headBytes: null, head: null, recent: [] }));
  }
  const last = reading.parts.at(-1);
  if (last === undefined || last.length + bytes.length > joinedBytesMax) reading.parts.push(bytes);
  else reading.parts.push(takeBytes([reading.parts.pop()!, bytes], joinedBytesMax));
  reading.heldBytes += bytes.length;
  const parcels: FrameParcel[] = [];
  for (;;) {
    const read = readParcel(reading, admits);
    if (typeof read !== 'object') return read === undefined ? { parcels } : { parcels, refusal: read };
    parcels.push(read);
  }
}

/**
 * Takes the next parcel from the bytes that a lane has received, or refuses it. Returns undefined while bytes are
 * missing.
 */
function readParcel(reading: Reading, admits: (head: ParcelHead) => boolean): FrameParcel | Unpacked['refusal'] {
  const take = (bytes: number): Uint8Array => {
    reading.heldBytes -= bytes;
    return takeBytes(reading.parts, bytes);
  };
  if (reading.headBytes === null) {
    if (reading.heldBytes < lengthBytes) return undefined;
    reading.headBytes = new DataView(take(lengthBytes).buffer).getUint32(0);
    if (reading.headBytes > limits.carriedBytesMax + headSlackBytes) return 'tooLarge';
  }
  if (reading.head === null) {
    if (reading.heldBytes < reading.headBytes) return undefined;
    reading.head = readParcelHead(take(reading.headBytes)) ?? null;
    if (reading.head === null) return 'malformed';
    if (reading.lane % 2 === 1 && reading.head.pushed.length > 0) return 'malformed';
    if (!admits(reading.head)) return 'tooLarge';
  }
  const { label, named, pushed } = reading.head;
  if (reading.heldBytes < pushed.reduce((sum, { bytes }) => sum + bytes, 0)) return undefined;
  const fresh = new Map(pushed.map((ref) => [ref.blob, { ref, content: take(ref.bytes) }]));
  const { recent } = reading;
  const blobs = named.flatMap((ref) => fresh.get(ref.blob) ?? recent.find((one) => isSame(one.ref, ref)) ?? []);
  reading.recent = updateRecentBlobs(recent, blobs);
  reading.headBytes = null;
  reading.head = null;
  return { label, isUrgent: reading.lane % 2 === 1, blobs };
}
