/** A parcel: a frame with the bytes of its blobs, as it travels over a carrier. Its head is a canonical list. */
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { fromHex, toHex } from '../../kernel/encoding/bytes.ts';
import { forEachBlobRef, type BlobRef, type BlobStore } from '../../kernel/storage/blobs.ts';
import { decodeMessage, type Frame } from '../frames.ts';

export type ParcelBlob = { readonly ref: BlobRef; readonly content: Uint8Array };

/** What a receiver learns about a frame. `serial` is the sender's own number for it. */
export type ParcelLabel = Pick<Frame, 'incarnation' | 'protocol' | 'key' | 'occurrence' | 'cause' | 'bytes'> & {
  readonly serial: number;
  readonly signature: string | null;
  readonly isData: boolean;
};

export type FrameParcel = {
  readonly label: ParcelLabel;
  readonly isUrgent: boolean;
  /** Received ones are not yet checked against their names. */
  readonly blobs: readonly ParcelBlob[];
};

/** The blobs that a message names, each once. */
function refsIn(message: Value): BlobRef[] {
  const refs = new Map<string, BlobRef>();
  forEachBlobRef(message, (ref) => {
    if (!refs.has(ref.blob)) refs.set(ref.blob, ref);
  });
  return [...refs.values()];
}

/**
 * The blobs that a parcel names, in the order in which a receiver finds them. That order may differ from the sender's,
 * because encoding sorts the fields of a message.
 */
export const namedBy = ({ bytes, isData }: ParcelLabel): BlobRef[] =>
  isData ? [] : refsIn(decodeMessage(bytes) ?? null);

/** A blob that the sender lacks is left out, so that the receiver refuses the frame. */
export function parcelOf(frame: Frame, store: Pick<BlobStore, 'find'>, serial: number): FrameParcel {
  const { incarnation, protocol, occurrence, cause, bytes, signature = null, isData = false, urgent } = frame;
  // A declared key consists of fields of the message, which a sealed frame hides.
  const key = frame.plain === undefined ? frame.key : '';
  const blobs = (isData ? [] : refsIn(frame.message)).flatMap((ref) => {
    const content = store.find(ref);
    return content === undefined ? [] : [{ ref, content }];
  });
  const label = { incarnation, protocol, key, occurrence, cause, bytes, serial, signature, isData };
  return { label, isUrgent: urgent, blobs };
}

export const sizeOfParcel = ({ label, blobs }: FrameParcel): number =>
  blobs.reduce((sum, { content }) => sum + content.length, label.bytes.length);

/** `pushed` are the blobs that follow the head. The message names them already, so the head has their places in it. */
export function writeParcelHead(label: ParcelLabel, pushed: readonly ParcelBlob[]): Uint8Array {
  const { incarnation, protocol, key, occurrence, cause, serial, signature, isData, bytes } = label;
  const names = new Set(pushed.map(({ ref }) => ref.blob));
  const named = names.size === 0 ? [] : namedBy(label);
  const places = named.flatMap(({ blob }, place) => (names.has(blob) ? [place] : []));
  const signed = signature === null ? null : fromHex(signature);
  return encode([incarnation, protocol, key, occurrence, cause, serial, signed, isData, bytes, places]);
}

export type ParcelHead = {
  readonly label: ParcelLabel;
  /** Empty if the bytes hold no message. */
  readonly kind: string;
  readonly named: readonly BlobRef[];
  readonly pushed: readonly BlobRef[];
};

const isCount = (value: Value | undefined): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

/** Decodes and validates the head of a parcel. Returns undefined if the bytes have another form. */
export function readParcelHead(head: Uint8Array): ParcelHead | undefined {
  const list = decode(head);
  if (!Array.isArray(list) || list.length !== 10) return undefined;
  const [incarnation, protocol, key, occurrence, cause, serial, signed, isData, bytes, places] = list as Value[];
  if (!isCount(incarnation) || !isCount(occurrence) || !isCount(cause) || !isCount(serial)) return undefined;
  if (typeof protocol !== 'string' || typeof key !== 'string' || typeof isData !== 'boolean') return undefined;
  if (!(bytes instanceof Uint8Array) || !(signed === null || signed instanceof Uint8Array)) return undefined;
  const message = decodeMessage(bytes);
  const named = isData ? [] : refsIn(message ?? null);
  if (!Array.isArray(places) || !places.every((place) => isCount(place) && place < named.length)) return undefined;
  if (!named.every((ref) => isCount(ref.bytes))) return undefined;
  const signature = signed === null ? null : toHex(signed);
  const label = { incarnation, protocol, key, occurrence, cause, serial, signature, isData, bytes };
  return {
    label,
    kind: message?.kind ?? '',
    named,
    pushed: [...new Set<number>(places)].map((place) => named[place]!),
  };
}
