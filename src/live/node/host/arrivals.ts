/**
 * Receives the frames of a live node: checks them, fetches the blobs that they name, and passes them on.
 *
 * A frame that names blobs waits until its sender has sent them, and later frames of the same sender and
 * protocol wait behind it. Blobs are fetched only for frames that the host would accept, and only when there
 * is room for them.
 *
 * A link usually reads on only when the actor has handled its frame, which takes a turn of the event loop, and so a
 * commit of its own if the step saves. For a role that `batchesFrames`, the link reads on at once, up to a limit.
 */
import { decodeMessage, findTotalBytesMax, messageEvent, type ReceivedFrame } from '../../../host/frames.ts';
import { isTooLarge } from '../../../host/large-messages.ts';
import type { HostedNode } from '../../../host/node.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { Message } from '../../../kernel/contract.ts';
import { isStrangerId, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { blobBytesIn, forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import type { ArrivedFrame, Transport } from '../transport/transport.ts';
import { BlobBudget } from './blob-budget.ts';
import type { FrameName } from './journal-entry.ts';
import type { Mailbox } from './mailbox.ts';
import type { NodeJournal } from './node-journal.ts';
import type { PendingEvent, PendingMessage } from './pending.ts';

export interface ArrivalsParts {
  readonly hosted: HostedNode;
  readonly journal: NodeJournal;
  /** Whether a blob that the peer names need not be fetched from it. */
  readonly hasBlob: (ref: BlobRef, peer: NodeId) => boolean;
  readonly transport: () => Transport | undefined;
  /** Is told the size of each frame from a peer, and of the blobs that are fetched for it. */
  readonly received?: (bytes: number) => void;
  /** Is told that a frame was refused for a missing blob. Those of its blobs that did come are no longer needed. */
  readonly abandoned?: () => void;
  readonly mailbox: Pick<Mailbox<PendingMessage>, 'full' | 'put'>;
}

const never = new AbortController().signal;

export class Arrivals {
  readonly #parts: ArrivalsParts;
  /** Messages whose blobs are being fetched. */
  readonly #underWay = new Set<Value>();
  readonly #budget = new BlobBudget(limits.blobBytesComingMax);
  /** Strangers can hold up neither the roster's blobs nor those of strangers to which this node has turned itself. */
  readonly #addressedBudget = new BlobBudget(limits.blobBytesOfAddressedMax);
  readonly #strangersBudget = new BlobBudget(limits.blobBytesOfStrangersMax);
  /** A large message holds its room while its blobs wait for theirs, so the two cannot share a budget. */
  readonly #messageBudget = new BlobBudget(2 * limits.messageBytesMax);
  /** The numbers of frames in the mailbox for which their link does not wait: by peer, and in all. */
  readonly #batchedOfPeer = new Map<NodeId, number>();
  #batched = 0;

  constructor(parts: ArrivalsParts) {
    this.#parts = parts;
  }

  /** `gone` aborts when the link of the frame has ended; frames of the node to itself have no link. */
  async take(arrived: ArrivedFrame, gone: AbortSignal = never): Promise<void> {
    const { hosted } = this.#parts;
    if (arrived.from !== hosted.id) this.#parts.received?.(arrived.bytes.length);
    if (isTooLarge(arrived.bytes)) return this.#blame({ ...arrived, kind: '' }, 'tooLarge', gone);
    const message = arrived.decoded ?? decodeMessage(arrived.bytes);
    if (message === undefined) return this.#blame({ ...arrived, kind: '' }, 'malformed', gone);
    const frame = { ...arrived, to: hosted.id, message };
    this.#underWay.add(message);
    try {
      const refusal = this.#refusalOf(frame);
      // No blob is fetched for a stranger: without its session the frame fails to open.
      const isStranger =
        refusal === 'missingBlob' && hosted.isSealed(message) && !hosted.hasSession(frame.from, message.session);
      if (refusal === undefined || isStranger) await this.#deliver(frame);
      else if (refusal === 'missingBlob') await this.#complete(frame, gone);
      else await this.#blame({ ...arrived, kind: message.kind }, refusal, gone);
    } finally {
      this.#underWay.delete(message);
    }
  }

  #refusalOf(frame: ReceivedFrame): string | undefined {
    const { hosted } = this.#parts;
    const { from, message, bytes, isData = false } = frame;
    if (isStrangerId(from) && from !== hosted.id && !hosted.role.kindsOfStrangers?.includes(message.kind)) {
      return 'stranger';
    }
    const fits: boolean =
      bytes.length <= limits.frameBytesMax || hosted.vocabulary.isLarge(message.kind) || hosted.isSealed(message);
    if (!fits) return 'tooLarge';
    return hosted.refusalOf(frame) ?? (!isData && this.#missingIn(frame).length > 0 ? 'missingBlob' : undefined);
  }

  /** As `TransportEvents.withRoom`. */
  async withRoom(peer: NodeId, bytes: number, gone: AbortSignal, receive: () => Promise<void>): Promise<boolean> {
    const { protocols } = this.#parts.hosted.role;
    const hasLargeKinds = protocols.some(({ messages }) => messages.some(({ large }) => large === true));
    if (!hasLargeKinds || isStrangerId(peer) || bytes > limits.messageBytesMax) return false;
    if (!(await this.#messageBudget.enter(peer, bytes, gone))) return false;
    await receive().finally(() => this.#messageBudget.leave(peer, bytes));
    return true;
  }

  isUrgent({ bytes }: ArrivedFrame): boolean {
    if (bytes.length > limits.frameBytesMax) return false;
    const message = decodeMessage(bytes);
    return message !== undefined && this.#parts.hosted.isUrgent(message);
  }

  /**
   * Fetches the blobs of a frame, and passes it on. All of them must be in memory at once, until the actor
   * has handled the message.
   */
  async #complete(frame: ArrivedFrame & ReceivedFrame, gone: AbortSignal): Promise<void> {
    const { hasBlob, transport } = this.#parts;
    const { from, message } = frame;
    const refused = { ...frame, kind: message.kind };
    const missing = this.#missingIn(frame);
    const budget = this.#budgetOf(from);
    const fits = !isStrangerId(from) || blobBytesIn(missing) <= budget.shareBytesMax;
    if (!fits || !this.#isHonest(message, missing)) return this.#blame(refused, 'tooLarge', gone);
    // A large model takes the whole share of its sender, so two are fetched at a time.
    const bytes = Math.min(blobBytesIn(missing), budget.shareBytesMax);
    if (!(await budget.enter(from, bytes, gone))) return this.#refuse(refused, 'missingBlob');
    try {
      // Where the sender has gone or no longer has them, the frame counts as lost.
      await transport()
        ?.fetch(from, missing)
        .catch(() => {});
      // Only what has come counts: otherwise a peer could use up an allowance by naming blobs that it never sends.
      this.#parts.received?.(missing.reduce((sum, ref) => sum + (hasBlob(ref, from) ? ref.bytes : 0), 0));
      if (missing.every((ref) => hasBlob(ref, from))) return await this.#deliver(frame);
    } finally {
      budget.leave(from, bytes);
    }
    this.#underWay.delete(message);
    this.#parts.abandoned?.();
    await this.#blame(refused, 'missingBlob', gone);
  }

  #budgetOf(peer: NodeId): BlobBudget {
    if (!isStrangerId(peer)) return this.#budget;
    return this.#parts.transport()?.hasAddressed?.(peer) === true ? this.#addressedBudget : this.#strangersBudget;
  }

  #missingIn({ from, message }: ReceivedFrame): readonly BlobRef[] {
    const missing: BlobRef[] = [];
    forEachBlobRef(message, (ref) => void (this.#parts.hasBlob(ref, from) || missing.push(ref)));
    return missing;
  }

  /** Whether the number and sizes of these blobs are within the limits of the message's kind. */
  #isHonest({ kind }: Message, named: readonly BlobRef[]): boolean {
    const bounds = this.#parts.hosted.blobsOf(kind);
    return (
      named.length <= bounds.blobsMax &&
      blobBytesIn(named) <= findTotalBytesMax(bounds) &&
      named.every(({ bytes }) => Number.isSafeInteger(bytes) && bytes >= 0 && bytes <= bounds.bytesMax)
    );
  }

  async #deliver(frame: ArrivedFrame & ReceivedFrame): Promise<void> {
    const { mailbox, hosted } = this.#parts;
    const { from, incarnation, key, occurrence, cause, message } = frame;
    if (mailbox.full) return this.#refuse({ ...frame, kind: message.kind }, 'mailboxFull');
    const step = { node: from, incarnation, number: cause };
    const event = messageEvent(frame);
    const sealed = hosted.isSealed(message) ? message : undefined;
    const taken = mailbox.put({ kind: 'message', event, frame: { incarnation, key, occurrence }, cause: step, sealed });
    // From now on the actor's state determines which blobs are kept: an unreferenced one can be freed after the step.
    this.#underWay.delete(message);
    if (!this.#mayBatch(from)) return await taken;
    this.#countBatched(from, 1);
    void taken.then(() => this.#countBatched(from, -1));
  }

  #mayBatch(peer: NodeId): boolean {
    if (this.#parts.hosted.role.batchesFrames !== true) return false;
    const batchedOfPeer = this.#batchedOfPeer.get(peer) ?? 0;
    return batchedOfPeer < limits.batchedFramesOfPeerMax && this.#batched < limits.batchedFramesMax;
  }

  #countBatched(peer: NodeId, change: 1 | -1): void {
    const batchedOfPeer = (this.#batchedOfPeer.get(peer) ?? 0) + change;
    if (batchedOfPeer === 0) this.#batchedOfPeer.delete(peer);
    else this.#batchedOfPeer.set(peer, batchedOfPeer);
    this.#batched += change;
  }

  /** Opens a sealed message whose turn has come. */
  opened(pending: PendingMessage): PendingMessage | PendingEvent {
    const { sealed, frame, cause } = pending;
    if (sealed === undefined) return pending;
    const { hosted } = this.#parts;
    const from = pending.event['from'] as string;
    const { event, refusal } = hosted.open(from, sealed);
    if (refusal !== undefined) {
      this.#refuse({ from, ...frame, kind: sealed.kind }, refusal);
      return { kind: 'host', event, cause: null };
    }
    const message = event['message'] as Message;
    return {
      kind: 'message',
      event,
      frame: { ...frame, key: hosted.vocabulary.requireMessageType(message).keyOf(message).text },
      cause,
    };
  }

  /** Refuses a frame, and lets the transport slow its sender down. */
  async #blame(frame: Omit<FrameName, 'to'>, reason: string, gone: AbortSignal): Promise<void> {
    this.#refuse(frame, reason);
    await this.#parts.transport()?.blame?.(frame.from, reason, gone);
  }

  #refuse({ from, incarnation, kind, key, occurrence }: Omit<FrameName, 'to'>, reason: string): void {
    const { hosted, journal } = this.#parts;
    journal.fate({ from, incarnation, to: hosted.id, kind, key, occurrence }, reason);
    journal.rejected(reason);
  }

  values(): Iterable<Value> {
    return this.#underWay;
  }
}
