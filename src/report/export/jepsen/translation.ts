/** Translates calls into the `:f` and `:value` that a model of Jepsen, Knossos or Elle expects. */
import { HistoryRefused } from '../../../checker/history/calls.ts';
import { tokenOf } from '../../../checker/history/tokens.ts';
import type { Mapping, MappingOptions, SpellOption, Verb } from '../../../checker/ready/mapping.ts';
import {
  hasSwapped,
  isError,
  isNegative,
  parseNumber,
  parseText,
  ResultReader,
} from '../../../checker/ready/results.ts';
import { Keyword } from './edn.ts';
import {
  completeTransaction,
  isAborted,
  parseTransaction,
  type CallInput,
  type MicroOperation,
} from './transactions.ts';

/** The models of `--model`. `calls` keeps the names, inputs and results as they are. */
export type JepsenModel = 'rw-register' | 'list-append' | 'cas-register' | 'set' | 'counter' | 'queue' | 'calls';

/** The options of a ready checker or of `linearizable`, as far as an export reads them. */
export type TranslationOptions = MappingOptions & { readonly initial?: unknown; readonly empty?: unknown };

/** How an answered call ends. Without a value, it keeps that of its invocation. */
export type Completion = { readonly type: 'ok' | 'fail' | 'info'; readonly value?: unknown };

/** A call in Jepsen's terms. */
export interface Invocation {
  readonly f: string;
  readonly value: unknown;
  complete(result: unknown): Completion;
}

/** What a translation is made from. */
export interface TranslationPlan {
  readonly model: JepsenModel;
  readonly mapping: Mapping;
  readonly options: TranslationOptions;
  /** The operations that are transactions. */
  readonly transactions: ReadonlySet<string>;
  /** The only key to export. */
  readonly key: string | undefined;
}

/** Spells an option as a flag of `orrery export`. */
export const spellFlag: SpellOption = (name, value) => `--with ${name}=${value}`;

/** Whether a model is one of Elle's, whose operations are transactions. */
export const isElleModel = (model: JepsenModel): boolean => model === 'rw-register' || model === 'list-append';

const withKeywords = (steps: readonly MicroOperation[]): unknown[] =>
  steps.map(([f, key, value]) => [new Keyword(f), key, value]);

/** Translates the calls of one history, in their order. It throws `HistoryRefused` where the model does not fit. */
export class Translation {
  /** Why the history is not what its checker assumes. */
  readonly doubts = new Set<string>();
  readonly #plan: TranslationPlan;
  readonly #reader: ResultReader;
  /** The tokens of the written values, and of each with its key. */
  readonly #values = new Set<string>();
  readonly #writes = new Set<string>();
  #keyType: string | undefined;

  constructor(plan: TranslationPlan) {
    this.#plan = plan;
    this.#reader = new ResultReader(plan.mapping, spellFlag, true);
  }

  /** Undefined for a call that is left out. */
  invoke(name: string, input: CallInput): Invocation | undefined {
    const { model, mapping, transactions, options, key: onlyKey } = this.#plan;
    if ([options.ignore].flat().includes(name)) return undefined;
    if (model === 'calls') return { f: name, value: input, complete: (value) => ({ type: 'ok', value }) };
    if (transactions.has(name)) return this.#invokeTransaction(name, input);
    const operation = mapping.operations.get(name);
    if (operation === undefined || operation.verb === 'ack' || operation.verb === 'contains') return undefined;

    const { verb, valueField, fromField } = operation;
    const [key, value, from] = [mapping.keyField, valueField, fromField].map((field) =>
      field === undefined ? null : (input[field] ?? null),
    );
    if (valueField !== undefined) this.#values.add(tokenOf(value));
    if (isElleModel(model)) {
      return this.#invokeAsTransaction(verb, mapping.keyField === undefined ? 0 : key, value, from);
    }

    const plain = this.#invokePlain(verb, value, from);
    if (mapping.keyField === undefined) return plain;
    if (onlyKey !== undefined) return String(key) === onlyKey ? plain : undefined;
    const complete = (result: unknown): Completion => {
      const { type, value: completed = plain.value } = plain.complete(result);
      return { type, value: [key, completed] };
    };
    return { f: plain.f, value: [key, plain.value], complete };
  }

  #invokePlain(verb: Verb, value: unknown, from: unknown): Invocation {
    if (verb === 'dequeue') return { f: verb, value: null, complete: (result) => this.#completeDequeue(result) };
    if (verb === 'read') {
      return {
        f: verb,
        value: null,
        complete: (result) => (isError(result) ? { type: 'fail' } : { type: 'ok', value: this.#read(result) }),
      };
    }

    const complete = (result: unknown): Completion => {
      if (verb === 'cas' && hasSwapped(result) === false) return { type: 'fail' };
      return { type: isNegative(verb, result) ? 'info' : 'ok' };
    };
    if (verb === 'cas') return { f: verb, value: [this.#orNil(from), this.#orNil(value)], complete };
    if (verb === 'write' || verb === 'delete') return { f: 'write', value: this.#orNil(value), complete };
    if (verb === 'remove') this.doubts.add("it has removals, which Jepsen's checkers of sets take for losses");
    if (this.#plan.model !== 'counter') return { f: verb, value, complete };

    const amount = parseNumber(value ?? 1);
    if (amount === undefined) throw new HistoryRefused(`the amount ${tokenOf(value)} is no number`);
    const signed = verb === 'subtract' ? -amount : amount;
    if (signed < 0) this.doubts.add("it has decrements, which Jepsen's checker of counters refuses");
    return { f: 'add', value: signed, complete };
  }

  #completeDequeue(result: unknown): Completion {
    const { items } = this.#reader.readDelivery(result, this.#isWritten, this.#plan.options.empty);
    if (items.length > 1) throw new HistoryRefused("a dequeue returned several items, and Jepsen's takes one");
    return items.length === 0 ? { type: 'fail' } : { type: 'ok', value: this.#asWritten(items[0]) };
  }

  #read(result: unknown): unknown {
    const { model, options } = this.#plan;
    if (model === 'counter') {
      // Jepsen's counters start at 0.
      const initial = parseNumber(options.initial) ?? 0;
      return (this.#reader.readNumber(result) ?? initial) - initial;
    }
    if (model === 'set' || model === 'list-append') {
      return this.#reader.readList(result, this.#isWritten).map((item) => this.#asWritten(item));
    }
    return this.#orNil(this.#asWritten(this.#reader.readValue(result, this.#isWritten)));
  }

  /** A call on one key, as a transaction. A swap that succeeds has read its old value. */
  #invokeAsTransaction(verb: Verb, key: unknown, value: unknown, from: unknown): Invocation {
    if (verb === 'remove') throw new HistoryRefused('list-append has no removals');
    const plain = this.#invokePlain(verb, value, from);
    const stepsWith = (read: unknown): MicroOperation[] => {
      if (verb === 'read') return [['r', key, read]];
      const write: MicroOperation = [verb === 'add' ? 'append' : 'w', key, value];
      return verb === 'cas' ? [['r', key, read], write] : [write];
    };
    this.#noteSteps(stepsWith(null));

    const complete = (result: unknown): Completion => {
      const { type, value: read = this.#orNil(from) } = plain.complete(result);
      return type === 'ok' ? { type, value: withKeywords(stepsWith(read)) } : { type };
    };
    return { f: 'txn', value: withKeywords(stepsWith(null)), complete };
  }

  #invokeTransaction(name: string, input: CallInput): Invocation {
    const steps = parseTransaction(input) ?? [];
    const hasList = Object.values(input)
      .map(parseText)
      .some((field) => Array.isArray(field) && field.length > 0);
    if (steps.length === 0 && hasList) throw new HistoryRefused(`a step of ${name} is no read, write or append`);
    this.#noteSteps(steps);

    const complete = (result: unknown): Completion => {
      if (isAborted(result)) return { type: 'fail' };
      if (isError(result)) return { type: 'info' };
      const completed = completeTransaction(steps, result, this.#plan.options.result).map(
        ([f, key, value]): MicroOperation => [f, key, f === 'r' && !this.#isWritten(value) ? this.#read(value) : value],
      );
      return { type: 'ok', value: withKeywords(completed) };
    };
    return { f: 'txn', value: withKeywords(steps), complete };
  }

  /** Holds the steps against what Elle requires. */
  #noteSteps(steps: readonly MicroOperation[]): void {
    const { model } = this.#plan;
    for (const [f, key, value] of steps) {
      this.#keyType ??= typeof key;
      if (typeof key !== this.#keyType) this.doubts.add('its keys have several types, which Elle refuses');
      if (f === 'r') continue;
      if ((f === 'append') !== (model === 'list-append')) throw new HistoryRefused(`${model} has no step :${f}`);

      const write = tokenOf([key, value]);
      this.#values.add(tokenOf(value));
      if (this.#orNil(value) === null || this.#writes.has(write)) {
        this.doubts.add('a key is deleted or gets the same value twice, and Elle needs each write to be unique');
      }
      this.#writes.add(write);
    }
  }

  readonly #isWritten = (value: unknown): boolean => this.#values.has(tokenOf(value));

  /** A value that was read, in the form in which it was written: HTTP may turn 5 into "5", or back. */
  #asWritten(value: unknown): unknown {
    const parsed = parseText(value);
    return [value, parsed, typeof parsed === 'number' ? String(parsed) : value].find(this.#isWritten) ?? value;
  }

  /** Knossos and Elle begin with nil in every register. */
  #orNil(value: unknown): unknown {
    const { initial } = this.#plan.options;
    if (initial !== undefined) return tokenOf(value) === tokenOf(initial) ? null : value;
    return ['""', '0', 'false', '[]'].includes(tokenOf(value)) && !this.#isWritten(value) ? null : value;
  }
}
