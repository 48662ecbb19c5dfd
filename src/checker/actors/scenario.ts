/**
 * A path of the checker as a scenario that `orrery run` replays, or why there is none.
 *
 * Every frame of the path is named: it is delayed until its step is due, or dropped where the path never delivers it.
 * Crashes and restarts are faults at their times, and calls are lines of `operate`. What the simulator decides by
 * itself cannot be put into a scenario and is refused with a reason: draws, results of tasks, and orders that timers
 * and disks of real time do not allow.
 */
import { frameIdentityText, Vocabulary } from '../../host/frames.ts';
import { OccurrenceCounter } from '../../host/occurrences.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { childKey, drawUniform, numberedKey, purposes, seedKey } from '../../kernel/draws.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { dimensions, writeQuantity } from '../../kernel/text/units.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ModelPath, ScenarioText } from '../model.ts';
import type { ActorSystem, CheckedAction } from './actor-model.ts';
import type { NodeMove } from './moves.ts';
import type { NodeStep } from './node-steps.ts';
import { timesOfPath, type PathTimes } from './path-clocks.ts';
import { stepGapUs } from './path-times.ts';
import { CheckRefused } from './refused.ts';
import { callWordsOf, frameOfNodes } from './scenario-calls.ts';
import type { CheckedState } from './state-layout.ts';
import type { ScenarioFrame } from './system.ts';

/** One step of a path at a node, with its index among all steps; initial starts have −1. */
export interface PathStep {
  readonly index: number;
  readonly node: number;
  /** The node's state before. */
  readonly before: number;
  readonly step: NodeStep;
  /** What happened; undefined for an initial start. */
  readonly move: NodeMove | undefined;
}

/** One-way latency of every link; delays of frames come on top. */
const latencyUs: Micros = 1_000;

/** A frame of the path: which it is, when it was sent and when it arrives. */
export interface NamedFrame {
  readonly frame: number;
  readonly identity: string;
  readonly sentAt: number;
  /** The steps in which it arrives: several if it is duplicated. */
  readonly arrivals: number[];
  /** Whether it is lost: by itself, or with its stream. */
  isLost: boolean;
  /** Whether a step of the path loses this very frame. */
  isStruck: boolean;
}

/** A path of a system's model. */
export type SystemPath = ModelPath<CheckedState, CheckedAction>;

/**
 * The scenario of a path at whose end `property` does not hold; `modelImport` is the path from there to the model's
 * file.
 */
export function scenarioOfPath(
  system: ActorSystem,
  path: SystemPath,
  property: string,
  modelImport: string,
): ScenarioText {
  try {
    return { files: new Map([['scenario.yaml', textOfScenario(system, path, property, modelImport)]]) };
  } catch (error) {
    if (error instanceof CheckRefused) return { refused: error.message };
    throw error;
  }
}

function textOfScenario(system: ActorSystem, path: SystemPath, property: string, modelImport: string): string {
  const hasCalls = path.steps.some(({ action }) => action.kind === 'call');
  const frame = system.system.scenario ?? (hasCalls ? frameOfNodes(system.system) : undefined);
  const sometimes = system.system.scenario?.sometimes;
  if (frame === undefined) {
    throw new CheckRefused('the model does not say how to write its nodes as a scenario (CheckedSystem.scenario)');
  }
  const promise = system.promises.properties.find(({ name }) => name === property);
  if (promise !== undefined && promise.kind !== 'always') {
    throw new CheckRefused(`"${property}" is not an always expectation: no single run violates it`);
  }
  if ((system.system.predicates ?? []).some(({ name }) => name === property)) {
    throw new CheckRefused(
      `"${property}" looks at whole states, which no run shows: make it an expectation over observations`,
    );
  }
  const steps = stepsOf(system, path);
  for (const { step, move } of steps) refuseUnrepeatable(system, step, move);
  const timing = timesOfPath(system, steps, path.steps.length);
  const words: ValueMap = {
    name: `${frame.name}-counterexample`,
    about: `A path on which "${property}" does not hold, found by orrery check.`,
    seed: seedOfCrashes(system, steps),
    roles: rolesOf(system, frame, modelImport),
    nodes: countsOf(system),
    ...frame.sections,
    ...wordsOfSteps(system, steps, timing, modelImport),
    expect: [
      ...(promise === undefined ? [] : [{ always: property }]),
      ...(sometimes === undefined ? [] : [{ sometimes }]),
    ],
  };
  return textOf(words);
}

/** The keys of a scenario that make the steps happen at their times. */
export function wordsOfSteps(
  system: ActorSystem,
  steps: readonly PathStep[],
  { times, saveUs }: PathTimes,
  modelImport: string,
): ValueMap {
  return {
    network: { profile: 'lan', latency: quantity(latencyUs) },
    disk: { save: quantity(saveUs) },
    start: { stagger: '0us' },
    ...callWordsOf(system.system, steps, times, modelImport),
    faults: [...faultsOfFrames(system, namedFrames(system, steps), times), ...faultsOfCrashes(system, steps, times)],
  };
}

/** The initial starts of all nodes and the steps of the path; partition changes are not node steps. */
export function stepsOf(system: ActorSystem, { first, firstIndex, steps }: SystemPath): PathStep[] {
  const begun = { index: -1, before: -1, move: undefined };
  const births = system.birthsOf(firstIndex).map((step, node): PathStep => ({ ...begun, node, step }));
  let state = first;
  const moves = steps.flatMap(({ action, state: after }, index): PathStep[] => {
    const from = state;
    state = after;
    return 'side' in action
      ? []
      : [{ index, node: action.node, before: from[action.node]!, step: action, move: action }];
  });
  return [...births, ...moves];
}

/** Throws `CheckRefused` if a step of the checker's path is one that no scenario can make a run repeat. */
export function refuseUnrepeatable(system: ActorSystem, { choices }: NodeStep, move: NodeMove | undefined): void {
  const [choice] = choices;
  if (choice !== undefined) {
    throw new CheckRefused(
      `the path depends on the random draw for "${choice.purpose}", and a run draws its own value`,
    );
  }
  if (move?.kind === 'computed') {
    throw new CheckRefused(`the path has the declared answer of a task (${move.about}), and a run computes its own`);
  }
  if (move?.kind === 'duplicate' || (move?.kind === 'deliver' && system.system.network === 'unordered-duplicating')) {
    throw new CheckRefused('the path may deliver one frame twice, which no fault on a single frame does');
  }
}

/** The frames of a path under the names that a run gives them, in the order of sending. */
export function namedFrames(system: ActorSystem, steps: readonly PathStep[]): NamedFrame[] {
  const counter = new OccurrenceCounter();
  const named: NamedFrame[] = [];
  let inFlight: NamedFrame[] = [];

  for (const { index, move, step } of steps) {
    if (move !== undefined) inFlight = applyMove(system, inFlight, move, index);
    for (const { frame } of step.sends) {
      const identity = identityOf(system, frame, counter);
      const sent = { frame, identity, sentAt: index, arrivals: [], isLost: false, isStruck: false };
      named.push(sent);
      inFlight.push(sent);
    }
  }
  return named;
}

/** Notes what the move of step `index` does to the frames in flight, and returns those that remain. */
function applyMove(
  { frames }: ActorSystem,
  inFlight: readonly NamedFrame[],
  move: NodeMove,
  index: number,
): NamedFrame[] {
  const moved = inFlight.find(({ frame }) => frame === move.frame);
  if (moved !== undefined && move.kind === 'lose') moved.isStruck = true;
  else moved?.arrivals.push(index);

  // A crash breaks all streams to its node, and a loss on a stream breaks those from one sender.
  const isBroken = (sender: number): boolean =>
    move.kind === 'crash' || (move.kind === 'lose' && frames.isOnStream(move.frame) && sender === move.from);
  for (const one of inFlight) {
    const { from, to } = frames.frameOf(one.frame);
    one.isLost = one.isStruck || (to === move.node && frames.isOnStream(one.frame) && isBroken(from));
  }
  return inFlight.filter((one) => !one.isLost && (one !== moved || move.kind === 'duplicate'));
}

function identityOf({ frames, system }: ActorSystem, number: number, counter: OccurrenceCounter): string {
  const { from, incarnation, to, message } = frames.frameOf(number);
  const sender = system.nodes[from]!;
  const receiver = system.nodes[to]!;
  const vocabulary = new Vocabulary(sender.role);
  const key = vocabulary.keyOf(vocabulary.requireMessageType(message), message);
  const { kind } = message;
  const occurrence = counter.next(`${sender.id}#${incarnation}>${receiver.id} ${kind}`, key);
  return frameIdentityText({ from: sender.id, incarnation, to: receiver.id, kind, key, occurrence });
}

/** A stream of a checked scenario drops no single frame: it breaks, or the frame arrives after the path. */
function faultsOfFrames({ frames }: ActorSystem, named: readonly NamedFrame[], times: readonly Micros[]): Value[] {
  const afterPathUs = Math.max(0, ...times) + stepGapUs;
  return named.map(({ frame, identity, sentAt, arrivals: [arrivesAt], isStruck }, index) => {
    const id = `frame-${index + 1}`;
    const isOnStream = frames.isOnStream(frame);
    const isLost = arrivesAt === undefined && (isStruck || !isOnStream);
    if (isLost) return { id, frame: { identity, verdict: isOnStream ? 'break' : 'drop' } };
    const sentUs = sentAt < 0 ? 0 : times[sentAt]!;
    const arrivalUs = arrivesAt === undefined ? afterPathUs : times[arrivesAt]!;
    return { id, frame: { identity, verdict: 'delay', delay: quantity(arrivalUs - sentUs - latencyUs) } };
  });
}

const seedsMax = 100_000;

/** The first seed with which each crash keeps as many unanswered saves as on the path (simulator/node/storage.ts). */
function seedOfCrashes(system: ActorSystem, steps: readonly PathStep[]): number {
  const crashes = steps.flatMap(({ node, before, move }) => {
    if (move?.kind !== 'crash') return [];
    const { saves, incarnation, vault } = system.nodes[node]!.states.stateOf(before);
    const crash = { id: system.system.nodes[node]!.id, incarnation, saves: saves.length, kept: Number(move.about) };
    return saves.length === 0 ? [] : [{ ...crash, hasVault: vault !== undefined }];
  });
  // In a run, the writes of a vault wait among the saves.
  const unpredictable = crashes.find(({ hasVault }) => hasVault);
  for (let seed = 1; seed <= (unpredictable === undefined ? seedsMax : 0); seed += 1) {
    const isAsOnPath = crashes.every(({ id, incarnation, saves, kept }) => {
      const key = numberedKey(childKey(seedKey(seed, 0), `${id} crash`), incarnation, 0);
      return Math.floor(drawUniform(key, purposes.diskPrefix) * (saves + 1)) === kept;
    });
    if (isAsOnPath) return seed;
  }
  const { id, saves } = unpredictable ?? crashes[0]!;
  throw new CheckRefused(`${id} crashes with ${saves} unanswered saves, and a run draws which of them its disk keeps`);
}

/** A `powerOff` for each crash of a path, with its restart. */
export function faultsOfCrashes(system: ActorSystem, steps: readonly PathStep[], times: readonly Micros[]): Value[] {
  const crashes = steps.filter(({ move }) => move?.kind === 'crash');
  return crashes.map(({ index, node }, number) => {
    const { id } = system.system.nodes[node]!;
    const restart = steps.find((step) => step.index > index && step.node === node && step.move?.kind === 'restart');
    const again = restart === undefined ? {} : { restart: quantity(times[restart.index]! - times[index]!) };
    return { id: `crash-${number + 1}`, at: quantity(times[index]!), powerOff: { id }, ...again };
  });
}

/** Builds a scenario's `roles`, in which every role that is not built in comes from the model's file. */
export function rolesOf(
  { system }: ActorSystem,
  { builtIn = [] }: Pick<ScenarioFrame, 'builtIn'>,
  modelImport: string,
): ValueMap {
  const names = new Set(system.nodes.map(({ role }) => role.name));
  return Object.fromEntries([...names].filter((name) => !builtIn.includes(name)).map((name) => [name, modelImport]));
}

/** Gives each role its number of nodes, or the list of their indices if those do not count up from 0. */
export function countsOf({ system }: ActorSystem): ValueMap {
  const indices: Record<string, number[]> = {};
  for (const { id, role } of system.nodes) (indices[role.name] ??= []).push(parseNodeId(id)!.index);
  return Object.fromEntries(
    Object.entries(indices).map(([role, list]) => [
      role,
      list.every((index, place) => index === place) ? list.length : list,
    ]),
  );
}

const quantity = (us: Micros): string => writeQuantity(us, dimensions.duration);

/** YAML with one key or item per line; deeper levels use flow style, as the shipped scenarios do. */
export function textOf(words: ValueMap): string {
  const lines = Object.entries(words).flatMap(([key, value]) => {
    if (!Array.isArray(value)) return [`${key}: ${inline(value)}`];
    return value.length === 0 ? [`${key}: []`] : [`${key}:`, ...value.map((item) => `  - ${itemText(item)}`)];
  });
  return `${lines.join('\n')}\n`;
}

/** An item with a single key needs no braces. */
function itemText(item: Value): string {
  const text = inline(item);
  return typeof item === 'object' && item !== null && Object.keys(item).length === 1 ? text.slice(2, -2) : text;
}

/**
 * Text that YAML 1.2 reads as a text in any place without quotes: it begins with a letter or a path, and no word of it
 * ends a value.
 */
const plainText = /^(?:\.{0,2}\/)?[A-Za-z][\w./-]*(?: [\w./-]+)*$/u;
/** Numbers with their units, which begin with a digit. */
const plainQuantity = /^\d+(?:\.\d+)?[a-z]+$/u;
const wordsOfYaml = new Set(['true', 'false', 'null', 'yes', 'no', 'on', 'off', 'y', 'n']);

/** Writes a value as one line of YAML in flow style. */
export function inline(value: Value): string {
  if (typeof value === 'string') {
    const isPlain = (plainText.test(value) || plainQuantity.test(value)) && !wordsOfYaml.has(value.toLowerCase());
    return isPlain ? value : JSON.stringify(value);
  }
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(inline).join(', ')}]`;
  return `{ ${Object.entries(value)
    .map(([key, item]) => `${inline(key)}: ${inline(item)}`)
    .join(', ')} }`;
}
