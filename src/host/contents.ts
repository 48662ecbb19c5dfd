/** Works out what the frames of a message carry, in the clear or sealed. */
import type { Message } from '../kernel/contract.ts';
import { CanonicalWriter } from '../kernel/encoding/canonical-writer.ts';
import { limits } from '../kernel/limits.ts';
import { blobBytesIn } from '../kernel/storage/blobs.ts';
import type { Frame, Vocabulary } from './frames.ts';
import type { Content } from './node-types.ts';
import type { HostPorts } from './ports.ts';
import { blobsIn } from './reception.ts';

const noBlobs = { blobBytes: 0, areThere: true };
const messageWriter = new CanonicalWriter();

/** `isValid` says that the sender has checked the message against its schema, as the handlers of `role` do. */
export function contentOf(vocabulary: Vocabulary, ports: HostPorts, message: Message, isValid = false): Content {
  const word = vocabulary.requireMessageType(message);
  const key = word.keyOf(message);
  const bytes = messageWriter.begin().value(message).take();
  const blobs = messageWriter.mayNameBlobs ? blobsIn(ports, message) : noBlobs;
  const isData = !blobs.areThere && vocabulary.mayBeData(message.kind);
  const blobBytes = isData ? 0 : blobs.blobBytes;
  // Only the receiver knows which size its blobs must have.
  const isSound =
    word.definition.blobBytes === undefined &&
    blobs.areThere &&
    ports.transport.peerOf !== undefined &&
    (isValid || word.definition.accepts(message));
  const urgent = blobBytes === 0 && word.definition.isUrgent(message);
  return { message, word, key, bytes, blobBytes, urgent, isSound, isData };
}

/** `message` is the `Sealed` that travels in place of the plain content. */
export function sealedContentOf({ word, key }: Content, message: Message): Content {
  const bytes = messageWriter.begin().value(message).take();
  const blobBytes = blobBytesIn(message['blobs'] ?? null);
  return { message, word, key, bytes, blobBytes, urgent: false, isSound: false, isData: false };
}

/** A frame with the fields that only some messages of large kinds need. */
export function withRareFields(frame: Frame, { word, bytes, isData }: Content): Frame {
  const marked = isData ? { ...frame, isData } : frame;
  if (bytes.length <= limits.frameBytesMax || word.definition.large !== true) return marked;
  return { ...marked, bulkBytes: bytes.length, blobBytes: frame.blobBytes + bytes.length, urgent: false };
}
