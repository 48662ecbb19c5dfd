/** Records the hits of each fault: the nodes that it struck, and what became of the messages that it affected. */
import { isDeepStrictEqual } from 'node:util';
import { frameIdentityText, type Frame } from '../../../host/frames.ts';
import type { Input } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import type { Micros } from '../../../kernel/time.ts';
import { isRecord } from '../../../kernel/values/rich-values.ts';
import { spanOf, type Span } from '../../../programs/wire/traffic.ts';
import { keptBack, type Strike } from '../step-details.ts';
import { messageOf, type Said } from './step-watch.ts';

/** A message that a fault or the network has disrupted. */
export interface DisruptedMessage extends Said {
  readonly at: Micros;
  readonly from: NodeId;
  readonly to: NodeId;
  /** Present for the bytes of a program. */
  readonly span?: Span | undefined;
  /** The step that sent the message. */
  readonly cause: number;
  /** The faults that hit the message. It is empty if the network disrupted the message without a fault. */
  readonly faults: Set<string>;
  readonly fates: Set<string>;
  readonly arrivals: { readonly sequence: number; readonly at: Micros }[];
}

export interface NodeStrike extends Strike {
  /** The number of the run's latest step at the time of the strike. */
  readonly after: number;
  readonly isDeath: boolean;
}

/** The most hits that are kept of one fault, and of all faults. Beyond `allHitsMax`, a fault still keeps `hitsMin`. */
const hitsMax = 2_000;
const allHitsMax = 100_000;
const hitsMin = 10;

/** The fates of a frame that waits behind a frame that a fault has hit. */
const followingFates: ReadonlySet<string> = new Set(['held', 'undialed', 'stalled']);

export class FaultWatch {
  readonly strikes: NodeStrike[] = [];
  /** The faults with more hits than were kept. */
  readonly overflowing = new Set<string>();
  /** The disrupted messages, by the identity of their frame. */
  readonly #messages = new Map<string, DisruptedMessage>();
  /** The same messages, by the step that sent them. */
  readonly #byCause = new Map<number, DisruptedMessage[]>();
  readonly #hitCountByFault = new Map<string, number>();
  /** By sender and receiver, the fault that blocks their stream. */
  readonly #blocking = new Map<string, string>();
  /** The nodes that are down, with the fault that stopped each; null if no fault is known to be the cause. */
  readonly #down = new Map<NodeId, string | null>();
  /** By node that has restarted: the fault that had stopped it, and the peers whose messages reach it again. */
  readonly #restarted = new Map<NodeId, { readonly fault: string; readonly heard: Set<unknown> }>();
  #latestStep = 0;

  get messages(): DisruptedMessage[] {
    return [...this.#messages.values()];
  }

  input(sequence: number, at: Micros, node: NodeId, { event }: Input, cause: number | null): void {
    this.#latestStep = sequence;
    if (event.type === 'start') {
      const fault = this.#down.get(node);
      if (typeof fault === 'string') this.#restarted.set(node, { fault, heard: new Set() });
      this.#down.delete(node);
    }
    this.#restarted.get(node)?.heard.add(event['from']);
    const sent = this.#byCause.get(cause ?? -1);
    if (sent === undefined || !isRecord(event['message'])) return;
    const { kind, fields } = messageOf(event['message']);
    const candidates = sent.filter((message) => message.to === node && message.kind === kind);
    const disrupted =
      candidates.find((message) => isDeepStrictEqual(message.fields, fields)) ??
      candidates.find(({ fates }) => fates.has('altered'));
    disrupted?.arrivals.push({ sequence, at });
  }

  observed({ node, kind }: Observation): void {
    if (kind === 'world-killed' || kind === 'world-left') this.#down.set(node, null);
  }

  hit(at: Micros, node: NodeId, fault: string, what: string, frame: Frame | undefined): void {
    if (frame !== undefined) {
      if (['hold', 'cut', 'dial'].includes(what)) this.#blocking.set(`${frame.from} ${frame.to}`, fault);
      return void this.#recordDisruption(at, frame, fault);
    }
    const isDeath = ['kill', 'powerOff', 'upgrade', 'leave'].includes(what);
    if (isDeath && this.#down.get(node) === null) this.#down.set(node, fault);
    if (this.#hasRoom(fault)) this.strikes.push({ at, node, fault, what, after: this.#latestStep, isDeath });
  }

  fate(at: Micros, frame: Frame, fate: string): void {
    const disrupted = this.#messages.get(frameIdentityText(frame));
    if (disrupted !== undefined) return void disrupted.fates.add(fate);
    const killer = fate === 'lost' || fate === 'undialed' ? this.#down.get(frame.to) : undefined;
    const blocker = followingFates.has(fate) ? this.#blocking.get(`${frame.from} ${frame.to}`) : undefined;
    const fault = killer ?? blocker ?? (fate === 'lost' ? this.#faultThatBrokeStream(frame) : '');
    if (fault !== '' || keptBack({ fate }) || fate === 'duplicated') {
      this.#recordDisruption(at, frame, fault)?.fates.add(fate);
    }
  }

  /**
   * The fault that stopped a frame's receiver, if the frame was lost on a stream to an earlier incarnation; otherwise
   * empty.
   */
  #faultThatBrokeStream({ transport, from, to }: Frame): string {
    const restart = transport === 'stream' ? this.#restarted.get(to) : undefined;
    return restart === undefined || restart.heard.has(from) ? '' : restart.fault;
  }

  /**
   * Records that `fault` has disrupted a frame; the empty id means the network. Returns undefined if no more hits are
   * kept.
   */
  #recordDisruption(at: Micros, frame: Frame, fault: string): DisruptedMessage | undefined {
    const identity = frameIdentityText(frame);
    let disrupted = this.#messages.get(identity);
    if (disrupted === undefined) {
      if (!this.#hasRoom(fault)) return undefined;
      const { from, to, cause, plain, message } = frame;
      disrupted = {
        ...messageOf(plain?.message ?? message),
        span: spanOf(message),
        at,
        from,
        to,
        cause,
        faults: new Set(),
        fates: new Set(),
        arrivals: [],
      };
      this.#messages.set(identity, disrupted);
      if (!this.#byCause.has(cause)) this.#byCause.set(cause, []);
      this.#byCause.get(cause)!.push(disrupted);
    }
    if (fault !== '') disrupted.faults.add(fault);
    return disrupted;
  }

  #hasRoom(fault: string): boolean {
    const count = (this.#hitCountByFault.get(fault) ?? 0) + 1;
    this.#hitCountByFault.set(fault, count);
    const hasRoom = count <= (this.#messages.size + this.strikes.length < allHitsMax ? hitsMax : hitsMin);
    if (!hasRoom) this.overflowing.add(fault);
    return hasRoom;
  }
}
