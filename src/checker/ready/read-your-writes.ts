/** Judges that a client's reads reflect its own acknowledged writes, in a store or a set. */
import { ensureEntry } from '../../kernel/collections/maps.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { describeCall, unexpectedItem } from './anomalies.ts';
import {
  isAcknowledgedBy,
  mayShow,
  noteSeen,
  supersedes,
  type Anomaly,
  type Call,
  type CallIndex,
  type History,
  type WriteOrder,
} from './calls.ts';
import type { Checker } from './history-property.ts';
import { usualOperations, type MappingOptions } from './mapping.ts';
import type { ResultReader } from './results.ts';
import { setCheckerWith, type SetData } from './set.ts';

/** The options of `always: read-your-writes`, besides the mapping. */
export interface SessionOptions {
  /** Whether a client is promised its writes only at the node that took them. */
  readonly sticky?: boolean;
  readonly order?: WriteOrder;
  readonly initial?: unknown;
}

interface RegisterData {
  /** The writes by the token of their value. Deletions have the empty token. */
  readonly writes: Map<string, CallIndex[]>;
  /** For each session, its latest acknowledged write at each node. */
  readonly sessions: Map<string, Map<NodeId, CallIndex>>;
  /** For each pending read, the writes of its session when it began. */
  readonly required: Map<CallIndex, readonly CallIndex[]>;
  hasCheckedRead: boolean;
}

interface Reading {
  readonly token: string;
  /** Whether the value may stand for a key without one. */
  readonly isInitial: boolean;
  readonly ownWrites: readonly CallIndex[];
}

const vacuous = { idle: 'no client got an answer to a read after its own acknowledged write' };

const sessionOf = ({ client, node }: Call, { sticky }: SessionOptions): string =>
  sticky === true ? `${client} ${node}` : client;

/** The writes of one session take effect in their order, whichever nodes took them. */
function supersedesInSession(later: Call, earlier: Call, options: SessionOptions): boolean {
  const isOwn = sessionOf(later, options) === sessionOf(earlier, options);
  return supersedes(later, earlier, isOwn ? 'real-time' : (options.order ?? 'per-node'));
}

/** Whether clients write to a set or to a store, given the names of all operations. */
export function sessionTypeOf({ add, write, cas }: MappingOptions, operations: readonly string[]): 'set' | 'store' {
  if (add !== undefined) return 'set';
  const offers = (usual: readonly string[]): boolean => usual.some((name) => operations.includes(name));
  const isStore = write !== undefined || cas !== undefined || offers(usualOperations.store.write);
  return !isStore && offers(usualOperations.set.add) ? 'set' : 'store';
}

/** The checker of `always: read-your-writes` for a set. */
export function setSessionChecker(reader: ResultReader, options: SessionOptions): Checker<SetData, readonly string[]> {
  const checker = setCheckerWith(reader, {
    checksEveryRead: true,
    mustReflect: (read, write) =>
      isAcknowledgedBy(write, read.beginTick) && sessionOf(read, options) === sessionOf(write, options),
    supersedes: (later, earlier) => supersedesInSession(later, earlier, options),
  });
  return {
    ...checker,
    vacuous,
    // A list that repeats an item still shows its client's writes.
    read: (data, call, history, result) => [...new Set(checker.read(data, call, history, result))],
    conclude: ({ hasCheckedRead }) => (hasCheckedRead ? 'checked' : 'idle'),
  };
}

/** The checker of `always: read-your-writes` for a register or a key-value store. */
export function storeSessionChecker(reader: ResultReader, options: SessionOptions): Checker<RegisterData, Reading> {
  const initials = options.initial === undefined ? [null, '', 0, false, []] : [null, options.initial];
  const initialTokens = new Set(initials.map((value) => reader.tokenOf(value)));
  return {
    vacuous,
    start: () => ({ writes: new Map(), sessions: new Map(), required: new Map(), hasCheckedRead: false }),
    begin({ writes, sessions, required }, call) {
      if (call.verb === 'read') required.set(call.index, [...(sessions.get(sessionOf(call, options))?.values() ?? [])]);
      else ensureEntry(writes, call.value, () => []).push(call.index);
    },
    end({ sessions, required }, call) {
      if (call.status !== 'acknowledged') required.delete(call.index);
      else if (call.verb !== 'read') {
        const latest = ensureEntry(sessions, sessionOf(call, options), () => new Map());
        latest.set(call.node, Math.max(call.index, latest.get(call.node) ?? 0));
      }
    },
    read(data, read, history, result) {
      const token = reader.tokenOf(reader.readValue(result, (value) => data.writes.has(reader.tokenOf(value))));
      const isInitial = initialTokens.has(token);
      if (!isInitial) noteSeen(read, data.writes.get(token) ?? [], history);

      // A retry at another node leaves the sticky session in which the read began.
      const isInSession = (write: CallIndex): boolean =>
        sessionOf(history.calls[write]!, options) === sessionOf(read, options);
      const ownWrites = data.required.get(read.index)!.filter(isInSession);
      data.required.delete(read.index);
      // A store that does nothing reflects every deletion.
      data.hasCheckedRead ||= ownWrites.some((write) => history.calls[write]!.verb !== 'delete');
      return { token, isInitial, ownWrites };
    },
    judge: (data, read, history, reading) => judgeRead(data, read, history, reading, options),
    conclude: ({ hasCheckedRead }) => (hasCheckedRead ? 'checked' : 'idle'),
  };
}

function judgeRead(
  { writes }: RegisterData,
  read: Call,
  { calls }: History,
  { token, isInitial, ownWrites }: Reading,
  options: SessionOptions,
): Anomaly | undefined {
  if (ownWrites.length === 0) return undefined;
  const own = ownWrites.toSorted((a, b) => b - a).map((index) => calls[index]!);
  const findLater = (write: Call): Call | undefined => own.find((later) => supersedesInSession(later, write, options));

  const sources = (isInitial ? [token, ''] : [token]).map((value) => writes.get(value) ?? []);
  const explains = (index: CallIndex): boolean =>
    mayShow(read, calls[index]!) && findLater(calls[index]!) === undefined;
  if (sources.some((indices) => indices.findLastIndex(explains) >= 0)) return undefined;

  const all = sources.flat().map((index) => calls[index]!);
  const older = all.findLast((write) => mayShow(read, write));
  if (older === undefined && !isInitial) return unexpectedItem(read, token, all);
  const missed = older === undefined ? own[0]! : findLater(older)!;
  const because =
    `${read.client} missed its own write: ${describeCall(missed)} was acknowledged, ` +
    `but its later ${describeCall(read)} returned the ${older === undefined ? 'initial' : 'older'} ${token}`;
  return { because, wrong: read, related: older === undefined ? [missed] : [missed, older] };
}
