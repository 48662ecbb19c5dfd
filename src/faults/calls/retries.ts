/** Repeats calls that were not answered. All attempts are one call in the history, so it must take effect only once. */
import { present } from '../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { backOff, microsPerMs, type Micros } from '../../kernel/time.ts';
import { attemptId, type CallEnd, type NextCall } from './plan.ts';

const firstWaitUs = 100 * microsPerMs;
const doublingsMax = 4;

/** How a call or one of its attempts has ended. */
export type AttemptEnd = Omit<CallEnd, 'call' | 'name'>;

/** A call that has not ended, and may be repeated. */
export type RetriedCall = {
  /** Its `node` is that of the current attempt. */
  readonly call: NextCall;
  /** The number of the attempt that is open or scheduled, from 1. */
  readonly attempt: number;
  /** The end of the latest attempt that may have taken effect. */
  readonly doubt?: AttemptEnd;
};

type Decision =
  | { readonly kind: 'end'; readonly end: AttemptEnd }
  | { readonly kind: 'retry'; readonly failedAttempt: number; readonly waitUs: Micros; readonly node: NodeId };

/** Decides after each attempt whether its call ends, or where and when it is made again. */
export class Retries {
  readonly #nodes: readonly NodeId[];
  #calls = new Map<string, RetriedCall>();

  /** `nodes` are in id order. */
  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
  }

  /** Takes note of the first attempt of a valid call. */
  begin(call: NextCall): void {
    if (call.retry !== undefined) this.#calls.set(call.id, { call, attempt: 1 });
  }

  /** Takes the end of an attempt of any call. */
  decide(id: string, end: AttemptEnd): Decision {
    const retried = this.#calls.get(id);
    if (retried === undefined) return { kind: 'end', end };

    const { call, attempt } = retried;
    const { retries, failover } = present(call.retry, 'the retries of a call');
    const doubt = end.outcome === 'unknown' ? end : retried.doubt;
    if (end.outcome === 'answered' || attempt > retries) {
      this.#calls.delete(id);
      // A decline promises nothing about the attempts before it.
      return { kind: 'end', end: end.outcome === 'declined' ? (doubt ?? end) : end };
    }

    const node = failover ? this.#nextOfRole(call.node) : call.node;
    this.#calls.set(id, { call: { ...call, node }, attempt: attempt + 1, ...(doubt && { doubt }) });
    return { kind: 'retry', failedAttempt: attempt, node, waitUs: backOff(firstWaitUs, attempt - 1, doublingsMax) };
  }

  #nextOfRole(node: NodeId): NodeId {
    const role = parseNodeId(node)?.role;
    const peers = this.#nodes.filter((other) => parseNodeId(other)?.role === role);
    return peers[(peers.indexOf(node) + 1) % peers.length]!;
  }

  /** The attempt that `decide` has asked for, under its own id. */
  nextAttempt(id: string): NextCall {
    const { call, attempt } = present(this.#calls.get(id), `the retried call ${id}`);
    return { ...call, id: attemptId(id, attempt) };
  }

  save(): RetriedCall[] {
    return [...this.#calls.values()];
  }

  load(saved: readonly RetriedCall[]): void {
    this.#calls = new Map(saved.map((retried) => [retried.call.id, retried]));
  }
}
