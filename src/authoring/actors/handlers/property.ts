/** The short forms of properties: a handler for each kind of observation that they watch. */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { labelKinds } from '../../../kernel/node/labels.ts';
import {
  factOf,
  satisfied,
  warnOfConstantViolation,
  type Fact,
  type Observation,
  type PropertyOutcome,
  type Property,
  type PropertyKind,
} from '../../../kernel/properties.ts';
import { jsonText } from '../../../kernel/text/rich-text.ts';
import type { Micros } from '../../../kernel/time.ts';
import { separateLoggerFields } from '../../../kernel/user-code/program-lines.ts';
import { asyncMistake, isPromise } from '../../../kernel/user-code/user-calls.ts';
import { freezeDeep } from '../../../kernel/values/plain-values.ts';
import { fromPlain, toPlain } from '../../../kernel/values/rich-values.ts';
import { isWorldKind, worldKinds } from '../../../kernel/verdicts/world-kinds.ts';
import { withCallChecks, type CallChecks } from './call-checks.ts';
import { checkCall, checkHandlers, checkKeys } from './mistakes.ts';
import { type DataOf, type Kinds, type None, type Protocol } from './protocol.ts';
import type { FieldsIn } from './role-types.ts';
import { checkDisjoint, joinProtocols, toProtocolList } from './spoken.ts';
import { withStateCheck, type StateCheck, type StateSources } from './state-check.ts';

export interface PropertyInput<Memory> {
  /** What the property remembers of this run. Handlers change it in place. */
  readonly memory: Memory;
  /** The node that made the observation. */
  readonly node: NodeId;
  readonly at: Micros;
  /** This observation as a fact for `violated`. Keep it in `memory` to show it beside a later one. */
  fact(words?: string): Fact;
}

type Check<Data, Memory> = (data: Data, seen: PropertyInput<Memory>) => boolean | PropertyOutcome;

export interface PropertyParts<Observations extends Kinds, Memory> {
  readonly protocol: Protocol<Kinds, Observations>;
  /** Values as in a role's state; each run gets a copy. */
  readonly memory?: Memory;
  /** A handler returns whether the property holds, `violated(why, ...facts)`, or `irrelevant`. */
  readonly on: NoInfer<
    { readonly [Kind in keyof Observations]?: Check<DataOf<Observations[Kind]>, Memory> } & {
      readonly [kind: `world-${string}`]: Check<Observation['data'], Memory>;
    } & {
      readonly [Kind in Exclude<keyof typeof labelKinds, keyof Observations>]?: Check<
        { readonly label: string },
        Memory
      >;
    }
  >;
}

/** Nothing declares what a program prints. As a method, a handler may state the type of its data. */
interface Undeclared<Memory> {
  check(data: Readonly<Record<string, unknown>>, seen: PropertyInput<Memory>): boolean | PropertyOutcome;
}

type Handlers<Observations extends Kinds, Memory> = string extends keyof Observations
  ? { readonly [kind: string]: Undeclared<Memory>['check'] }
  : PropertyParts<Observations, Memory>['on'];

/** `Listed` are the protocols of a list, and `Observations` those of a single one. */
type PropertyMaker = <
  Observations extends Kinds,
  Memory extends object = None,
  Listed extends Protocol = never,
  Operations extends object = None,
  Roles extends StateSources = None,
>(
  name: string,
  parts: CallChecks<Operations, PropertyInput<Memory>> &
    StateCheck<Roles, Memory> & {
      /** A property that watches only calls, or what programs print, needs none. */
      readonly protocol?: Protocol<Kinds, Observations> | readonly Listed[];
      readonly memory?: Memory;
      readonly on?: NoInfer<
        Handlers<[Listed] extends [never] ? Observations : FieldsIn<readonly Listed[], 'observations'>, Memory>
      >;
    },
) => Property;

/** The fields of a logger come last, where a line is cut. */
function observedWords({ kind, data }: Observation): string {
  const { own, ofLogger } = separateLoggerFields(data);
  return `observed ${kind} ${jsonText(own === data ? data : { ...own, ...ofLogger })}`;
}

function ask(handler: Function, memory: Value, observation: Observation): PropertyOutcome {
  const { node, at, data } = observation;
  const fact = (words = observedWords(observation)): Fact => factOf(observation, words);
  const answer: boolean | PropertyOutcome = handler(fromPlain(data), { memory, node, at, fact });
  if (typeof answer === 'boolean') return answer ? satisfied : { applies: true, holds: false, facts: [fact()] };
  if (isPromise(answer)) throw asyncMistake('its handler');
  if (answer?.applies === undefined) {
    throw new Error(`its handler returned ${String(answer)}: return true, false, violated(…) or irrelevant`);
  }
  return answer.facts?.length === 0 ? { ...answer, facts: [fact()] } : answer;
}

const makerOf =
  (kind: PropertyKind): PropertyMaker =>
  (name, parts) => {
    checkCall(kind, name, parts, ['protocol', 'memory', 'on', 'operations', 'called', 'answered', 'roles', 'states']);
    const { memory: first = {} } = parts;
    const on = (parts.on ?? {}) as Readonly<Record<string, Check<unknown, Value>>>;
    const owner = `the expectation "${name}"`;
    const watchesCalls = Object.keys({ ...parts.called, ...parts.answered }).length > 0;
    const watchesStates = 'states' in parts || 'roles' in parts;
    // An undefined `protocol` beside `on` is usually an import that failed.
    const hasNone = parts.protocol === undefined && (watchesCalls || !('protocol' in parts));
    const protocols = hasNone ? [] : toProtocolList(owner, parts.protocol ?? []);
    checkDisjoint(owner, protocols, 'observation');
    const protocol = joinProtocols(protocols);
    const speaker = protocols.length === 0 ? 'the world' : `the protocol "${protocol.name}"`;
    const isBuiltIn = (watched: string): boolean => isWorldKind(watched) || Object.hasOwn(labelKinds, watched);
    // Without a protocol, the scenario checks that its programs or roles can observe the kinds.
    const undeclared = protocols.length === 0 ? Object.keys(on).filter((watched) => !isBuiltIn(watched)) : [];
    checkKeys(`${speaker} has no observation`, on, [
      ...Object.keys(protocol.records),
      ...undeclared,
      ...Object.keys(labelKinds),
      ...Object.keys(worldKinds),
    ]);
    checkHandlers(owner, on);
    const handlers = [on, parts.called, parts.answered].flatMap((table): unknown[] => Object.values(table ?? {}));
    warnOfConstantViolation(owner, [...handlers, parts.states]);
    if (Object.keys(on).length === 0 && !watchesCalls && !watchesStates) {
      throw new Error(`${owner} watches nothing: give \`on\` a handler for a kind of observation`);
    }
    if (typeof first !== 'object') throw new Error(`the memory of ${owner} has to be an object, such as { count: 0 }`);
    freezeDeep(toPlain(first), 'memory');
    const property: Property = {
      name,
      kind,
      watches: Object.keys(on),
      ...(undeclared.length > 0 && { watchesUndeclared: undeclared }),
      start: () => structuredClone(first) as Value,
      observe: (memory, observation) => ask(on[observation.kind]!.bind(on), memory, observation),
    };
    const observing = watchesCalls ? withCallChecks(property, parts, ask) : property;
    return watchesStates ? withStateCheck(observing, parts, watchesCalls) : observing;
  };

/**
 * Safety: no observation may violate it. It is checked in every run of a role that lists it. With `roles` and
 * `states`, it is an invariant over the states of all nodes.
 *
 * @example
 * ```ts
 * import { always } from 'orrery';
 * import { ping } from './ping.ts';
 *
 * export const positive = always('pings count from 1', { protocol: ping, on: { answered: ({ n }) => n >= 1 } });
 * ```
 */
export const always: PropertyMaker = makerOf('always');

/**
 * Reachability: a run that expects it and never shows it is `vacuous`.
 *
 * @example
 * ```ts
 * import { sometimes } from 'orrery';
 * import { ping } from './ping.ts';
 *
 * export const first = sometimes('ping 1 is answered', { protocol: ping, on: { answered: ({ n }) => n === 1 } });
 * ```
 */
export const sometimes: PropertyMaker = makerOf('sometimes');

/**
 * Liveness: a run that expects it and ends before it has held is `stalled`.
 *
 * @example
 * ```ts
 * import { eventually } from 'orrery';
 * import { ping } from './ping.ts';
 *
 * export const tenth = eventually('ping 10 is answered', { protocol: ping, on: { answered: ({ n }) => n === 10 } });
 * ```
 */
export const eventually: PropertyMaker = makerOf('eventually');

/** Properties as a role's definition lists them. */
export function splitInvariants(properties: readonly Property[] = []): { invariants: Property[]; phrases: Property[] } {
  return {
    invariants: properties.filter(({ kind }) => kind === 'always'),
    phrases: properties.filter(({ kind }) => kind !== 'always'),
  };
}
