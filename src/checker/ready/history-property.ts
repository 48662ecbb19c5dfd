/**
 * Makes a property of a checker: follows the calls of a run, and hands those of each key to the checker.
 *
 * A read is judged as soon as it ends, because a branch of a guided search has no end. A pending write may explain it,
 * so it is judged again if that write is declined. That costs at most one more look for each client.
 */
import { classifyDecline, withErrorAsDecline } from '../../faults/calls/expected-ends.ts';
import { isProbe } from '../../faults/calls/plan.ts';
import { assert } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { ensureEntry } from '../../kernel/collections/maps.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import { abridged, groupDigits, printable } from '../../kernel/text/plain-words.ts';
import { fromPlain } from '../../kernel/values/rich-values.ts';
import { HistoryRefused } from '../history/calls.ts';
import { tokenOf, tokenWords } from '../history/tokens.ts';
import { reportAnomaly } from './anomalies.ts';
import { isFinal, type Anomaly, type Call, type CallIndex, type History, type Tick } from './calls.ts';
import { isReading, type Mapping } from './mapping.ts';
import { isError, isNegative, type ResultReader } from './results.ts';

/** What the calls of one key prove. An `idle` key has nothing to lose; an `unread` one may have lost something. */
export type Evidence = 'checked' | 'idle' | 'unread';

/** The rules of a data type. `Data` is its state for one key, and `Reading` what it keeps of one read. */
export interface Checker<Data, Reading> {
  /** Why a history is vacuous. A checker with `unread` is only satisfied after the final calls. */
  readonly vacuous: { readonly idle: string; readonly unread?: string };
  start(): Data;
  /** Notes that a call begins. `value` is its item, value or amount. */
  begin(data: Data, call: Call, history: History, value: unknown): void;
  /** Notes that a call has ended, with the reason if it was not answered. */
  end?(data: Data, call: Call, history: History, reason: string): void;
  /** Notes the result of an answered read. The reading must never change. */
  read(data: Data, call: Call, history: History, result: unknown): Reading;
  judge(data: Data, call: Call, history: History, reading: Reading): Anomaly | undefined;
  conclude(data: Data, history: History): Evidence | Anomaly;
  /** What `conclude` has let pass among all keys, in words; undefined for nothing. */
  describeExcused?(all: readonly Data[], history: History): string | undefined;
}

interface KeyState<Data, Reading> {
  readonly data: Data;
  /** Each pending write, with the reads that have ended since it began. */
  readonly pendingWrites: Map<CallIndex, [CallIndex, Reading][]>;
  /** For each node that got a final read, why it has answered none; null if it has, or need not. */
  readonly finalFailures: Map<NodeId, string | null>;
}

interface State<Data, Reading> extends History {
  readonly keys: Map<string, KeyState<Data, Reading>>;
  /** The pending calls by their ids. */
  readonly pending: Map<string, CallIndex>;
  tick: Tick;
  /** Set at the first violation, and after the final calls. */
  isOver: boolean;
}

const callKinds = ['world-operation-called', 'world-operation-retried', 'world-operation-ended'] as const;
const endingKinds = ['world-settled', 'world-verified'] as const;
type Watched = ObservationOfKind<unknown, (typeof callKinds | typeof endingKinds)[number]>;

/** The lines of `operate` and the final calls count as one client, and the probes as one for each node. */
const nameScriptClient = (call: string, node: string): string => (isProbe(call) ? `probe of ${node}` : 'script');

const vacuous = (because: string): PropertyOutcome => ({ applies: false, holds: true, because });

/** A mended system may leave the one write of a shrunk file open. With an answered call, that file must pass. */
const idleOutcome = (because: string, hasAnswer: boolean): PropertyOutcome => ({
  ...vacuous(because),
  ...(hasAnswer && { isInconclusive: true }),
});

/** The `always` that a checker finds no anomaly in the calls of the mapped operations. */
export function checkerProperty<Data, Reading>(
  name: string,
  checker: Checker<Data, Reading>,
  mapping: Mapping,
  reader: ResultReader,
): Property {
  const judge = new HistoryJudge(checker, mapping, reader);
  // The state holds Maps, which checkpoints convert but the type `Value` lacks.
  const property: Property<State<Data, Reading> & ValueMap> = {
    name,
    kind: 'always',
    watches: checker.vacuous.unread === undefined ? callKinds : [...callKinds, ...endingKinds],
    start: () => startHistory<Data, Reading>() as State<Data, Reading> & ValueMap,
    observe: (state, observation) => judge.observe(state, observation as Watched),
    stateText: ({ calls }: History) => calls.map(({ called, status }) => `${called.words} ${status}`).join(', '),
  };
  return property;
}

function startHistory<Data, Reading>(): State<Data, Reading> {
  return { calls: [], settledTick: 0, keys: new Map(), pending: new Map(), tick: 0, isOver: false };
}

class HistoryJudge<Data, Reading> {
  readonly #checker: Checker<Data, Reading>;
  readonly #mapping: Mapping;
  readonly #reader: ResultReader;

  constructor(checker: Checker<Data, Reading>, mapping: Mapping, reader: ResultReader) {
    this.#checker = checker;
    this.#mapping = mapping;
    this.#reader = reader;
  }

  observe(state: State<Data, Reading>, observation: Watched): PropertyOutcome {
    if (state.isOver) return irrelevant;
    state.tick += 1;

    let outcome = irrelevant;
    try {
      if (observation.kind === 'world-operation-called') this.#begin(state, observation);
      else if (observation.kind === 'world-operation-retried') this.#noteRetry(state, observation);
      else if (observation.kind === 'world-operation-ended') outcome = this.#end(state, observation);
      else if (observation.kind === 'world-settled') state.settledTick = state.tick;
      else outcome = this.#conclude(state);
    } catch (error) {
      if (!(error instanceof HistoryRefused)) throw error;
      outcome = { applies: true, holds: false, isUndecided: true, because: `undecided: ${error.message}`, facts: [] };
    }

    state.isOver = !outcome.holds || observation.kind === 'world-verified';
    return outcome;
  }

  #begin(state: State<Data, Reading>, observation: ObservationOfKind<unknown, 'world-operation-called'>): void {
    const { call: id, client, name, input, isMalformed } = observation.data;
    const { operations, keyField } = this.#mapping;
    const operation = operations.get(name);
    if (operation === undefined || isMalformed === true) return;
    if (state.calls.length >= limits.historyCallsMax) {
      throw new HistoryRefused(`only the first ${groupDigits(limits.historyCallsMax)} calls were judged: make fewer`);
    }

    const { verb, valueField } = operation;
    const written = valueField === undefined ? undefined : fromPlain(input[valueField]);
    const key = keyField === undefined ? '' : tokenOf(fromPlain(input[keyField]));
    const value = valueField === undefined ? '' : this.#reader.tokenOf(written);
    const call: Call = {
      index: state.calls.length,
      client: client === id ? nameScriptClient(id, observation.node) : client,
      node: observation.node,
      verb,
      key,
      value,
      called: factOf(observation, tokenWords(`${name}(${[key, value].filter((part) => part !== '').join(', ')})`)),
      beginTick: state.tick,
      status: 'pending',
      endTick: 0,
      ended: null,
    };
    state.calls.push(call);
    state.pending.set(id, call.index);

    const keyState = ensureEntry(state.keys, key, () => ({
      data: this.#checker.start(),
      pendingWrites: new Map(),
      finalFailures: new Map(),
    }));
    if (!isReading(verb)) keyState.pendingWrites.set(call.index, []);
    this.#checker.begin(keyState.data, call, state, written);
  }

  #noteRetry(state: State<Data, Reading>, { data }: ObservationOfKind<unknown, 'world-operation-retried'>): void {
    const call = state.calls[state.pending.get(data.call) ?? -1];
    if (call !== undefined && data.outcome === 'unknown') call.retryReason ??= printable(abridged(data.reason, 200));
  }

  #end(state: State<Data, Reading>, observation: ObservationOfKind<unknown, 'world-operation-ended'>): PropertyOutcome {
    const { call: id, outcome, reason = '' } = observation.data;
    const call = state.calls[state.pending.get(id) ?? -1];
    if (call === undefined) return irrelevant;
    assert(call.status === 'pending', 'a call ends once');
    state.pending.delete(id);

    const checker = this.#checker;
    const { data, pendingWrites, finalFailures } = state.keys.get(call.key)!;
    const result = fromPlain(observation.data.result ?? null);
    if (outcome === 'answered') call.status = reportsFailure(call, result) ? 'open' : 'acknowledged';
    else call.status = outcome === 'declined' ? 'declined' : 'open';
    const hasRead = call.status === 'acknowledged' && isReading(call.verb);
    call.node = observation.node;
    call.endTick = state.tick;
    call.ended = factOf(observation, hasRead ? tokenWords(tokenOf(result)) : '');
    checker.end?.(data, call, state, reason);
    if (isFinal(call, state) && isReading(call.verb) && finalFailures.get(call.node) !== null) {
      finalFailures.set(call.node, hasRead ? null : explainUnread(call, withErrorAsDecline(observation.data).reason));
    }

    const due = call.status === 'declined' ? (pendingWrites.get(call.index) ?? []) : [];
    pendingWrites.delete(call.index);
    if (hasRead) {
      const reading = checker.read(data, call, state, result);
      for (const reads of [due, ...pendingWrites.values()]) reads.push([call.index, reading]);
    }
    for (const [read, reading] of due) {
      const anomaly = checker.judge(data, state.calls[read]!, state, reading);
      if (anomaly !== undefined) return reportAnomaly({ ...anomaly, related: [call, ...anomaly.related] });
    }

    if (checker.vacuous.unread !== undefined) return vacuous('the run ended before its final calls did');
    return hasRead && checker.conclude(data, state) === 'checked'
      ? satisfied
      : idleOutcome(checker.vacuous.idle, hasRead);
  }

  #conclude(state: State<Data, Reading>): PropertyOutcome {
    const { idle, unread } = this.#checker.vacuous;
    let unreadKey: string | undefined;
    let unreadNode: string | undefined;
    let isChecked = false;
    for (const [key, { data, finalFailures }] of state.keys) {
      const conclusion = this.#checker.conclude(data, state);
      if (typeof conclusion === 'object') return reportAnomaly(conclusion);
      if (conclusion === 'unread') unreadKey ??= key;
      if (conclusion === 'checked') isChecked = true;

      // A node that times out gets no reads of further keys, so that counts even for a key with nothing to lose.
      for (const [node, reason] of finalFailures) {
        if (reason === null || (conclusion === 'idle' && reason !== 'timedOut')) continue;
        const keyWords = key === '' ? '' : ` of ${tokenWords(key)}`;
        unreadNode ??= `${node} answered no final read${keyWords} (${printable(abridged(reason, 200))})`;
      }
    }

    const hasAnswer = state.calls.some(({ status }) => status === 'acknowledged');
    if (isChecked && unreadKey === undefined && unreadNode !== undefined) {
      return vacuous(`${unreadNode}, which may hide a loss: if it holds no copy, leave it out of \`finally.verify\``);
    }
    const excused = this.#checker.describeExcused?.(
      Array.from(state.keys.values(), ({ data }) => data),
      state,
    );
    const passed = excused === undefined ? satisfied : { ...satisfied, excused };
    if (unreadKey === undefined) return isChecked ? passed : idleOutcome(idle, hasAnswer);
    return vacuous(`${unreadKey === '' ? '' : `for the key ${tokenWords(unreadKey)}, `}${unread}`);
  }
}

/** The reason for which a final read showed nothing; null for a redirect, and for a dequeue that found nothing. */
function explainUnread({ verb }: Call, reason = 'error'): string | null {
  const meaning = classifyDecline(reason);
  return meaning === 'redirect' || (meaning === 'absence' && verb === 'dequeue') ? null : reason;
}

/**
 * Whether an answer reports a failure in place of declining the call. For a dequeue, such an answer may mean `empty`.
 */
function reportsFailure({ verb }: Call, result: unknown): boolean {
  if (!isReading(verb)) return isNegative(verb, result);
  return verb !== 'dequeue' && isError(result);
}
