/** Judges the reads of a counter, after Jepsen's `counter`: each lies between what must and what may have counted. */
import { HistoryRefused } from '../history/calls.ts';
import { describeCall } from './anomalies.ts';
import { isAcknowledgedBy, isFinal, mayShow, type Anomaly, type Call, type CallIndex, type History } from './calls.ts';
import type { Checker } from './history-property.ts';
import { parseNumber, type ResultReader } from './results.ts';

/** The sum of the positive amounts of some calls, and that of the negative ones. */
type Sums = { readonly up: number; readonly down: number };

interface CounterData {
  /** The signed amount of each write whose input is a number. */
  readonly amounts: Map<CallIndex, number>;
  readonly pendingWrites: Set<CallIndex>;
  /** The sums of the writes that have ended and were not declined. */
  possible: Sums;
  /** The sums of the acknowledged writes that a final read must count. */
  certain: Sums;
  /** For each pending read, the writes that it must count. */
  readonly required: Map<CallIndex, Sums>;
  hasFractions: boolean;
  hasFinalRead: boolean;
}

interface Reading {
  readonly value: number;
  readonly required: Sums;
  readonly possible: Sums;
  readonly pendingWrites: readonly CallIndex[];
}

/** The options of `always: counter`, besides the mapping. */
export interface CounterOptions {
  readonly staleReads?: boolean;
  readonly initial?: number;
}

/** If the open calls allow more totals, a final read is only held to its bounds. */
const totalsMax = 1_024;
/** Sums of fractions, or beyond 2⁵³, depend on their order. They may be off by this share of all amounts. */
const roundingShare = 1e-9;

const noSums: Sums = { up: 0, down: 0 };
const addAmount = ({ up, down }: Sums, amount: number): Sums => ({
  up: up + Math.max(amount, 0),
  down: down + Math.min(amount, 0),
});

/** The checker of `always: counter`. */
export function counterChecker(reader: ResultReader, options: CounterOptions): Checker<CounterData, Reading> {
  const { staleReads = true, initial = 0 } = options;
  return {
    vacuous: {
      idle: 'no change of the counter was acknowledged, so none could be lost',
      unread: 'no final read was answered that could have shown a lost change',
    },
    start: () => ({
      amounts: new Map(),
      pendingWrites: new Set(),
      possible: noSums,
      certain: noSums,
      required: new Map(),
      hasFractions: !Number.isInteger(initial),
      hasFinalRead: false,
    }),
    begin(data, call, history, value) {
      if (call.verb === 'read') {
        data.required.set(call.index, staleReads && !isFinal(call, history) ? noSums : data.certain);
        return;
      }
      const amount = parseNumber(value ?? 1);
      if (amount === undefined) return;
      data.amounts.set(call.index, call.verb === 'subtract' ? -amount : amount);
      data.pendingWrites.add(call.index);
      data.hasFractions ||= !Number.isInteger(amount);
    },
    end(data, call, { settledTick }) {
      data.pendingWrites.delete(call.index);
      if (call.status !== 'acknowledged') data.required.delete(call.index);
      if (call.verb === 'read' || call.status === 'declined') return;

      const amount = data.amounts.get(call.index) ?? refuseAmount(call);
      data.possible = addAmount(data.possible, amount);
      const isCertain = call.status === 'acknowledged' && (settledTick === 0 || !staleReads);
      if (isCertain) data.certain = addAmount(data.certain, amount);
    },
    read(data, read, history, result) {
      const required = data.required.get(read.index)!;
      data.required.delete(read.index);
      data.hasFinalRead ||= isFinal(read, history);
      const value = reader.readNumber(result) ?? initial;
      return { value, required, possible: data.possible, pendingWrites: [...data.pendingWrites] };
    },
    judge: (data, read, history, reading) =>
      judgeBounds(data, read, history, reading, initial) ?? judgeFinalTotal(data, read, history, reading, initial),
    conclude({ certain, hasFinalRead }) {
      if (certain.up === 0 && certain.down === 0) return 'idle';
      return hasFinalRead ? 'checked' : 'unread';
    },
  };
}

function refuseAmount({ called }: Call): never {
  throw new HistoryRefused(
    `the amount of ${called.words} is no number: declare its field as one, for a program under \`integers\``,
  );
}

function toleranceOf({ hasFractions }: CounterData, { up, down }: Sums, initial: number): number {
  const magnitude = Math.abs(initial) + up - down;
  return hasFractions || magnitude > Number.MAX_SAFE_INTEGER ? magnitude * roundingShare : 0;
}

function judgeBounds(
  data: CounterData,
  read: Call,
  history: History,
  reading: Reading,
  initial: number,
): Anomaly | undefined {
  const { value, required } = reading;
  const possible = reading.pendingWrites
    .filter((write) => mayShow(read, history.calls[write]!))
    .reduce((sums, write) => addAmount(sums, data.amounts.get(write)!), reading.possible);

  const lowest = initial + required.up + possible.down;
  const highest = initial + possible.up + required.down;
  const tolerance = toleranceOf(data, possible, initial);
  if (value >= lowest - tolerance && value <= highest + tolerance) return undefined;

  const isLow = value < lowest;
  const bound = isLow ? lowest : highest;
  const qualifier = isLow ? 'at least ' : 'at most ';
  const because =
    `the counter is too ${isLow ? 'low' : 'high'}: ${isFinal(read, history) ? 'the final ' : ''}` +
    `${describeCall(read)} returned ${value}, but the calls add up to ${lowest === highest ? '' : qualifier}${bound}`;
  const related = rankWrites(data, read, history, value - bound);
  // The checker cannot see an amount that is fixed in a request's body.
  const mayLackAmounts = !isLow && related.length > 0 && related.every((write) => write.value === '');
  const remark = mayLackAmounts ? ' (a call without an amount in its input counts 1)' : '';
  return { because: because + remark, wrong: read, related };
}

/** An open call counts whole or not at all, so not every value within the bounds is possible. */
function judgeFinalTotal(
  data: CounterData,
  read: Call,
  history: History,
  reading: Reading,
  initial: number,
): Anomaly | undefined {
  if (!isFinal(read, history) || toleranceOf(data, reading.possible, initial) > 0) return undefined;

  let acknowledged = initial;
  const open: Call[] = [];
  const totals = new Set([0]);
  for (const [index, amount] of data.amounts) {
    const write = history.calls[index]!;
    if (isAcknowledgedBy(write, history.settledTick)) acknowledged += amount;
    else if (mayShow(read, write) && amount !== 0) {
      open.push(write);
      for (const total of Array.from(totals)) totals.add(total + amount);
      if (totals.size > totalsMax) return undefined;
    }
  }
  if (totals.has(reading.value - acknowledged)) return undefined;

  const because =
    `the counter is wrong: the final ${describeCall(read)} returned ${reading.value}, but the acknowledged calls ` +
    `add up to ${acknowledged}, and no choice of the open ones makes the difference`;
  return { because, wrong: read, related: open };
}

/** The acknowledged writes that overlap another one, as those of a lost update do. `writes` are in order of their start. */
function findOverlapping(writes: readonly Call[]): Set<Call> {
  const overlapping = new Set<Call>();
  let lastToEnd: Call | undefined;
  for (const write of writes.filter(({ status }) => status === 'acknowledged')) {
    if (lastToEnd !== undefined && write.beginTick < lastToEnd.endTick) overlapping.add(lastToEnd).add(write);
    if (write.endTick > (lastToEnd?.endTick ?? 0)) lastToEnd = write;
  }
  return overlapping;
}

/**
 * The writes before a wrong read: first those whose amount is the size of the error, then those that a race may have
 * lost, and then the latest.
 */
function rankWrites({ amounts }: CounterData, read: Call, { calls }: History, error: number): Call[] {
  const writes = [...amounts.keys()].map((index) => calls[index]!).filter(({ beginTick }) => beginTick < read.endTick);
  const overlapping = findOverlapping(writes);
  const fit = ({ index }: Call): number => Number(Math.abs(amounts.get(index)!) === Math.abs(error));
  const race = (write: Call): number => Number(overlapping.has(write) && amounts.get(write.index)! * error < 0);
  return writes.sort((a, b) => fit(b) - fit(a) || race(b) - race(a) || b.index - a.index);
}
