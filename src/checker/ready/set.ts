/** Judges the reads of a set, after Jepsen's `set-full`: no item is lost, unexpected, duplicated or back again. */
import { ensureEntry } from '../../kernel/collections/maps.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { describeCall, unexpectedItem } from './anomalies.ts';
import {
  isAcknowledgedBy,
  isFinal,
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
import type { ResultReader } from './results.ts';

interface Item {
  /** Its adds and removals, in the order in which they began. */
  readonly writes: CallIndex[];
  readonly adds: CallIndex[];
  /** The first final read, and whether it had the item. */
  final?: readonly [read: CallIndex, isPresent: boolean];
}

/** The state of one set. */
export interface SetData {
  readonly items: Map<string, Item>;
  hasAcknowledgedAdd: boolean;
  /** Whether a read, and a final read, had to reflect an add. */
  hasCheckedRead: boolean;
  hasCheckedFinalRead: boolean;
}

/** What a set promises. */
export interface SetRules {
  /** Whether reads before the final ones have to reflect any write. */
  readonly checksEveryRead: boolean;
  mustReflect(read: Call, write: Call, history: History): boolean;
  supersedes(later: Call, earlier: Call): boolean;
}

/** The options of `always: set`, besides the mapping. */
export interface SetOptions {
  readonly staleReads?: boolean;
  readonly order?: WriteOrder;
}

/** The checker of `always: set`. */
export function setChecker(reader: ResultReader, options: SetOptions): Checker<SetData, readonly string[]> {
  const { staleReads = true, order = staleReads ? 'per-node' : 'real-time' } = options;
  return setCheckerWith(reader, {
    checksEveryRead: !staleReads,
    mustReflect: (read, write, history) =>
      staleReads
        ? isFinal(read, history) && isAcknowledgedBy(write, history.settledTick)
        : isAcknowledgedBy(write, read.beginTick),
    supersedes: (later, earlier) => supersedes(later, earlier, order),
  });
}

/** The checker of a set with these rules. A reading is the tokens of the items that a read showed. */
export function setCheckerWith(reader: ResultReader, rules: SetRules): Checker<SetData, readonly string[]> {
  return {
    vacuous: {
      idle: 'no add was acknowledged, so no item could be lost',
      unread: 'no final read was answered that could have shown a lost item',
    },
    start: () => ({ items: new Map(), hasAcknowledgedAdd: false, hasCheckedRead: false, hasCheckedFinalRead: false }),
    begin({ items }, { verb, value, index }) {
      if (verb !== 'add' && verb !== 'remove') return;
      const { writes, adds } = ensureEntry(items, value, () => ({ writes: [], adds: [] }));
      writes.push(index);
      if (verb === 'add') adds.push(index);
    },
    end(data, { verb, status }) {
      if (verb === 'add' && status === 'acknowledged') data.hasAcknowledgedAdd = true;
    },
    read({ items }, read, history, result) {
      const isWritten = (value: unknown): boolean => items.has(reader.tokenOf(value));
      let tokens: string[];
      if (read.verb === 'contains') tokens = reader.readPresence(result) ? [read.value] : [];
      else tokens = reader.readList(result, isWritten).map((item) => reader.tokenOf(item));

      for (const token of tokens) noteSeen(read, items.get(token)?.adds ?? [], history);
      return tokens;
    },
    judge: (data, read, history, tokens) => judgeRead({ data, read, history, rules }, tokens),
    conclude({ hasAcknowledgedAdd, hasCheckedFinalRead }) {
      if (!hasAcknowledgedAdd) return 'idle';
      return hasCheckedFinalRead ? 'checked' : 'unread';
    },
  };
}

interface JudgedRead {
  readonly data: SetData;
  readonly read: Call;
  readonly history: History;
  readonly rules: SetRules;
}

function judgeRead(judged: JudgedRead, tokens: readonly string[]): Anomaly | undefined {
  const { data, read, history, rules } = judged;
  const addsOf = (token: string): Call[] => data.items.get(token)?.adds.map((add) => history.calls[add]!) ?? [];

  const present = new Set<string>();
  for (const token of tokens) {
    if (present.has(token)) {
      const because = `${token} is duplicated: ${describeCall(read)} returned it more than once`;
      return { because, wrong: read, related: addsOf(token) };
    }
    present.add(token);
    const isAdded = data.items.get(token)?.adds.some((add) => mayShow(read, history.calls[add]!)) === true;
    if (!isAdded) return unexpectedItem(read, token, addsOf(token));
  }
  if (!rules.checksEveryRead && !isFinal(read, history)) return undefined;

  for (const token of read.verb === 'contains' ? [read.value] : data.items.keys()) {
    const item = data.items.get(token);
    if (item === undefined) continue;
    noteEvidence(judged, item);
    const isPresent = present.has(token);
    const anomaly = judgeItem(judged, item, isPresent) ?? compareFinalReads(judged, item, isPresent);
    if (anomaly !== undefined) return { ...anomaly, because: `${token} ${anomaly.because}` };
  }
  return undefined;
}

function noteEvidence({ data, read, history, rules }: JudgedRead, { adds }: Item): void {
  const flag = isFinal(read, history) ? 'hasCheckedFinalRead' : 'hasCheckedRead';
  data[flag] ||= adds.some((add) => rules.mustReflect(read, history.calls[add]!, history));
}

/** Looks for a write that explains the presence or absence of an item. That is mostly the latest. */
function judgeItem({ read, history, rules }: JudgedRead, { writes }: Item, isPresent: boolean): Anomaly | undefined {
  // For each node, the latest write to the contrary that the read has to reflect.
  const contrary = new Map<NodeId, Call>();
  const superseded: Call[] = [];
  for (let place = writes.length - 1; place >= 0; place -= 1) {
    const write = history.calls[writes[place]!]!;
    if ((write.verb === 'add') !== isPresent) {
      if (!contrary.has(write.node) && rules.mustReflect(read, write, history)) contrary.set(write.node, write);
    } else if (mayShow(read, write)) {
      if (![...contrary.values()].some((later) => rules.supersedes(later, write))) return undefined;
      superseded.push(write);
    }
  }

  const [missed] = contrary.values();
  if (missed === undefined) return undefined;
  const absence = isFinal(read, history) ? 'is lost' : 'is missing';
  const because =
    `${isPresent ? 'is not removed' : absence}: ${describeCall(missed)} was acknowledged, ` +
    `but the ${isFinal(read, history) ? 'final' : 'later'} ${describeCall(read)} ${isPresent ? 'has' : 'lacks'} it`;
  return { because, wrong: read, related: [missed, ...superseded.slice(0, 1)] };
}

/** Where either an add or a removal may win, the same one must win at all nodes. */
function compareFinalReads({ read, history }: JudgedRead, item: Item, isPresent: boolean): Anomaly | undefined {
  if (!isFinal(read, history)) return undefined;
  const [first, wasPresent] = (item.final ??= [read.index, isPresent]);
  if (wasPresent === isPresent) return undefined;

  // An open write may take effect between two final reads.
  const writes = item.writes.map((write) => history.calls[write]!).filter((write) => mayShow(read, write));
  if (!writes.every((write) => isAcknowledgedBy(write, history.settledTick))) return undefined;

  const other = history.calls[first]!;
  const [having, lacking] = isPresent ? [read, other] : [other, read];
  const because = `has diverged: the final ${describeCall(having)} has it, and ${describeCall(lacking)} lacks it`;
  return { because, wrong: read, related: [other, ...writes.toReversed()] };
}
