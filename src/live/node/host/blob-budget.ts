/**
 * Allots memory for blobs that messages have named and that this node has yet to fetch or to handle.
 *
 * Memory is reserved by the announced size, because a peer may send all of it, or send nothing and make others wait.
 * One peer gets at most half, so that the other half stays available for all others. If the budget is exhausted, a
 * peer's messages wait; the least recently served peer is served first.
 */
import type { NodeId } from '../../../kernel/ids.ts';

interface Claim {
  readonly peer: NodeId;
  readonly bytes: number;
  readonly begin: () => void;
}

interface Share {
  bytes: number;
  /** The sequence number of this peer's last grant, counted over all peers. */
  turn: number;
}

/** Strangers come and go, so beyond this number the turns of idle peers are forgotten. */
const sharesMax = 16_384;

export class BlobBudget {
  readonly #bytesMax: number;
  readonly #shares = new Map<NodeId, Share>();
  #waiting: Claim[] = [];
  #bytes = 0;
  #turns = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The most that one peer gets. */
  get shareBytesMax(): number {
    return this.#bytesMax / 2;
  }

  /**
   * Resolves to true when the bytes (at most half of the budget) are reserved; the caller must then call `leave`.
   * Resolves to false when the peer is `gone` before that.
   */
  enter(peer: NodeId, bytes: number, gone: AbortSignal): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const claim: Claim = {
      peer,
      bytes,
      begin: () => {
        gone.removeEventListener('abort', giveUp);
        resolve(true);
      },
    };
    const giveUp = (): void => {
      this.#waiting.splice(this.#waiting.indexOf(claim), 1);
      resolve(false);
      this.#deal();
    };
    if (gone.aborted) return Promise.resolve(false);
    gone.addEventListener('abort', giveUp, { once: true });
    this.#waiting.push(claim);
    this.#deal();
    return promise;
  }

  leave(peer: NodeId, bytes: number): void {
    this.#shareOf(peer).bytes -= bytes;
    this.#bytes -= bytes;
    this.#deal();
  }

  #shareOf(peer: NodeId): Share {
    let share = this.#shares.get(peer);
    if (share === undefined) this.#shares.set(peer, (share = { bytes: 0, turn: 0 }));
    return share;
  }

  #deal(): void {
    if (this.#shares.size > sharesMax) {
      for (const [peer, { bytes }] of this.#shares) if (bytes === 0) this.#shares.delete(peer);
    }
    for (
      let next = this.#next();
      next !== undefined && this.#bytes + next.bytes <= this.#bytesMax;
      next = this.#next()
    ) {
      const { peer, bytes, begin } = next;
      this.#waiting.splice(this.#waiting.indexOf(next), 1);
      const share = this.#shareOf(peer);
      share.bytes += bytes;
      share.turn = this.#turns += 1;
      this.#bytes += bytes;
      begin();
    }
  }

  /**
   * The claim whose turn it is. Where there is not enough room for it yet, no other claim overtakes it, or
   * small blobs would keep a large model out forever.
   */
  #next(): Claim | undefined {
    let next: Claim | undefined;
    const seen = new Set<NodeId>();
    for (const claim of this.#waiting) {
      if (seen.has(claim.peer)) continue; // The claims of one peer are served in order.
      seen.add(claim.peer);
      const { bytes, turn } = this.#shareOf(claim.peer);
      if (bytes + claim.bytes > this.shareBytesMax) continue;
      if (next === undefined || turn < this.#shareOf(next.peer).turn) next = claim;
    }
    return next;
  }
}
