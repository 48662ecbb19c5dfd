/** Runs a user's sequential model. Each of its functions gets copies, so it may change what it is given. */
import type { SequentialModel } from '../../authoring/actors/handlers/sequential-model.ts';
import { limits } from '../../kernel/limits.ts';
import { aValue, callUser, isObject, UserMistake, describeValue } from '../../kernel/user-code/user-calls.ts';
import { fromPlain, isRecord } from '../../kernel/values/rich-values.ts';
import { HistoryRefused, type Behaviour, type Call, type HistoryModel, type Machine } from './calls.ts';
import type { OperationsByName } from './store-mapping.ts';
import { shortened, textOf, tokenOf, tokenWords } from './tokens.ts';

type Applied = ReturnType<Behaviour['apply']>;

/** Running the model costs the time and memory of many steps of the search, and more for a large state. */
const stepsPerApply = 12;
const lettersPerStep = 16;

/** How many of its latest answers a model has to repeat before a violation is reported. */
const repeatedAnswersMax = 64;

const remedy = 'give the model a `partition` or `overwrites`, or use fewer clients, calls or faults';

/** Adapts a user's sequential model to the search, for those of its operations that the roles offer. */
export function ownModel(model: SequentialModel, offered: OperationsByName): HistoryModel {
  const { partition, unchecked = [] } = model;
  return {
    names: Object.keys(model.apply).filter((name) => offered.has(name)),
    isReadOnly: Object.keys(model.apply).every((name) => offered.get(name)?.changes !== true),
    keptInput: (_name, input) => input,
    keptResult: (name, result) => (unchecked.includes(name) ? null : tokenOf(fromPlain(result))),
    partOf(call) {
      if (partition === undefined) return '';
      const ask = (): unknown => Reflect.apply(partition, model, [inputOf(call), call.name]);
      return unlessMalformed(call, () => tokenOf(callUser('`partition` of the sequential model', ask, aValue)));
    },
    newMachine: () => new OwnMachine(model, offered),
    ...(partition && { newUnpartitioned: () => new OwnMachine({ ...model, overwrites: [] }, offered) }),
    newCopy() {
      const state = copyValue(model.state);
      return (call) => unlessMalformed(call, () => applyTo(state, model, call));
    },
    argumentWords: ({ name, input }) =>
      // Another version of the role may have other fields.
      [...new Set([...Object.keys(offered.get(name)!.input.fields), ...Object.keys(input)])]
        .filter((field) => Object.hasOwn(input, field))
        .map((field) => tokenWords(tokenOf(fromPlain(input[field]))))
        .join(', '),
    remedy,
  };
}

const inputOf = ({ input }: Call): unknown => copyValue(fromPlain(input));

const applyWords = (name: string): string => `\`apply.${name}\` of the sequential model`;

const applyTo = (state: unknown, { apply }: SequentialModel, call: Call): unknown =>
  callUser(applyWords(call.name), () => Reflect.apply(apply[call.name]!, apply, [inputOf(call), state]));

/** The input of a call that was not answered may be malformed, and a model need not cope with it. */
function unlessMalformed<Answer>({ end }: Call, ask: () => Answer): Answer | undefined {
  try {
    return ask();
  } catch (error) {
    if (error instanceof UserMistake && error.cause !== undefined && end?.isDeclined !== false) return undefined;
    throw error;
  }
}

class OwnMachine implements Machine {
  readonly start: string;
  readonly #model: SequentialModel;
  readonly #offered: OperationsByName;
  readonly #states = new Map<string, unknown>();
  /** By the likeness of a call, then by the state before it. */
  readonly #applied = new Map<string, Map<string, Applied>>();
  readonly #likenesses = new Map<Call['input'], string>();
  readonly #latest: { readonly call: Call; readonly before: string; readonly after: Applied }[] = [];
  #stateLetters = 0;

  constructor(model: SequentialModel, offered: OperationsByName) {
    this.#model = model;
    this.#offered = offered;
    this.start = this.#keep(copyValue(model.state));
  }

  behavioursOf(calls: readonly Call[]): Behaviour[] {
    return calls.map((call) => {
      const { name, input, end } = call;
      if (!this.#likenesses.has(input)) this.#likenesses.set(input, shortened(textOf(input, 'sorted')));
      const likeness = `${name} ${this.#likenesses.get(input)}`;
      const apply = (state: string): Applied =>
        unlessMalformed(call, () => this.#remembered(call, likeness, state)) ?? { state, result: '' };
      if (!this.#offered.get(name)!.changes) return { effect: 'reads', likeness, apply };
      if (this.#model.overwrites?.includes(name) !== true) return { effect: 'changes', likeness, apply };
      const { steps: _, ...written } = apply(this.start);
      // An overwrite with a wrong result must not pass as one that another has hidden.
      const isRight = written.result !== '' && (end?.result ?? written.result) === written.result;
      if (!isRight) return { effect: 'changes', likeness, apply };
      // The answered calls test the declaration. Open ones are tried in far more states.
      return { effect: 'overwrites', likeness, apply: end === null ? () => written : apply };
    });
  }

  checkPurity(calls: readonly Call[]): void {
    this.#repeatAnswers();
    // Data outside the state may be left from an earlier history, and show only when other calls change it.
    for (const call of calls.slice(-repeatedAnswersMax).toReversed()) {
      unlessMalformed({ ...call, end: null }, () => applyTo(copyValue(this.#model.state), this.#model, call));
    }
    this.#repeatAnswers();
  }

  #repeatAnswers(): void {
    for (const { call, before, after } of this.#latest.toReversed()) {
      const draft = copyValue(this.#states.get(before));
      const returned = applyTo(draft, this.#model, call);
      const isSameResult = this.#model.unchecked?.includes(call.name) === true || tokenOf(returned) === after.result;
      if (isSameResult && shortened(textOf(draft, 'in order')) === after.state) continue;
      const results = `returned ${tokenWords(after.result)} and then ${tokenWords(tokenOf(returned))}`;
      throw new UserMistake(
        `${applyWords(call.name)} ${isSameResult ? 'left two different states' : results} for the same state and ` +
          'input: keep all data in `state`, its second argument, and use no outer variable, clock or random number',
      );
    }
  }

  #remembered(call: Call, likeness: string, before: string): Applied {
    const known = this.#applied.get(likeness) ?? new Map<string, Applied>();
    const remembered = known.get(before);
    if (remembered !== undefined) return remembered;
    const lettersBefore = this.#stateLetters;
    const after = this.#apply(call, before, known.get(this.start));
    this.#applied.set(likeness, known.set(before, after));
    if (this.#latest.push({ call, before, after }) > repeatedAnswersMax) this.#latest.shift();
    return { ...after, steps: stepsPerApply + Math.floor((this.#stateLetters - lettersBefore) / lettersPerStep) };
  }

  #apply(call: Call, before: string, fromStart: Applied | undefined): Applied {
    const { name } = call;
    const { overwrites = [], unchecked = [] } = this.#model;
    const what = applyWords(name);
    const draft = copyValue(this.#states.get(before));
    const returned = applyTo(draft, this.#model, call);
    const state = this.#keep(draft);
    const result = tokenOf(unchecked.includes(name) ? null : returned);
    if (state !== before && !this.#offered.get(name)!.changes) {
      throw new UserMistake(`${what} changed the state, but the role declares ${name} with changes: false`);
    }
    const differs = fromStart !== undefined && (fromStart.state !== state || fromStart.result !== result);
    if (differs && overwrites.includes(name)) {
      throw new UserMistake(`${what} depends on the state before it: take ${name} out of \`overwrites\``);
    }
    return { state, result };
  }

  #keep(state: unknown): string {
    const text = textOf(state, 'in order');
    this.#stateLetters += text.length;
    if (this.#stateLetters > limits.modelStateLettersMax) {
      throw new HistoryRefused(`the states of the model are too large or too many: ${remedy}`);
    }
    const token = shortened(text);
    if (!this.#states.has(token)) this.#states.set(token, state);
    return token;
  }
}

/** A deep copy that shares its texts, unlike `structuredClone`. */
function copyValue(value: unknown): unknown {
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map(copyValue);
  if (value instanceof Map) return new Map([...value].map(([key, part]) => [copyValue(key), copyValue(part)]));
  if (value instanceof Set) return new Set([...value].map(copyValue));
  if (ArrayBuffer.isView(value)) return structuredClone(value);
  if (!isRecord(value)) {
    throw new UserMistake(
      `the state of the sequential model holds ${describeValue(value)}: use plain objects, Map or Set`,
    );
  }
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copyValue(part)]));
}
