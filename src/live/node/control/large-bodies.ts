/**
 * Bounds the memory of the requests and replies of operations. Small ones never wait; large ones take turns.
 *
 * Changes and reads have half of the room each, so readers cannot keep writers out.
 */
import type { IncomingMessage } from 'node:http';
import type { InputRefusal } from '../../../host/operation-input.ts';
import { limits } from '../../../kernel/limits.ts';
import { BlobBudget } from '../host/blob-budget.ts';
import { BodyScan } from './body-scan.ts';

/** Hexadecimal digits and indentation make the JSON of a frame's content a few times as long. */
export const smallBodyBytesMax = 4 * limits.frameBytesMax;

/** Leaves a client's time limit of 12 s enough for the operation itself. */
const roomWaitMs = 5_000;

/** Ends a wait for room. */
export const roomDeadline = (gone: AbortSignal): AbortSignal =>
  AbortSignal.any([gone, AbortSignal.timeout(roomWaitMs)]);

export class BodyRoom {
  readonly #shareBytes = limits.operationBodyBytesMax;
  readonly #budget = new BlobBudget(2 * this.#shareBytes);

  /** Resolves to a function that frees the room, or to undefined if `signal` aborts first. */
  async enter(changes: boolean, wantedBytes: number, signal: AbortSignal): Promise<(() => void) | undefined> {
    if (wantedBytes <= smallBodyBytesMax) return () => {};
    const share = changes ? 'changes' : 'reads';
    const bytes = Math.min(wantedBytes, this.#shareBytes);
    return (await this.#budget.enter(share, bytes, signal)) ? () => this.#budget.leave(share, bytes) : undefined;
  }

  /** Reads a body, and holds its room until `use` has settled. The body is `busy` if no room became free in time. */
  async withBody<Used>(
    request: IncomingMessage,
    { changes, bytesMax, gone }: { readonly changes: boolean; readonly bytesMax: number; readonly gone: AbortSignal },
    use: (body: Buffer | InputRefusal | 'busy') => Promise<Used>,
  ): Promise<Used> {
    const declared = request.headers['content-length'];
    const bytes = Number(declared ?? bytesMax);
    const scan = new BodyScan(bytesMax);
    const chunks: Buffer[] = [];
    let isKept = bytes <= bytesMax;
    let leave: (() => void) | undefined;
    try {
      // A refused body of a declared length is read to its end, because most clients read no reply while they write.
      for await (const chunk of request.iterator({ destroyOnReturn: false })) {
        scan.take(chunk);
        if (declared === undefined && scan.bytes > bytesMax) break;
        isKept &&= scan.refusal === undefined;
        if (isKept && leave === undefined && scan.bytes > smallBodyBytesMax) {
          leave = await this.enter(changes, bytes, roomDeadline(gone));
          isKept = leave !== undefined;
        }
        if (isKept) chunks.push(chunk);
      }
      return await use(scan.refusal ?? (isKept ? Buffer.concat(chunks.splice(0)) : 'busy'));
    } finally {
      leave?.();
    }
  }
}
