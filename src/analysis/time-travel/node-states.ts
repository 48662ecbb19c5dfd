/**
 * Reconstructs a node's state before and after any step, by folding its inputs from the nearest cached state.
 *
 * This needs no world and no training, because task results are among the inputs, so it works for simulated and live
 * runs. States are immutable values and are cached without copying: one every `stepsBetweenKept` steps, and the last of
 * each query.
 */
import { actorOf, snapshotsOfActor, asStarted, type Actor, type ActorState, type ActorStep } from '../../host/actor.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import { firstDifferingPath } from '../../judge/first-difference.ts';
import type { TraceRecord } from '../../judge/trace-reader.ts';
import { InvariantViolation, present } from '../../kernel/assert.ts';
import type { Value } from '../../kernel/codec.ts';
import type { Input } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { summaryIn } from '../../kernel/user-code/program-chart.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { FolderRefused } from '../../platform/refused.ts';
import { eventOrigins, eventsPerBlock } from '../../run/folder/event-format.ts';
import type { EventReader, StoredEvent } from '../../run/folder/event-reader.ts';
import { tracedCommand } from '../../simulator/watching/recorder.ts';
import type { TraceRecords } from './trace-records.ts';

/** One step, taken again. */
export interface StepAgain {
  readonly input: Input;
  readonly commands: readonly HostedCommand[];
  /** Undefined before a start. */
  readonly before: ActorState | undefined;
  /** Undefined where the step threw. */
  readonly after: ActorState | undefined;
  /** What the step threw; empty if it did not throw. */
  readonly thrown: string;
}

const stepsBetweenKept = 256;

/** Maximum number of cached states; the oldest are evicted first. */
const statesMax = 4_096;

/** How long folding may go on before yielding to the event loop, in ms. */
const turnMs = 20;

export class NodeStates {
  readonly #events: EventReader;
  readonly #records: TraceRecords;
  readonly #cast: ReadonlyMap<NodeId, NodeSpecification>;
  readonly #isSimulated: boolean;
  readonly #actors = new Map<NodeSpecification, Actor>();
  /** The version of its role that has made each state. */
  readonly #makers = new WeakMap<ActorState, NodeSpecification>();
  /** The state after an event, by the event's index. */
  readonly #kept = new Map<number, ActorState>();

  /**
   * In a simulated run's trace, each step's commands follow its input; they are compared with the commands that the
   * step issues now.
   */
  constructor(
    events: EventReader,
    records: TraceRecords,
    cast: ReadonlyMap<NodeId, NodeSpecification>,
    isSimulated: boolean,
  ) {
    this.#events = events;
    this.#records = records;
    this.#cast = cast;
    this.#isSimulated = isSimulated;
  }

  /**
   * Takes the step of an event again, which must be an input. Throws `TraceRefused` for a damaged trace, and
   * `FolderRefused` where the node's role has changed since the run.
   */
  async at(event: StoredEvent): Promise<StepAgain> {
    const { state: known, places } = this.#wayTo(event);
    let state = known;
    let turnBegan = performance.now();
    for (const [index, place] of places.entries()) {
      state = this.#again(event.node, state, place).state;
      if ((index + 1) % stepsBetweenKept === 0) this.#keep(place, state);
      if (performance.now() - turnBegan < turnMs) continue;
      await new Promise((done) => setTimeout(done));
      turnBegan = performance.now();
    }
    const last = places.at(-1);
    if (last !== undefined && state !== undefined) this.#keep(last, state);
    return this.#taken(event, state);
  }

  #taken({ node, place }: StoredEvent, before: ActorState | undefined): StepAgain {
    const input = this.#inputAt(place);
    try {
      const { state: after, commands } = this.#again(node, before, place);
      this.#keep(place, after);
      return { input, before, after, commands, thrown: '' };
    } catch (error) {
      if (!(error instanceof InvariantViolation)) throw error;
      return { input, before, after: undefined, commands: [], thrown: error.message };
    }
  }

  /** The nearest cached state before an event, and the indexes of the node's events in between. */
  #wayTo({ node, place: until, origin }: StoredEvent): { state: ActorState | undefined; places: number[] } {
    const places: number[] = [];
    if (origin === 'start') return { state: undefined, places };
    const number = this.#events.tail.nodes.indexOf(node);
    const start = eventOrigins.indexOf('start');
    const lost = eventOrigins.indexOf('lost');
    let block = this.#events.block(Math.floor(until / eventsPerBlock));
    for (let place = until - 1; place >= 0; place -= 1) {
      const row = place % eventsPerBlock;
      if (row === eventsPerBlock - 1) block = this.#events.block(Math.floor(place / eventsPerBlock));
      if (block.node[row] !== number || block.origin[row] === lost) continue;
      const state = this.#kept.get(place);
      if (state !== undefined) return { state, places: places.toReversed() };
      places.push(place);
      if (block.origin[row] === start) break;
    }
    return { state: undefined, places: places.toReversed() };
  }

  #inputAt(place: number): Input {
    return this.#records.input(this.#events.at(place).sequence);
  }

  #again(node: NodeId, state: ActorState | undefined, place: number): ActorStep {
    const { sequence } = this.#events.at(place);
    const step = this.#take(node, state, this.#inputAt(place));
    if (!this.#isSimulated || asksAsTraced(step.commands, this.#records.afterInput(sequence), node)) return step;
    const words =
      `the code of ${node} has changed since this run, or its data are now read differently: ` +
      `at event ${sequence} it would now issue different commands`;
    throw new FolderRefused(`${words}, so its states are not known; run it again`, node);
  }

  #take(node: NodeId, state: ActorState | undefined, input: Input): ActorStep {
    const { at, mono, dice, event } = input;
    const before = event.type === 'start' ? undefined : present(state, `the start of ${node}`);
    const first = present(this.#cast.get(node), `the node ${node} of the scenario`);
    const maker = before === undefined ? asStarted(first, event) : (this.#makers.get(before) ?? first);
    const { config, role, wrapping } = maker;
    let actor = this.#actors.get(maker);
    if (actor === undefined) this.#actors.set(maker, (actor = actorOf(role, wrapping)));
    const step =
      before === undefined
        ? actor.start({ self: node, incarnation: Number(event['incarnation']), config, at, mono, dice })
        : actor.step(node, before, input);
    if (maker !== first) this.#makers.set(step.state, maker);
    return step;
  }

  /** The role that has taken a step, if an upgrade brought it. */
  upgradedRoleOf({ before, after }: StepAgain): NodeSpecification['role'] | undefined {
    const state = after ?? before;
    return state && this.#makers.get(state)?.role;
  }

  #keep(place: number, state: ActorState): void {
    this.#kept.delete(place);
    this.#kept.set(place, state);
    if (this.#kept.size > statesMax) this.#kept.delete(this.#kept.keys().next().value!);
  }
}

/** Whether `commands` start with the traced commands of the step, which a fault may have cut short (run/fold-trace). */
function asksAsTraced(commands: readonly HostedCommand[], records: Iterable<TraceRecord>, node: NodeId): boolean {
  const asked = commands.filter(({ type }) => type !== 'record' && type !== 'act').values();
  for (const { kind, node: by, value } of records) {
    if (kind !== 'commands' || by !== node) continue;
    const command = asked.next().value;
    if (command === undefined || firstDifferingPath(tracedForm(command, value), value) !== undefined) return false;
  }
  return true;
}

/**
 * A command as the trace has it (simulator/watching/recorder). Only the host knows a timer's generation, so it is
 * copied from the trace.
 */
function tracedForm(command: HostedCommand, traced: Value): Value {
  if (command.type !== 'arm') return tracedCommand(command);
  const generation = Array.isArray(traced) ? ((traced as readonly Value[])[2] ?? null) : null;
  return ['arm', command.id, generation, command.delayUs, command.event];
}

type ChartValue = string | { readonly [region: string]: ChartValue };

interface ShownChart {
  readonly value: ChartValue;
  readonly context: Value;
}

/** A node's state for display; for an adversary, the charts of all its copies and its own memory. */
export function shownState(state: ActorState): Value {
  const charts = snapshotsOfActor(state).map((chart) => {
    const { value, context } = chart as unknown as ShownChart;
    return { value: value as Value, context: (isRecord(context) ? summaryIn(context) : undefined) ?? context };
  });
  return 'copies' in state ? { copies: charts, memory: state.memory } : charts[0]!;
}

/** Active states, named as in authoring/actors/chart/places, outermost first; for an adversary, those of all its copies. */
export function activeStates(state: ActorState): string[] {
  const names = snapshotsOfActor(state).flatMap((chart) => namesIn((chart as unknown as ShownChart).value, ''));
  return [...new Set(names)];
}

function namesIn(value: ChartValue, within: string): string[] {
  if (typeof value === 'string') return [`${within}${value}`];
  return Object.entries(value).flatMap(([region, inner]) => [
    `${within}${region}`,
    ...namesIn(inner, `${within}${region}.`),
  ]);
}
