/**
 * Guards a user's model: checks its parts once, and the answer of every call.
 *
 * The first calls also compare their state before and after, which names the function that changed it. Later changes
 * are found by the explorers, which take a state's fingerprint again when they leave it. A function that only
 * reorders arrays is accepted: from then on every call is compared, and the order is put back.
 */
import { checkKind, forgetStrayViolation, refuseStrayViolation } from '../kernel/properties.ts';
import { editDistance } from '../kernel/text/misspelt.ts';
import {
  aBoolean,
  aNumber,
  anArray,
  anObject,
  aString,
  aValue,
  callUser,
  checkAnswer,
  isObject,
  thrownBy,
  UserMistake,
  describeValue,
  warnOnce,
  withCheckedCalls,
  type Expected,
} from '../kernel/user-code/user-calls.ts';
import { ordersIn, restoreOrders } from './array-orders.ts';
import type { Model, ModelProperty, Reduction, Symmetry } from './model.ts';
import { changedState, contentsOf, writeState } from './state-words.ts';
import { compareWords, WordWriter } from './words.ts';

/** Each function of a model has its state compared in this many calls. */
const comparedCallsMax = 2_000;

const actionsTitle = '`actions` of the model';

const aState: Expected = { words: 'a state', accepts: aValue.accepts };
const aSuccessor: Expected = { words: 'a new state, or null if the action cannot happen', accepts: aValue.accepts };
const firstStates: Expected = {
  words: 'an array of states',
  accepts: (answer) => Array.isArray(answer) && !answer.includes(undefined),
};
/** An empty array, a function and `violated(…)` would count as true, which their author cannot have meant. */
const aCondition: Expected = {
  words: aBoolean.words,
  accepts: (answer) =>
    typeof answer !== 'function' && !Array.isArray(answer) && !(isObject(answer) && 'applies' in answer),
};

const aLook: Expected = { words: aNumber.words, accepts: (answer) => !Number.isNaN(Number(answer)) };

const defaultText = (action: unknown): string => (typeof action === 'string' ? action : contentsOf(action));

const optionalParts = ['within', 'fingerprint', 'restore', 'symmetry', 'reduction', 'describe'];

/** Throws `UserMistake` for a model with a wrong part. The functions of the result throw it for a wrong answer. */
export function checkedModel<State, Action>(given: Model<State, Action>): Model<State, Action> {
  checkParts(given);
  const { within, fingerprint, restore, symmetry, reduction, describe } = given;
  const plain = { ...given, ...(fingerprint && { fingerprint: checkedFingerprint(fingerprint.bind(given)) }) };
  const reordering = new Set<string>();
  const watch = watcherOf(plain, reordering);
  const shared = {
    ...withCheckedCalls('the model', given, { init: firstStates, actionText: aValue }),
    ...(given.actionText === undefined && { actionText: defaultText }),
    properties: given.properties.map((property) => checkedProperty(property, watch)),
    ...(within && { within: condition('`within` of the model', within.bind(given), watch) }),
  };
  if (given.immutable === true) return shared;
  return {
    ...shared,
    ...(plain.fingerprint && { fingerprint: plain.fingerprint }),
    actions: watch(actionsTitle, given.actions.bind(given), anArray),
    next: checkedNext(given, watch, reordering),
    ...(restore && {
      restore: (words) => callUser('`restore` of the model', () => restore.call(given, words), aState),
    }),
    ...(describe && { describe: watch('`describe` of the model', describe.bind(given), anObject) }),
    ...(symmetry && { symmetry: checkedSymmetry(symmetry, watch) }),
    ...(reduction && { reduction: checkedReduction(reduction, watch) }),
  };
}

function checkParts<State>(model: Model<State, unknown>): void {
  const missing = (['init', 'actions', 'next'] as const).find((name) => typeof model[name] !== 'function');
  if (missing !== undefined) {
    throw new UserMistake(`the model has no function \`${missing}\`: return one from \`build\``);
  }
  const { properties } = model;
  if (!anArray.accepts(properties) || !properties.every((property) => anObject.accepts(property))) {
    throw new UserMistake('`properties` of the model must be an array of { name, kind, holds }');
  }
  for (const [index, { name, kind, holds }] of properties.entries()) {
    checkKind(name, kind);
    if (typeof holds !== 'function') {
      throw new UserMistake(`the expectation "${name}" has no function \`holds\`: add one`);
    }
    const namesake = properties.slice(0, index).find((other) => other.name === name);
    // Verdicts are kept by name. Of two `always`, a violation of either still fails the check.
    if (namesake === undefined || (kind === 'always' && namesake.kind === 'always')) continue;
    throw new UserMistake(`two expectations have the name "${name}", and would share one verdict: rename one`);
  }
  for (const key of Object.keys(model)) {
    const meant = optionalParts.find((part) => !(part in model) && editDistance(key, part) <= 2);
    if (meant !== undefined) warnOnce(`\`${key}\` of the model has no effect: did you mean \`${meant}\`?`);
  }
}

/** Guards a function of a state and further arguments. */
type Watch<State> = <Rest extends unknown[], Answer>(
  what: string,
  call: (state: State, ...rest: Rest) => Answer,
  expected?: Expected,
) => (state: State, ...rest: Rest) => Answer;

/** Adds to `reordering` each function that has reordered an array of a state. */
function watcherOf<State>(model: Model<State, unknown>, reordering: Set<string>): Watch<State> {
  const before = new WordWriter();
  const after = new WordWriter();
  const write = (state: State, words: WordWriter): boolean => {
    words.clear();
    try {
      writeState(model, state, words);
      return true;
    } catch {
      // The states of a walk, and those outside the bounds, need no words. An explorer reports the others.
      return false;
    }
  };
  return (what, call, expected) => {
    const takesBooleans = expected?.accepts(true) === true;
    let callsLeft = model.immutable === true ? 0 : comparedCallsMax;
    return (state, ...rest) => {
      if (callsLeft <= 0 && reordering.size === 0) {
        try {
          const answer = call(state, ...rest);
          return takesBooleans && typeof answer === 'boolean' ? answer : checkAnswer(what, answer, expected);
        } catch (error) {
          throw thrownBy(what, error);
        }
      }
      callsLeft -= 1;
      const hasWords = write(state, before);
      const isUnchanged = (): boolean => write(state, after) && compareWords(before, after) === 0;
      const orders = ordersIn(state);
      const answer = callUser(what, () => call(state, ...rest), expected);
      if (!hasWords || isUnchanged()) return answer;
      const ownAnswer = restoreOrders(orders, answer);
      if (isUnchanged()) {
        if (reordering.size === 0) warnOnce(`${what} reordered an array in place, which slows the check: use toSorted`);
        reordering.add(what);
        return ownAnswer;
      }
      const isUnsteady = write(state, before) && compareWords(before, after) !== 0;
      throw changedState(isUnsteady ? '`fingerprint` of the model' : what);
    };
  };
}

/** `next` is called most often, so its later calls take a path of their own that the engine can inline. */
function checkedNext<State, Action>(
  model: Model<State, Action>,
  watch: Watch<State>,
  reordering: ReadonlySet<string>,
): typeof model.next {
  const what = '`next` of the model';
  const next = model.next.bind(model);
  const watched = watch(
    what,
    (state, action: Action) => {
      // An action may be a position in the order that `actions` made.
      if (reordering.has(actionsTitle)) model.actions(state);
      return next(state, action);
    },
    aSuccessor,
  );
  let callsLeft = comparedCallsMax;
  return (state, action) => {
    if (callsLeft > 0 || reordering.size > 0) {
      callsLeft -= 1;
      const before = contentsIfAny(action);
      const after = watched(state, action);
      // That is harmless where `actions` makes new ones each time.
      if (before !== contentsIfAny(action)) warnOnce(`${what} changed its action in place: change a copy`);
      return after;
    }
    try {
      const after = next(state, action);
      return after === undefined ? checkAnswer(what, after, aSuccessor) : after;
    } catch (error) {
      throw thrownBy(what, error);
    }
  };
}

function contentsIfAny(action: unknown): string | undefined {
  try {
    return contentsOf(action);
  } catch {
    return undefined; // It contains itself.
  }
}

type Fingerprint<State> = (state: State, words: WordWriter) => unknown;

/** A fingerprint that writes nothing would make all states one, and every `always` would hold. */
function checkedFingerprint<State>(fingerprint: Fingerprint<State>): Fingerprint<State> {
  const what = '`fingerprint` of the model';
  let wordless: string | undefined;
  return (state, words) => {
    try {
      const answer = fingerprint(state, words);
      if (answer !== undefined) checkAnswer(what, answer);
    } catch (error) {
      throw thrownBy(what, error);
    }
    if (words.length > 0) return;
    // One state may have no words, such as an empty list.
    wordless ??= contentsOf(state);
    if (wordless === contentsOf(state)) return;
    throw new UserMistake(`${what} wrote no word, so different states count as one: call words.word(…) for each field`);
  };
}

/** An answer that is no boolean counts as it does in an `if`, with a warning. */
function condition<State>(
  what: string,
  holds: (state: State) => unknown,
  watch: Watch<State>,
): (state: State) => boolean {
  const watched = watch(what, holds, aCondition);
  return (state) => {
    const answer = watched(state);
    if (typeof answer === 'boolean') return answer;
    warnOnce(
      `${what} returned ${describeValue(answer)}, which counts as ${Boolean(answer)}: return true or false`,
      what,
    );
    return Boolean(answer);
  };
}

function checkedProperty<State>(property: ModelProperty<State>, watch: Watch<State>): ModelProperty<State> {
  const { name, kind, because, awaits } = property;
  const whose = `of the expectation "${name}"`;
  const what = `\`holds\` ${whose}`;
  const holds = (state: State): boolean => {
    forgetStrayViolation();
    const answer = property.holds(state);
    if (answer === true) refuseStrayViolation(what, 'return false');
    return answer;
  };
  return {
    ...property,
    holds: kind === 'always' ? watch(what, holds, aBoolean) : condition(what, holds, watch),
    ...(because && { because: watch(`\`because\` ${whose}`, because.bind(property), aString) }),
    ...(awaits && { awaits: watch(`\`awaits\` ${whose}`, awaits.bind(property)) }),
  };
}

function checkedSymmetry<State>(symmetry: Symmetry<State>, watch: Watch<State>): Symmetry<State> {
  const { renamed, look, fingerprintRenamed } = symmetry;
  if (typeof renamed !== 'function') throw new UserMistake('the symmetry has no function `renamed`: add one');
  return {
    ...symmetry,
    renamed: watch('`renamed` of the symmetry', renamed.bind(symmetry), aState),
    ...(look && { look: watch('`look` of the symmetry', look.bind(symmetry), aLook) }),
    ...(fingerprintRenamed && {
      fingerprintRenamed: watch('`fingerprintRenamed` of the symmetry', fingerprintRenamed.bind(symmetry)),
    }),
  };
}

function checkedReduction<State, Action>(reduction: Reduction<State, Action>, watch: Watch<State>): typeof reduction {
  const aGroup: Expected = {
    words: 'a position in `groups`',
    accepts: (answer) => typeof answer === 'number' && answer in reduction.groups,
  };
  return {
    groups: reduction.groups,
    groupOf: (action) => callUser('`groupOf` of the reduction', () => reduction.groupOf(action), aGroup),
    awaits: watch('`awaits` of the reduction', (state, group: number) => reduction.awaits(state, group), anArray),
  };
}
