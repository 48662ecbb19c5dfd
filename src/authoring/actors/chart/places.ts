/**
 * What a chart consists of: its states, transitions, guards and timers, each under a stable name.
 *
 * Coverage counts the elements that a run exercised, and mutation alters them one by one. A name says where an element
 * is and what it is (`lead.here.collecting → lead.here.merging on always if roundIsComplete`), so that adding a
 * transition renames no other transition. Nothing here runs a chart.
 */
import type { AnyStateMachine, AnyStateNode, AnyTransitionDefinition } from 'xstate';
import { present } from '../../../kernel/assert.ts';
import type { JobPurpose, JobTransition } from '../jobs.ts';

/** One transition of a chart, taken from one state on one event under one guard. */
export interface TransitionPlace {
  readonly name: string;
  /** The name of the transition's source state. */
  readonly source: string;
  /** The readable name of the event: a type, `always`, or `after` and the delay. */
  readonly event: string;
  /** The states that the transition leads to; empty if it stays in its state. */
  readonly targets: readonly string[];
  /** The name of the timer that triggers the transition; null if no timer does. */
  readonly timer: string | null;
  /** The name of the transition's guard; null if it has no guard. */
  readonly guard: string | null;
  /** The states that the transition enters: its targets, their ancestors, and the initial states inside them. */
  readonly enters: readonly string[];
  /** Present if the transition was added for jobs, and not written by the role's author. */
  readonly jobPurpose?: JobPurpose;
  /** xstate's own object, by which a step says that it took this transition. */
  readonly definition: AnyTransitionDefinition;
}

/** A timer that a state arms when it is entered. */
export interface TimerPlace {
  readonly name: string;
  readonly source: string;
  /** The event type that xstate gives to its firing. */
  readonly eventType: string;
}

export interface ChartPlaces {
  /** All states except the root, each before the states inside it: `lead`, `lead.here`, `lead.here.collecting`. */
  readonly states: readonly string[];
  /** States that are active after a start. */
  readonly first: readonly string[];
  readonly transitions: readonly TransitionPlace[];
  readonly timers: readonly TimerPlace[];
}

/** The name of the root in names of transitions. */
export const rootName = 'anywhere';

const stateName = ({ path }: AnyStateNode): string => (path.length === 0 ? rootName : path.join('.'));

/** The places of a machine, in the order of its chart. */
export function listChartPlaces({ root }: AnyStateMachine): ChartPlaces {
  const nodes = descendantsOf(root);
  const countsByName = new Map<string, number>();
  const makeUnique = (name: string): string => {
    const count = (countsByName.get(name) ?? 0) + 1;
    countsByName.set(name, count);
    return count === 1 ? name : `${name} #${count}`;
  };
  return {
    states: nodes.filter((node) => node !== root).map(stateName),
    first: namesWithin(root),
    transitions: nodes.flatMap((node) =>
      definitionsOf(node).map((definition) => placeOf(definition, node, makeUnique)),
    ),
    timers: nodes.flatMap((node) => timersOf(node)),
  };
}

/** The state with this name. Throws if there is no such state. */
export function stateNodeOf({ root }: AnyStateMachine, name: string): AnyStateNode {
  return present(
    descendantsOf(root).find((node) => stateName(node) === name),
    `the state "${name}"`,
  );
}

function descendantsOf(node: AnyStateNode): AnyStateNode[] {
  return [node, ...childrenOf(node).flatMap(descendantsOf)];
}

function childrenOf({ states }: AnyStateNode): AnyStateNode[] {
  return Object.values(states) as AnyStateNode[];
}

/** The transitions of one state: first on events, then on timers, then without an event. */
function definitionsOf(node: AnyStateNode): AnyTransitionDefinition[] {
  return [...[...node.transitions.values()].flat(), ...(node.always ?? [])] as AnyTransitionDefinition[];
}

function placeOf(
  definition: AnyTransitionDefinition,
  node: AnyStateNode,
  makeUnique: (name: string) => string,
): TransitionPlace {
  const source = stateName(node);
  const event = eventName(definition.eventType, node);
  const targets = (definition.target ?? []) as readonly AnyStateNode[];
  const guard = definition.guard === undefined ? null : guardName(definition.guard);
  const route = targets.length === 0 ? source : `${source} → ${targets.map(stateName).join(' + ')}`;
  const { jobPurpose } = (definition.meta ?? {}) as Partial<JobTransition['meta']>;
  return {
    ...(jobPurpose && { jobPurpose }),
    name: makeUnique(`${route} on ${event}${guard === null ? '' : ` if ${guard}`}`),
    source,
    event,
    guard,
    definition,
    timer: definition.eventType.startsWith('xstate.after.') ? timerName(event, source) : null,
    targets: targets.map(stateName),
    enters: [...new Set(targets.flatMap((target) => [...ancestorsOf(target), ...namesWithin(target)]))],
  };
}

/** A delayed transition's event type contains delay and state; the redundant state is dropped. */
function eventName(eventType: string, { id }: AnyStateNode): string {
  if (eventType === '') return 'always';
  const timer = /^xstate\.after\.(.*)$/u.exec(eventType)?.[1];
  return timer === undefined ? eventType : `after ${timer.endsWith(`.${id}`) ? timer.slice(0, -id.length - 1) : timer}`;
}

/** A guard is a name, an object with a type, or a function; a composite guard is named by its operator and operands. */
function guardName(guard: unknown): string {
  if (typeof guard === 'string') return guard;
  const { type, name, guards } = guard as {
    readonly type?: string;
    readonly name?: string;
    readonly guards?: readonly unknown[];
  };
  if (guards !== undefined) return `${name ?? 'of'}(${guards.map(guardName).join(', ')})`;
  return type ?? (name === undefined || name === '' || name === 'guard' ? 'a condition' : name);
}

function ancestorsOf(node: AnyStateNode): string[] {
  const { parent } = node;
  return parent === undefined || parent.parent === undefined ? [] : [...ancestorsOf(parent), stateName(parent)];
}

/** The state itself, and the states that are entered with it by default. */
function namesWithin(node: AnyStateNode): string[] {
  const ownName = node.parent === undefined ? [] : [stateName(node)];
  if (node.type === 'parallel') return [...ownName, ...childrenOf(node).flatMap(namesWithin)];
  if (node.type !== 'compound') return ownName;
  const initialStates = ((node.initial as { readonly target?: readonly AnyStateNode[] }).target ??
    []) as readonly AnyStateNode[];
  return [...ownName, ...initialStates.flatMap(namesWithin)];
}

const timerName = (event: string, source: string): string => `${event} at ${source}`;

function timersOf(node: AnyStateNode): TimerPlace[] {
  const types = [...node.transitions.keys()].filter((type) => type.startsWith('xstate.after.'));
  const source = stateName(node);
  return types.map((eventType) => ({ name: timerName(eventName(eventType, node), source), source, eventType }));
}
