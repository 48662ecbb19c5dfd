/** A session at either end: its numbered pieces, and the flows that they carry. It knows nothing of links. */
import { omitKey } from '../../kernel/collections/maps.ts';
import { limits } from '../../kernel/limits.ts';
import { privateHandle } from '../../kernel/vault.ts';
import { keepContent, type Content } from '../../protocols/tunnels/tunnel/acts.ts';
import {
  acknowledge,
  emptyOutbox,
  flowWindow,
  weightOf,
  weightOfPiece,
  withPiece,
  type Outbox,
} from '../../protocols/tunnels/tunnel/delivery.ts';
import type { DataPiece, Parcel, Piece } from '../../protocols/tunnels/tunnel/records.ts';
import type { RedundancyState } from '../../protocols/tunnels/tunnel/redundancy.ts';
import { receiveParcel } from './cargo.ts';
import type { TunnelStep } from './step.ts';

type Flow = {
  /** The weight that the peer still takes. */
  readonly credit: number;
  readonly unread: readonly DataPiece[];
  /** The weight that has arrived since credit was last returned. */
  readonly owed: number;
  readonly hasEnded: boolean;
  readonly peer: 'writing' | 'ended' | 'endRead';
  /** Operations that wait. */
  readonly reader: string | null;
  readonly writer: Write | null;
};

type Write = { readonly id: string; readonly content: Content; readonly bytes: number };

export type SessionState = {
  /** Numbers it at this end. */
  readonly key: number;
  /** The client's name for it. */
  readonly name: string;
  /** The link on which it sends. */
  link: number | null;
  /** Whether the ends have agreed to send on two links at once. */
  isRedundant?: true;
  /** The second link on which a redundant session sends. */
  copyLink?: number | null;
  /** At a client with the option `redundant`, what it has last observed as `tunnel-redundancy`. */
  redundancy?: { readonly state: RedundancyState; readonly routes: readonly string[] };
  /** The client's count of moves. */
  turn: number;
  outbox: Outbox;
  /** The number of the next piece to receive. */
  expected: number;
  flows: Readonly<Record<string, Flow>>;
  lastFlow: number;
  lastWriter: number;
  /** Flows that the server's owner has yet to accept. */
  unaccepted: readonly number[];
  /** Of a carrier: the weight that has arrived since its last acknowledgement. */
  unreceipted?: number;
};

export const newSession = (key: number, name: string): SessionState => ({
  key,
  name,
  link: null,
  turn: 0,
  outbox: emptyOutbox,
  expected: 0,
  flows: {},
  lastFlow: 0,
  lastWriter: 0,
  unaccepted: [],
});

/** The links on which a session sends. */
export const linksInUse = ({ link, copyLink = null }: SessionState): number[] =>
  [link, copyLink].filter((id) => id !== null);

/** The share of a vault that a session's unread and unacknowledged pieces take at most, by number or by bytes. */
export function vaultShareOf({ flows, outbox }: SessionState): number {
  let pieces = outbox.pieces.length;
  let weight = outbox.weight;
  for (const { unread, owed } of Object.values(flows)) {
    pieces += unread.length;
    if (unread.length > 0) weight += owed;
  }
  return Math.max(pieces / limits.vaultEntriesMax, weight / limits.vaultBytesMax);
}

const newFlow: Flow = {
  credit: flowWindow,
  unread: [],
  owed: 0,
  hasEnded: false,
  peer: 'writing',
  reader: null,
  writer: null,
};

export class Session {
  readonly state: SessionState;
  readonly #step: TunnelStep;

  constructor(step: TunnelStep, state: SessionState) {
    this.#step = step;
    this.state = { ...state };
  }

  get flowCount(): number {
    return Object.keys(this.state.flows).length;
  }

  /** Returns the new flow, or why there is none. */
  open(): number | 'tooManyFlows' | 'busy' {
    const { flowsMax, buffer } = this.#step.options;
    if (this.flowCount >= flowsMax) return 'tooManyFlows';
    if (this.state.outbox.weight >= buffer + 4 * flowsMax * weightOf(0)) return 'busy';
    const flow = (this.state.lastFlow += 1);
    this.state.flows = { ...this.state.flows, [flow]: newFlow };
    this.#put({ type: 'open', ...this.#place(flow) });
    return flow;
  }

  write(flow: number, writer: Write): void {
    const refusal = this.#refusalToWrite(flow);
    if (refusal !== undefined) return this.#step.decline(writer.id, refusal);
    this.#change(flow, { writer });
    this.#admitWrites();
  }

  carry({ to, handle, bytes }: Parcel): void {
    this.#put({ type: 'data', ...this.#place(0), to, handle, bytes });
  }

  read(flow: number, id: string): void {
    if (this.state.flows[flow]!.reader !== null) return this.#step.decline(id, 'busy');
    this.#change(flow, { reader: id });
    this.answerReads([flow]);
  }

  endFlow(flow: number, id: string): void {
    const refusal = this.#refusalToWrite(flow);
    if (refusal !== undefined) return this.#step.decline(id, refusal);
    this.#put({ type: 'end', ...this.#place(flow) });
    this.#change(flow, { hasEnded: true });
    this.#step.answer(id, null);
  }

  reset(flow: number): void {
    this.#put({ type: 'reset', ...this.#place(flow) });
    this.#drop(flow, 'flowReset');
  }

  /** Returns the rule that the peer has broken, if any. */
  acknowledge(next: number): string | undefined {
    const result = acknowledge(this.state.outbox, next);
    if (result === undefined) return 'badAcknowledgement';
    this.state.outbox = result.outbox;
    this.#step.forget(result.done);
    this.#admitWrites();
    return undefined;
  }

  /** Takes the next piece, and drops a repeated one. Returns the rule that the peer has broken, if any. */
  take(piece: Piece, mayOpen: boolean): string | undefined {
    const isNext = piece.seq === this.state.expected;
    if (this.#step.cargo !== undefined) return this.#takeCarried(piece);
    const flow = this.state.flows[piece.flow];
    const breach =
      piece.seq > this.state.expected ? 'gapInSession' : isNext ? this.#breachOf(piece, flow, mayOpen) : undefined;
    if (!isNext || breach !== undefined || flow === undefined) this.#step.forget([piece]);
    if (!isNext || breach !== undefined) return breach;
    this.state.expected += 1;
    if (piece.type === 'open') this.#opened(piece.flow);
    else if (flow !== undefined) this.#apply(piece, flow);
    return undefined;
  }

  /** Gives waiting readers what has arrived, and the peer credit for it. */
  answerReads(flows: Iterable<number>): void {
    for (const number of flows) {
      const flow = this.state.flows[number];
      if (flow === undefined || flow.reader === null || (flow.unread.length === 0 && flow.peer === 'writing')) continue;
      const ended = flow.peer !== 'writing';
      this.#step.answer(flow.reader, { contents: flow.unread.map(({ handle }) => ({ private: handle })), ended });
      this.#step.forget(flow.unread);
      const returnsCredit = !ended && flow.owed >= flowWindow / 4;
      if (returnsCredit) this.#put({ type: 'credit', ...this.#place(number), weight: flow.owed });
      this.#change(number, {
        reader: null,
        unread: [],
        owed: returnsCredit ? 0 : flow.owed,
        peer: ended ? 'endRead' : 'writing',
      });
    }
  }

  /** Declines all that waits, and erases all content. */
  end(reason: string): void {
    for (const flow of Object.keys(this.state.flows)) this.#drop(Number(flow), 'sessionEnded');
    this.#step.forget(this.state.outbox.pieces);
    this.#step.node.observe('tunnel-session-ended', { session: this.state.name, reason });
  }

  #takeCarried(piece: Piece): string | undefined {
    const { expected, unreceipted = 0 } = this.state;
    this.state.unreceipted = unreceipted + weightOfPiece(piece);
    if (piece.seq !== expected || piece.type !== 'data' || piece.to === undefined) {
      this.#step.forget([piece]);
      if (piece.seq < expected) return undefined;
      return piece.seq > expected ? 'gapInSession' : 'badFlow';
    }
    this.state.expected += 1;
    receiveParcel(this.#step, { to: piece.to, handle: piece.handle, bytes: piece.bytes }, this.state.key);
    return undefined;
  }

  #breachOf(piece: Piece, flow: Flow | undefined, mayOpen: boolean): string | undefined {
    if (piece.type === 'open') return mayOpen && piece.flow > this.state.lastFlow ? undefined : 'badFlow';
    if (piece.type === 'data' && piece.to !== undefined) return 'badFlow';
    // A flow that was reset here may still have pieces under way.
    if (flow === undefined || piece.type === 'reset') return undefined;
    if (piece.type === 'credit') return flow.credit + piece.weight > flowWindow ? 'flowOverflow' : undefined;
    if (flow.peer !== 'writing') return 'badFlow';
    return piece.type === 'data' && flow.owed + weightOf(piece.bytes) > flowWindow ? 'flowOverflow' : undefined;
  }

  #opened(flow: number): void {
    this.state.lastFlow = flow;
    if (this.flowCount >= this.#step.options.flowsMax) {
      this.#step.refuse('tooManyFlows');
      return this.#put({ type: 'reset', ...this.#place(flow) });
    }
    this.state.flows = { ...this.state.flows, [flow]: newFlow };
    this.state.unaccepted = [...this.state.unaccepted, flow];
  }

  #apply(piece: Piece, flow: Flow): void {
    if (piece.type === 'data') {
      this.#change(piece.flow, { unread: [...flow.unread, piece], owed: flow.owed + weightOf(piece.bytes) });
    }
    if (piece.type === 'end') this.#change(piece.flow, { peer: 'ended' });
    if (piece.type === 'reset') this.#drop(piece.flow, 'flowReset');
    if (piece.type !== 'credit') return;
    this.#change(piece.flow, { credit: flow.credit + piece.weight });
    this.#admitWrites();
  }

  #refusalToWrite(number: number): string | undefined {
    const flow = this.state.flows[number]!;
    if (flow.hasEnded) return 'flowEnded';
    return flow.writer === null ? undefined : 'busy';
  }

  /** Flows take turns: the one after the last writer goes first, and none overtakes a write that waits for room. */
  #admitWrites(): void {
    const last = this.state.lastWriter;
    const numbers = Object.keys(this.state.flows).map(Number);
    for (const number of [...numbers.filter((one) => one > last), ...numbers.filter((one) => one <= last)]) {
      const { writer, credit } = this.state.flows[number]!;
      if (writer === null || weightOf(writer.bytes) > credit) continue;
      const { id, content, bytes } = writer;
      if (this.state.outbox.weight + weightOf(bytes) > this.#step.options.buffer) return;
      const handle = privateHandle(`tunnel/out/${this.state.key}/${this.state.outbox.next}`);
      this.#step.node.vault({ what: 'keep', about: this.state.key }, keepContent.call({ content, bytes, handle }));
      this.#put({ type: 'data', ...this.#place(number), handle, bytes });
      this.#change(number, { writer: null, credit: credit - weightOf(bytes) });
      this.state.lastWriter = number;
      this.#step.answer(id, null);
    }
  }

  #place(flow: number): { seq: number; flow: number } {
    return { seq: this.state.outbox.next, flow };
  }

  #put(piece: Piece): void {
    this.state.outbox = withPiece(this.state.outbox, piece);
  }

  #change(number: number, changes: Partial<Flow>): void {
    const flow = { ...this.state.flows[number]!, ...changes };
    this.state.flows = { ...this.state.flows, [number]: flow };
    if (flow.hasEnded && flow.peer === 'endRead') this.#drop(number, 'flowEnded');
  }

  #drop(number: number, reason: string): void {
    const { reader, writer, unread } = this.state.flows[number]!;
    if (reader !== null) this.#step.decline(reader, reason);
    if (writer !== null) this.#step.decline(writer.id, reason);
    this.#step.forget(unread);
    this.state.flows = omitKey(this.state.flows, String(number));
    this.state.unaccepted = this.state.unaccepted.filter((one) => one !== number);
  }
}
