/**
 * Properties as data: always, sometimes, eventually.
 *
 * A property folds over observations: the observations that nodes make by `record`, and the world's own observations,
 * whose kinds begin with `world-`. Its state is a plain value that only the property changes, so that a checkpoint can
 * carry it. A property never acts on anything.
 */
import type { Value, ValueMap } from './codec.ts';
import type { NodeId } from './ids.ts';
import type { Micros } from './time.ts';
import { isLostFailure, watchEvery } from './user-code/dropped-violations.ts';
import { callUser, isPromise, UserMistake, describeValue, warnOnce } from './user-code/user-calls.ts';
import type { CallTimeline } from './verdicts/call-timeline.ts';
import type { WorldData } from './verdicts/world-kinds.ts';

/** One fact that a node or the world observed. */
export interface Observation<Kind extends string = string, Data = ValueMap> {
  readonly sequence: number;
  readonly at: Micros;
  /** The node that made the observation; empty for the world itself. */
  readonly node: NodeId;
  readonly role: string;
  /** Whether the node plays its role unaltered; observations of an adversary do not count. */
  readonly honest: boolean;
  readonly kind: Kind;
  readonly data: Data;
}

/** A fact named in a verdict: node, time and observation, in words. */
export interface Fact {
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  readonly words: string;
}

/**
 * What an observation did to a property.
 * - `applies`: its antecedent fired, so that it was not vacuous. Otherwise `because` may say what is missing.
 * - `holds`: an `always` that applies and does not hold is violated; a `sometimes` or `eventually`
 *   that holds is fulfilled.
 * - `expired`: an `eventually` that can no longer be fulfilled in its bound.
 */
export interface PropertyOutcome {
  readonly applies: boolean;
  readonly holds: boolean;
  readonly expired?: boolean;
  readonly because?: string;
  readonly facts?: readonly Fact[];
  /** The observation at which the property failed, if that is earlier than the current observation. */
  readonly failedAt?: Fact;
  /** Whether the property could not tell if it holds. The verdict is then `bounded`. */
  readonly isUndecided?: boolean;
  /**
   * For an `always` that does not apply: calls were answered, but could not have violated it. A run with a workload is
   * then `vacuous`. A run with only written calls passes with a remark, as the scenario of a fixed bug must. An
   * `eventually` that ends inconclusive always makes the run `vacuous`.
   */
  readonly isInconclusive?: boolean;
  /** @internal For a property that holds: an exception that it had to tolerate. The verdict names it. */
  readonly excused?: string;
  /** @internal The start of `because` that identifies a violation. Violations with equal signatures are one failure. */
  readonly signature?: string;
  /** @internal The class of a violation, where it is not `fail`. */
  readonly verdict?: 'crash' | 'nondeterministic';
  /** The calls of operations that conflict. */
  readonly timeline?: CallTimeline;
}

export type PropertyKind = 'always' | 'sometimes' | 'eventually';

/** Throws if a property's `kind` is mistyped, because such a property would never be judged. */
export function checkKind(name: string, kind: unknown): void {
  if (kind === 'always' || kind === 'sometimes' || kind === 'eventually') return;
  const remedy = "write 'always', 'sometimes' or 'eventually'";
  throw new UserMistake(`\`kind\` of the expectation "${name}" is ${describeValue(kind)}: ${remedy}`);
}

/** A claim about a run, as a fold over its observations. `always`, `sometimes` and `eventually` make one. */
export interface Property<State extends Value = Value> {
  /** The property as a sentence, as scenarios and verdicts show it. */
  readonly name: string;
  /** A second name that scenarios may use under `expect`. Traces and verdicts use `name`. */
  readonly alias?: string;
  readonly kind: PropertyKind;
  /** The kinds of observation that the property reads. */
  readonly watches: readonly string[];
  /**
   * The kinds in `watches` for which the property names no protocol. A role must declare them, or a program print them.
   */
  readonly watchesUndeclared?: readonly string[];
  /** Whether the property also gets the observations of adversaries, which may be false. */
  readonly hearsAdversaries?: boolean;
  /** A fresh state for a run. */
  start(): State;
  /** Folds one observation; `state` is the property's own and may be changed in place. */
  observe(state: State, observation: Observation): PropertyOutcome;
  /** The state as the paths of the checker show it; JSON by default. */
  stateText?(state: State): string;
  /** Present if the property reads the states of nodes. */
  readonly overStates?: OverStates;
}

/** An honest node of a run. A late node starts only when a fault lets it join. */
export interface JudgedNode {
  readonly id: NodeId;
  readonly role: string;
  readonly isLate?: boolean;
}

/** What worlds need of a property over the states of nodes. */
export interface OverStates {
  /** The property for a run of these nodes. */
  among(nodes: readonly JudgedNode[]): Property;
  /** Whether its outcome also depends on observations, or on earlier states. */
  readonly needsHistory: boolean;
}

/** The kinds that `Data` declares, and those of the world. `Data` maps each kind to the type of its data. */
export type KindOf<Data> = keyof (Data & WorldData) & string;

/** An observation of one of these kinds. Comparing its `kind` narrows its `data`. */
export type ObservationOfKind<Data, Kind extends KindOf<Data> = KindOf<Data>> = {
  [One in Kind]: Observation<One, (Data & WorldData)[One]>;
}[Kind];

type TypedProperty<State extends Value, Data, Kind extends KindOf<Data>> = Omit<
  Property,
  'watches' | 'start' | 'observe' | 'stateText'
> & {
  readonly start: () => NoInfer<State>;
  readonly watches: readonly Kind[];
  readonly observe: (state: State, observation: ObservationOfKind<Data, NoInfer<Kind>>) => PropertyOutcome;
};

/** The result of `observing`. */
export interface Observing<Data> {
  /**
   * Gives `observe` the types of the kinds under `watches`. The state's type is inferred from the type that the result
   * is assigned to.
   */
  property<State extends Value, Kind extends KindOf<Data>>(
    definition: TypedProperty<State, Data, Kind>,
  ): Property<State>;
  /** Narrows an observation to one kind, for measures and views, which get all kinds. */
  isKind<Seen extends Pick<Observation, 'kind' | 'data'>, Kind extends KindOf<Data>>(
    observation: Seen,
    kind: Kind,
  ): observation is Seen & Pick<Observation<Kind, (Data & WorldData)[Kind]>, 'kind' | 'data'>;
}

/**
 * Reads observations with the types that `Data` declares for their kinds. It checks nothing at run time, so give the
 * same `Data` to the `Step` that makes them.
 *
 * @example
 * const { property } = observing<{ 'seats-counted': { free: number } }>();
 * const neverOverbooked: Property<null> = property({
 *   name: 'no seat is sold twice',
 *   kind: 'always',
 *   watches: ['seats-counted'],
 *   start: () => null,
 *   observe: (_, { data }) => (data.free >= 0 ? satisfied : violated(`${-data.free} seats are missing`)),
 * });
 */
export function observing<Data>(): Observing<Data>;
export function observing(): Record<keyof Observing<unknown>, unknown> {
  return {
    property: (definition: Property) => definition,
    isKind: (observation: Observation, kind: string) => observation.kind === kind,
  };
}

/** Finds the handler for an observation in a table whose entries each take the data of their own kind. */
export function handlerOf<Rest extends unknown[], Result>(
  handlers: { readonly [kind: string]: (data: never, ...rest: Rest) => Result },
  kind: string,
): ((data: ValueMap, ...rest: Rest) => Result) | undefined;
export function handlerOf(handlers: { readonly [kind: string]: unknown }, kind: string): unknown {
  return handlers[kind];
}

/** An observation as a stored run has it. */
export type SeenObservation = Pick<Observation, 'at' | 'node' | 'kind' | 'data'> & {
  /** For a scorer: false if an adversary has made the observation. */
  readonly honest?: boolean;
  /**
   * In a report in which `data.round` counts on through several jobs: the job's number, and the round's number within
   * that job.
   */
  readonly job?: { readonly number: number; readonly round: number };
};

/**
 * Computes figures at the end of a run from what several nodes observed, adversaries included, such as an attack's
 * success against the ground truth. It is given the first `limits.scoredObservationsMax` observations that it watches.
 */
export interface Scorer {
  readonly watches: readonly string[];
  /** The field that counts rounds, if the observations of a single round can be scored too. A study then has curves. */
  readonly roundField?: string;
  /** A figure that the observations do not define is left out. */
  score(observations: readonly SeenObservation[]): Readonly<Record<string, number>>;
}

/** The outcome for an observation that says nothing about the property. */
export const irrelevant: PropertyOutcome = { applies: false, holds: true };
/** The outcome for an observation at which the property holds. */
export const satisfied: PropertyOutcome = { applies: true, holds: true };
/** The outcome for an observation at which a `sometimes` or an `eventually` does not hold yet. */
export const unmet: PropertyOutcome = { applies: true, holds: false };

/**
 * The fact of an observation, in words.
 *
 * @example
 * ```ts
 * import { factOf, violated, type Property } from 'orrery';
 *
 * export const noneGivesUp: Property = {
 *   name: 'no node gives up',
 *   kind: 'always',
 *   watches: ['gave-up'],
 *   start: () => null,
 *   observe: (_state, observation) => violated('a node gave up', factOf(observation, 'gave up')),
 * };
 * ```
 */
export function factOf(observation: Observation, words: string): Fact {
  return { sequence: observation.sequence, at: observation.at, node: observation.node, words };
}

/** Whether `applyProperty` is inside a property's code. */
let isObserving = false;
/**
 * The violations whose `holds` no code has read. Each has an error with the stack that made it, or `lost` if it was
 * certainly dropped.
 */
type Unread = Map<PropertyOutcome, Error | 'lost'>;
/** The unread violations that the running property's code has made. */
let unreadViolations: Unread | undefined;
/** The unread violations that other code has made since `forgetStrayViolation`. */
let strayViolations: Unread | undefined;
const strayViolationsMax = 1_000;
/** Ends the watch on `every(…)`. It is set from the first violation in a property's code until that code returns. */
let stopWatching: (() => void) | undefined;
/** Whether the code under way runs inside `tolerateStrayViolations`. */
let isTolerant = false;

/**
 * A violated `always`, with the facts that conflict. Return it: `every(…)` and `forEach(…)` would lose it.
 *
 * @example
 * ```ts
 * import { always, violated } from 'orrery';
 * import { ping } from './ping.ts';
 *
 * export const bounded = always('at most 100 pings are answered', {
 *   protocol: ping,
 *   on: { answered: ({ n }, { fact }) => n <= 100 || violated(`ping ${n} was answered`, fact()) },
 * });
 * ```
 */
export function violated(because: string, ...facts: readonly Fact[]): PropertyOutcome {
  const unread = isObserving ? (unreadViolations ??= new Map()) : (strayViolations ??= new Map());
  const violation: PropertyOutcome = {
    applies: true,
    // A property that wraps another may look at its violation, and excuse it on purpose.
    get holds() {
      unread.delete(violation);
      return false;
    },
    because,
    facts,
  };
  if (isObserving || unread.size < strayViolationsMax) unread.set(violation, new Error());
  if (isObserving) stopWatching ??= watchEvery(markLost);
  return violation;
}

function markLost(value: unknown): void {
  if (unreadViolations?.has(value as PropertyOutcome)) unreadViolations.set(value as PropertyOutcome, 'lost');
}

/**
 * The first of these violations that is a lost failure. If all of them were merely made in advance, it warns about
 * `maker`. With `countsRisk`, violations that are made in advance and joined by `&&` count as lost, because the first
 * of them could never be reported.
 */
function findLostOrWarn(unread: Unread, maker: string, { countsRisk = false } = {}): PropertyOutcome | undefined {
  for (const [violation, origin] of unread) {
    if (origin === 'lost' || isLostFailure(origin, countsRisk)) return violation;
  }
  if (unread.size === 0) return undefined;
  warnOnce(
    `${maker} calls violated(…) without returning it, so a lost violation could go unnoticed: ` +
      'call it only where you return it, as in `ok || violated(…)`',
  );
  return undefined;
}

/** Call this before a user's function that is not a property, and call `refuseStrayViolation` after that function. */
export function forgetStrayViolation(): void {
  strayViolations = undefined;
}

/** Throws `UserMistake` if the function `what` has called `violated`, whose result nothing would judge. */
export function refuseStrayViolation(what: string, remedy: string): void {
  const lost = strayViolations && findLostOrWarn(strayViolations, what);
  strayViolations = undefined;
  if (lost === undefined) return;
  const { because } = lost;
  if (isTolerant) return warnOnce(`${what} called violated(…), which has no effect there: ${remedy}`);
  throw new UserMistake(`${what} called violated(${describeValue(because)}), which has no effect there: ${remedy}`);
}

/** Runs a step in which a stray violation only causes a warning, because a deployed node must not stop for it. */
export function tolerateStrayViolations(step: () => void): void {
  const wasTolerant = isTolerant;
  isTolerant = true;
  try {
    step();
  } finally {
    isTolerant = wasTolerant;
  }
}

/**
 * Warns if the module that defines these handlers has made a violation in advance, and the handlers may drop it. A run
 * cannot detect that, because testing an object for truth calls none of its code.
 */
export function warnOfConstantViolation(owner: string, handlers: readonly unknown[]): void {
  const [strayViolation] = strayViolations?.keys() ?? [];
  if (strayViolation === undefined || !handlers.some((handler) => /\.(?:every|forEach)\(/u.test(String(handler)))) {
    return;
  }
  warnOnce(
    `violated(${describeValue(strayViolation.because)}) was called outside of a handler, and every(…) or forEach(…) in ` +
      `${owner} would lose it unnoticed: call violated(…) where you return it`,
  );
}

/** A property that threw, or gave no outcome: a mistake in its code. `cause` is what it threw. */
export class PropertyFailed extends Error {
  static override readonly name = 'PropertyFailed';
  override readonly name = 'PropertyFailed';
}

/** The first state of a property. Throws `UserMistake`. */
export const startProperty = (property: Property): Value =>
  callUser(`\`start\` of the expectation "${property.name}"`, () => property.start()) ?? null;

const isFact = (fact: Fact | undefined): boolean => typeof fact?.at === 'number';

/**
 * Drops the invalid facts of a violation, such as `fact` in place of `fact()`, with a remark. The violation itself
 * remains.
 */
function withSoundFacts(outcome: PropertyOutcome): PropertyOutcome {
  if (outcome.holds || outcome.facts === undefined) return outcome;
  const facts = [outcome.facts ?? []].flat();
  if (facts.every(isFact)) return { ...outcome, facts };
  const { facts: _, because = 'it does not hold', ...rest } = outcome;
  const validFacts = facts.filter(isFact);
  const place = facts.findIndex((fact) => !isFact(fact)) + 1;
  const remark = `its fact ${place} is left out: give what fact() or factOf(…) returns`;
  return { ...rest, because: `${because} (${remark})`, ...(validFacts.length > 0 && { facts: validFacts }) };
}

/** Applies a property to an observation. Throws `PropertyFailed`. */
export function applyProperty(property: Property, state: Value, observation: Observation): PropertyOutcome {
  let outcome: PropertyOutcome;
  unreadViolations = undefined;
  isObserving = true;
  try {
    outcome = property.observe(state, observation);
  } catch (error) {
    throw new PropertyFailed(`its \`observe\` threw at an observation "${observation.kind}"`, { cause: error });
  } finally {
    isObserving = false;
    stopWatching?.();
    stopWatching = undefined;
  }
  const checked = checkOutcome(outcome, observation);
  if (checked.holds) refuseDroppedViolation(property);
  return checked;
}

/**
 * Throws if the property made a violation and did not return it. That happens easily, because `every(…)` treats the
 * object as true.
 */
function refuseDroppedViolation({ name }: Property): void {
  if (unreadViolations === undefined) return;
  const dropped = findLostOrWarn(unreadViolations, `the expectation "${name}"`, { countsRisk: true });
  if (dropped === undefined) return;
  throw new PropertyFailed(
    `it called violated(${describeValue(dropped.because)}) and did not return that: ` +
      'return it at once, from an `if` or a `for` loop, because &&, every(…) and forEach(…) lose it',
  );
}

function checkOutcome(outcome: PropertyOutcome, observation: Observation): PropertyOutcome {
  // A forgotten `return` or an `async` in user code would otherwise hide every violation.
  if (typeof outcome === 'object' && outcome !== null && 'applies' in outcome) {
    if (typeof outcome.holds === 'boolean') return withSoundFacts(outcome);
    if (!isPromise(outcome.holds)) return withSoundFacts({ ...outcome, holds: Boolean(outcome.holds) });
  }
  if (isPromise(outcome) || isPromise(outcome?.holds)) {
    throw new PropertyFailed(
      `its \`observe\` gave a promise for an observation "${observation.kind}": leave out \`async\``,
    );
  }
  const given = `its \`observe\` gave ${String(outcome)} for an observation "${observation.kind}"`;
  throw new PropertyFailed(`${given}, and has to return satisfied, unmet, irrelevant or violated(…)`);
}
