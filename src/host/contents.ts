/** Encodes and measures a message once, for all frames that carry it. */
import type { Message } from '../kernel/contract.ts';
import { CanonicalWriter } from '../kernel/encoding/canonical-writer.ts';
import { limits } from '../kernel/limits.ts';
import { blobBytesIn } from '../kernel/storage/blobs.ts';
import type { DeclaredKey, Frame, MessageType, Vocabulary } from './frames.ts';
import type { HostPorts } from './ports.ts';
import { surveyBlobs } from './reception.ts';

/** What all frames of one message have in common. */
export interface MessageContent {
  readonly message: Message;
  readonly messageType: MessageType;
  readonly key: DeclaredKey;
  readonly bytes: Uint8Array;
  readonly blobBytes: number;
  readonly urgent: boolean;
  /**
   * Whether the schema accepts the message and its blobs exist, so that a receiver need not check it again. It is always
   * false on a live node, whose receivers are in other processes.
   */
  readonly isValid: boolean;
  /** See `Frame.isData`. */
  readonly isData: boolean;
}

const noBlobs = { blobBytes: 0, areThere: true };
const messageWriter = new CanonicalWriter();

/**
 * Prepares a message for sending. With `isSchemaChecked`, the sender has checked it, as the handlers of `role()` do.
 */
export function prepareContent(
  vocabulary: Vocabulary,
  ports: HostPorts,
  message: Message,
  isSchemaChecked = false,
): MessageContent {
  const messageType = vocabulary.requireMessageType(message);
  const key = messageType.keyOf(message);
  const bytes = messageWriter.begin().value(message).take();
  const blobs = messageWriter.mayNameBlobs ? surveyBlobs(ports, message) : noBlobs;
  const isData = !blobs.areThere && vocabulary.mayBeData(message.kind);
  const blobBytes = isData ? 0 : blobs.blobBytes;
  // Only the receiver knows which size its blobs must have.
  const isValid =
    messageType.definition.blobBytes === undefined &&
    blobs.areThere &&
    ports.transport.peerOf !== undefined &&
    (isSchemaChecked || messageType.definition.accepts(message));
  const urgent = blobBytes === 0 && messageType.definition.isUrgent(message);
  return { message, messageType, key, bytes, blobBytes, urgent, isValid, isData };
}

/** Prepares the `Sealed` message that travels in place of some plain content. */
export function prepareSealedContent({ messageType, key }: MessageContent, message: Message): MessageContent {
  const bytes = messageWriter.begin().value(message).take();
  const blobBytes = blobBytesIn(message['blobs'] ?? null);
  return { message, messageType, key, bytes, blobBytes, urgent: false, isValid: false, isData: false };
}

/** Returns the frame with the fields that only some large messages need. All other frames keep one shape, for speed. */
export function withLargeMessageFields(frame: Frame, { messageType, bytes, isData }: MessageContent): Frame {
  const marked = isData ? { ...frame, isData } : frame;
  if (bytes.length <= limits.frameBytesMax || messageType.definition.large !== true) return marked;
  return { ...marked, bulkBytes: bytes.length, blobBytes: frame.blobBytes + bytes.length, urgent: false };
}
