/** Decodes the frames of WebSocket (RFC 6455, section 5), and MQTT within them. */
import { counted } from '../../kernel/text/plain-words.ts';
import type { Masker } from './masker.ts';
import { decodeMqtt, isMqtt } from './mqtt.ts';
import { previewBytes } from './preview.ts';
import { Cursor, joinBytes, messagesMax, type WireMessage } from './reading.ts';

/** A frame, or the fragments of one message. */
interface Frame {
  readonly start: number;
  end: number;
  readonly opcode: number;
  readonly isCompressed: boolean;
  readonly pieces: Uint8Array[];
}

const opcodes = { continuation: 0, binary: 2, close: 8, ping: 9, pong: 10 };

function takeFrame(cursor: Cursor): Frame {
  const start = cursor.position;
  const [first = 0, second = 0] = cursor.take(2);
  const shortLength = second & 0x7f;
  const length = shortLength < 126 ? shortLength : cursor.takeNumber(shortLength === 126 ? 2 : 8);

  const key = cursor.take(second & 0x80 ? 4 : 0);
  const payload = cursor.take(length).map((byte, index) => byte ^ (key[index % 4] ?? 0));
  return { start, end: cursor.position, opcode: first & 0x0f, isCompressed: (first & 0x40) !== 0, pieces: [payload] };
}

function takeFrames(cursor: Cursor): Frame[] {
  const frames: Frame[] = [];
  let lastData = -1;
  for (let count = 0; count < messagesMax && !cursor.isAtEnd; count += 1) {
    const frame = takeFrame(cursor);
    const continued = frame.opcode === opcodes.continuation ? frames[lastData] : undefined;
    if (continued === undefined) {
      if (frame.opcode < opcodes.close) lastData = frames.length;
      frames.push(frame);
    } else {
      continued.pieces.push(...frame.pieces);
      continued.end = frame.end;
      // Pings between fragments are left out, so that messages do not overlap.
      frames.length = lastData + 1;
    }
  }
  return frames;
}

function describeFrame({ start, end, opcode, isCompressed, pieces }: Frame, masker: Masker): WireMessage {
  if (opcode === opcodes.ping || opcode === opcodes.pong) {
    return { start, end, summary: opcode === opcodes.ping ? 'ws ping' : 'ws pong', purpose: 'routine' };
  }

  const payload = new Cursor(joinBytes(pieces));
  if (isCompressed) return { start, end, summary: `ws (${counted(payload.bytes.length, 'compressed byte')})` };

  const name = opcode === opcodes.close ? `ws close ${payload.takeNumber(2) || ''}` : 'ws';
  return { start, end, summary: `${name} ${previewBytes(payload.take(), masker)}`.trimEnd() };
}

/** Moves messages from their places in the joined payloads to those of the frames that carry them. */
function placeInFrames(messages: readonly WireMessage[], frames: readonly Frame[]): WireMessage[] {
  let index = -1;
  let passedBytes = 0;
  const advanceTo = (offset: number): Frame => {
    while (passedBytes <= offset) {
      index += 1;
      for (const { length } of frames[index]!.pieces) passedBytes += length;
    }
    return frames[index]!;
  };
  return messages.map((one) => ({ ...one, start: advanceTo(one.start).start, end: advanceTo(one.end - 1).end }));
}

const isBinary = ({ opcode }: Frame): boolean => opcode === opcodes.binary;
const joinBinary = (frames: readonly Frame[]): Cursor =>
  new Cursor(joinBytes(frames.filter(isBinary).flatMap(({ pieces }) => pieces)));

/** The messages of the client and those of the server. */
export function decodeWebSocket(client: Cursor, server: Cursor, masker: Masker): [WireMessage[], WireMessage[]] {
  const sent = takeFrames(client);
  const answered = takeFrames(server);
  const inner = joinBinary(sent);
  if (!isMqtt(inner)) {
    return [sent.map((frame) => describeFrame(frame, masker)), answered.map((frame) => describeFrame(frame, masker))];
  }

  const [ofClient, ofServer] = decodeMqtt(inner, joinBinary(answered), masker);
  return [placeInFrames(ofClient, sent.filter(isBinary)), placeInFrames(ofServer, answered.filter(isBinary))];
}
