/** Judges a queue, after Jepsen's `total-queue`: what goes in comes out, in any order, and nothing else does. */
import type { CallEnd } from '../../faults/calls/plan.ts';
import { ensureEntry } from '../../kernel/collections/maps.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { fromPlain } from '../../kernel/values/rich-values.ts';
import { describeCall, unexpectedItem } from './anomalies.ts';
import { isAcknowledgedBy, isFinal, type Anomaly, type Call, type CallIndex, type History } from './calls.ts';
import type { Checker, Evidence } from './history-property.ts';
import type { MappedOperation, Mapping } from './mapping.ts';
import type { ResultReader } from './results.ts';

interface Item {
  /** Its enqueues that were not declined, in the order in which they began. */
  readonly enqueues: CallIndex[];
  readonly declined: CallIndex[];
  readonly deliveries: CallIndex[];
  /** How many acks of it may have taken effect. */
  acks: number;
}

interface QueueData {
  readonly items: Map<string, Item>;
  /** Each of these may have taken an item that no client got. */
  readonly openDequeues: CallIndex[];
  hasBatches: boolean;
  /** The last final dequeue that found the queue empty. */
  emptyDequeue: CallIndex | null;
  /** The nodes that gave an item to a final dequeue, and have not been found empty since. */
  readonly undrained: Set<NodeId>;
}

/** The items of one dequeue, each with the number of its earlier deliveries. */
type Reading = readonly (readonly [token: string, earlier: number])[];

/** The options of `always: queue`, besides the mapping. */
export interface QueueOptions {
  readonly delivery?: 'exactly-once' | 'at-least-once';
  readonly empty?: unknown;
}

const newItem = (): Item => ({ enqueues: [], declined: [], deliveries: [], acks: 0 });

/** Whether the reason of a declined dequeue says that the queue is empty. */
const saysEmpty = (reason: string): boolean => /empty/iu.test(reason);

/** Whether a dequeue has found the queue empty, so that the final calls need not repeat it. */
export function endsDrain(
  { outcome, result = null, reason = '' }: CallEnd,
  reader: ResultReader,
  { empty }: QueueOptions,
): boolean {
  if (outcome !== 'answered') return outcome === 'declined' && saysEmpty(reason);
  return reader.readDelivery(fromPlain(result), () => false, empty).items.length === 0;
}

/** The checker of `always: queue`. */
export function queueChecker(
  reader: ResultReader,
  options: QueueOptions,
  mapping: Mapping,
): Checker<QueueData, Reading> {
  const ack = [...mapping.operations.values()].find(({ verb }) => verb === 'ack');
  const { delivery = ack === undefined ? 'exactly-once' : 'at-least-once', empty } = options;
  return {
    vacuous: {
      idle: 'no enqueue was acknowledged, or open dequeues may have taken every item, so no loss could show',
      unread: 'the final dequeues did not find the queue empty, so no loss could show',
    },
    start: () => ({ items: new Map(), openDequeues: [], hasBatches: false, emptyDequeue: null, undrained: new Set() }),
    begin({ items }, { verb, value, index }) {
      if (verb === 'enqueue') ensureEntry(items, value, newItem).enqueues.push(index);
    },
    end(data, call, history, reason) {
      const { verb, status, index } = call;
      const item = data.items.get(call.value);
      if (verb === 'enqueue' && status === 'declined') {
        item!.enqueues.splice(item!.enqueues.lastIndexOf(index), 1);
        item!.declined.push(index);
      }
      if (verb === 'ack' && status !== 'declined' && item !== undefined) item.acks += 1;
      // A queue with acks has to deliver again what no client got.
      const mayHaveTaken = status === 'open' && (ack === undefined || isFinal(call, history));
      if (verb === 'dequeue' && mayHaveTaken) data.openDequeues.push(index);
      if (verb === 'dequeue' && status === 'declined' && saysEmpty(reason)) noteDrain(data, call, history, true);
    },
    read(data, dequeue, history, result) {
      const { items, isBatch } = reader.readDelivery(result, (value) => data.items.has(reader.tokenOf(value)), empty);
      data.hasBatches ||= isBatch;
      noteDrain(data, dequeue, history, items.length === 0);

      return items.map((item) => {
        const token = reader.tokenOf(item);
        const { deliveries } = ensureEntry(data.items, token, newItem);
        deliveries.push(dequeue.index);
        return [token, deliveries.length - 1];
      });
    },
    judge(data, dequeue, history, reading) {
      for (const [token, earlier] of reading) {
        const anomaly = judgeDelivery(data, dequeue, history, token, delivery === 'exactly-once' ? earlier : 0);
        if (anomaly !== undefined) return anomaly;
      }
      return undefined;
    },
    conclude: (data, history) => judgeLosses(data, history, ack),
    describeExcused(all, history) {
      const { length } = all.flatMap((data) => findMissing(data, history, ack).missing);
      if (length === 0) return undefined;
      const remedy = 'if a status such as 503 means that nothing was taken, list it under `declined`';
      return `the loss of ${counted(length, 'item')}, excused by dequeues with an unknown outcome; ${remedy}`;
    },
  };
}

function noteDrain(data: QueueData, dequeue: Call, history: History, isEmpty: boolean): void {
  if (!isFinal(dequeue, history)) return;
  if (isEmpty) {
    data.undrained.delete(dequeue.node);
    data.emptyDequeue = dequeue.index;
  } else data.undrained.add(dequeue.node);
}

/** A delivery needs an enqueue that began in time, besides the `used` ones of earlier deliveries. */
function judgeDelivery(
  data: QueueData,
  dequeue: Call,
  { calls }: History,
  token: string,
  used: number,
): Anomaly | undefined {
  const { enqueues, declined, deliveries } = data.items.get(token)!;
  const isInTime = (enqueue: CallIndex | undefined): boolean =>
    enqueue !== undefined && calls[enqueue]!.beginTick < dequeue.endTick;
  if (isInTime(enqueues[used])) return undefined;

  const callsOf = (indices: readonly CallIndex[]): Call[] => indices.map((index) => calls[index]!);
  const inTime = enqueues.filter(isInTime);
  if (inTime.length === 0) {
    const anomaly = unexpectedItem(dequeue, token, callsOf(declined));
    const hint = declined.length > 0 ? '' : '; if it stands for no item, write with: { empty: RESULT }';
    return { ...anomaly, because: anomaly.because + hint };
  }

  const because =
    `${token} is duplicated: ${describeCall(dequeue)} returned it again, which makes ${used + 1} deliveries ` +
    `for ${counted(inTime.length, 'enqueue')}; if that is allowed, write with: { delivery: at-least-once }`;
  return { because, wrong: dequeue, related: callsOf([deliveries[used - 1]!, inTime.at(-1)!]) };
}

/** Counts the acknowledged enqueues, and lists those whose item no client has consumed. */
function findMissing(
  data: QueueData,
  history: History,
  ack: MappedOperation | undefined,
): { acknowledged: number; missing: Call[] } {
  const { calls, settledTick } = history;
  let acknowledged = 0;
  const missing: Call[] = [];
  for (const { enqueues, deliveries, acks } of data.items.values()) {
    const owed = enqueues.map((index) => calls[index]!).filter((call) => isAcknowledgedBy(call, settledTick));
    acknowledged += owed.length;

    // Where acks name their items, an item without one must still be there for the final dequeues.
    let consumed = acks;
    for (const dequeue of deliveries.map((index) => calls[index]!)) {
      const consumes = ack?.valueField === undefined || isFinal(dequeue, history);
      if (consumes && (owed[consumed]?.beginTick ?? Infinity) < dequeue.endTick) consumed += 1;
    }
    for (const enqueue of owed.slice(consumed)) missing.push(enqueue);
  }
  return { acknowledged, missing };
}

function judgeLosses(data: QueueData, history: History, ack: MappedOperation | undefined): Evidence | Anomaly {
  const { calls } = history;
  const { acknowledged, missing } = findMissing(data, history, ack);
  if (acknowledged === 0) return 'idle';
  if (data.emptyDequeue === null || data.undrained.size > 0) return 'unread';

  const [first] = missing;
  if (first === undefined) return 'checked';
  const open = data.openDequeues.length;
  if (open >= acknowledged || (open > 0 && data.hasBatches)) return 'idle';
  if (missing.length <= open) return 'checked';

  const wrong = calls[data.emptyDequeue]!;
  const others = missing.length === 1 ? '' : `; ${missing.length} items are missing`;
  const excuse = open === 0 ? '' : `, and open dequeues can have taken only ${open}`;
  const because =
    `${first.value} ${open === 0 ? '' : 'or another item '}is lost: ${describeCall(first)} was acknowledged, but ` +
    `no client consumed it before the final ${describeCall(wrong)} found the queue empty${others}${excuse}`;
  return { because, wrong, related: [...missing, ...data.openDequeues.map((index) => calls[index]!)] };
}
