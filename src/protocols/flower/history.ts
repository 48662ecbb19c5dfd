/**
 * All that a ServerApp has learned, from which Python can rebuild it.
 *
 * Each call's input has the whole history, and enters the trace. To keep inputs short, older resumptions are packed
 * into blobs, which have the form of a request.
 */
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import { headLine, parseReply, type ProgramRequest } from '../../kernel/user-code/programs.ts';

/** What Python is told of the message `to`. Its other fields go on the wire as they are. */
export type ToldReply = { readonly to: string; readonly content: BlobRef | null } & ValueMap;

/** What the ServerApp learns when it is resumed. */
export type Resumption = {
  readonly nowUs: Micros;
  readonly nodes: readonly number[];
  /** The nodes that the app sees once it has asked for them so often. */
  readonly later?: { readonly afterCalls: number; readonly nodes: readonly number[] };
  /** The nodes that have left for good, to which a push is refused. */
  readonly unregistered: readonly number[];
  readonly replies: readonly ToldReply[];
};

/** How many resumptions one blob has. */
export const resumptionsPerPack = 16;
/** Larger contents are not worth a copy. */
const packBytesMax = 64 * 1024 * 1024;

function listContents(resumptions: readonly Resumption[]): BlobRef[] {
  return resumptions.flatMap(({ replies }) => replies.flatMap(({ content }) => content ?? []));
}

/** The `steps` of a request with their contents: those in `packs`, and then `resumptions`. */
export function encodeHistory(
  packs: readonly BlobRef[],
  resumptions: readonly Resumption[],
  context: TaskContext,
): ProgramRequest {
  const older = packs.map((pack) => present(parseReply(context.read(pack)), 'a packed part of the history'));
  const steps = resumptions.map((resumption) => ({
    ...resumption,
    replies: resumption.replies.map(({ content, ...reply }) => ({ ...reply, size: content?.bytes ?? 0 })),
  }));
  return {
    head: { steps: [...older.flatMap(({ head }) => head['steps'] as ValueMap[]), ...steps] },
    body: [...older.map(({ body }) => body), ...listContents(resumptions).map((content) => context.read(content))],
  };
}

/** Packs the oldest resumptions, if others follow them and they are small. */
export function packOldest(resumptions: readonly Resumption[], context: TaskContext): BlobRef | undefined {
  if (resumptions.length <= resumptionsPerPack) return undefined;

  const oldest = resumptions.slice(0, resumptionsPerPack);
  if (listContents(oldest).reduce((sum, { bytes }) => sum + bytes, 0) > packBytesMax) return undefined;

  const { head, body } = encodeHistory([], oldest, context);
  return context.write(concatBytes(headLine(head), ...body));
}
