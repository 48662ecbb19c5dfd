/**
 * Describes actions and states of a checked system: one line per action and per part of a state. The text is never
 * parsed; to replay a path, export it as a scenario (scenario.ts).
 */
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { withTimerNames } from '../../kernel/node/timer-names.ts';
import { abridgedValue } from '../../kernel/text/abridged-values.ts';
import { jsonText } from '../../kernel/text/rich-text.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import type { ActorSystem, CheckedAction } from './actor-model.ts';
import type { Choice } from './choices.ts';
import type { NodeMove } from './moves.ts';
import type { CheckedState } from './state-layout.ts';
import { framesTo } from './system-view.ts';

/** What happened, such as `client-00 → server-01: Put request=3`. */
export function textOfMove(system: ActorSystem, action: CheckedAction): string {
  const ids = system.system.nodes.map(({ id }) => id);
  if ('side' in action && action.side === 0) return 'the network heals';
  if ('side' in action) {
    return `the network is cut: ${ids.filter((_, place) => ((action.side >> place) & 1) === 1).join(', ')} | the rest`;
  }
  return `${textOfNodeMove(system, action, ids[action.node]!)}${textOfChoices(action.choices)}`;
}

function textOfNodeMove(system: ActorSystem, move: NodeMove, node: string): string {
  switch (move.kind) {
    case 'deliver':
      return textOfFrame(system, move);
    case 'duplicate':
      return `${textOfFrame(system, move)} (and it stays in flight)`;
    case 'lose':
      if (system.frames.isOnStream(move.frame)) {
        return `${textOfFrame(system, move)} is lost with all behind it, as the connection breaks`;
      }
      return `${textOfFrame(system, move)} is lost`;
    case 'fire':
      return `${node} fires ${timerWords(move.about)}`;
    case 'saved':
      return `${node} has saved ${move.about}`;
    case 'computed':
      return `${node} has computed ${move.about}`;
    case 'crash':
      return `${node} crashes, and its disk keeps ${move.about} of its unanswered saves`;
    case 'restart':
      return `${node} restarts`;
    case 'call':
      if (move.asked === undefined) return `${move.about} times out at ${node}`;
      return `${move.about} calls ${node}: ${move.asked.name} ${textOfValue(move.asked.input)}`;
  }
}

/** A timer as its author named it. */
const timerName = (id: string): string => withTimerNames(id).replace(/^timer /u, '');

export const timerWords = (id: string): string => `timer ${timerName(id)}`;

function textOfFrame({ frames, system }: ActorSystem, move: NodeMove): string {
  const { from, to, message } = frames.frameOf(move.frame);
  return `${system.nodes[from]!.id} → ${system.nodes[to]!.id}: ${textOfMessage(message)}`;
}

function textOfMessage({ kind, ...fields }: Message): string {
  const told = Object.entries(fields).map(([name, value]) => ` ${name}=${textOfValue(value)}`);
  return `${kind}${told.join('')}`;
}

export function textOfChoices(choices: readonly Choice[]): string {
  if (choices.length === 0) return '';
  const texts = choices.map(
    ({ purpose, outcomes, chosen, sample }) => `${purpose}: ${sample ?? `${chosen} of ${outcomes}`}`,
  );
  return ` (${texts.join(', ')})`;
}

/** A value on one line; byte strings are shown as their length, and long texts are abridged. */
function textOfValue(value: Value): string {
  return jsonText(abridgedValue(value), (bytes) => `${bytes.length} bytes`);
}

/** The parts of a state by name, in one fixed order. */
export function describeState(system: ActorSystem, state: CheckedState): Readonly<Record<string, string>> {
  const parts: Record<string, string> = {};
  for (const [place, { id }] of system.system.nodes.entries()) {
    Object.assign(parts, partsOfNode(system, state, place));
    const waiting = framesTo(system, state, place).map(({ from, message }) => `${from}: ${textOfMessage(message)}`);
    parts[`to ${id}`] = waiting.join('; ');
  }
  for (const [index, property] of system.promises.properties.entries()) {
    const { name } = property;
    const describe = property.stateText ?? textOfValue;
    const number = state[system.layout.propertyAt(index)]!;
    const outcome = property.kind === 'always' ? 'violated' : 'fulfilled';
    parts[name] = system.promises.isSettled(index, number) ? outcome : describe(system.promises.openOf(index, number));
  }
  if (system.rules?.hasClock === true && system.rules.simplifications.hasReadClock) {
    const times = system.nodes.map(({ states }, place) => states.stateOf(state[place]!).time?.nowUs ?? 0);
    parts['the clock'] = `${Math.floor(Math.max(...times) / 1_000)}ms`;
  }
  for (const [name] of system.layout.budgets) parts[name] = `${system.layout.budgetOf(state, name)} left`;
  return parts;
}

type Chart = { readonly value: Value; readonly context: Value };

/** The state value and context of a chart. */
function textsOfChart({ value, context }: Chart): string[] {
  return [typeof value === 'string' ? value : textOfValue(value), textOfValue(context)];
}

/** The `state` of a handler role; undefined for the context of any other chart. */
function handlerStateOf({ context }: Chart): ValueMap | undefined {
  if (!isRecord(context) || !['periods', 'saving', 'finished'].every((field) => field in context)) return undefined;
  return isRecord(context['state']) ? context['state'] : undefined;
}

/** Each field of a handler role's state is a part of its own, so that a step shows only what it has changed. */
function partsOfNode({ nodes, system }: ActorSystem, state: CheckedState, place: number): Record<string, string> {
  const { id, role } = system.nodes[place]!;
  const { states } = nodes[place]!;
  const { snapshot, timers, records, saves, tasks, failure, incarnation, calls } = states.stateOf(state[place]!);
  if (failure !== '') return { [id]: `failed: ${failure}` };
  const chart = snapshot < 0 ? undefined : (states.persisted(snapshot) as Chart);
  const fields = chart && handlerStateOf(chart);
  const told = chart === undefined ? ['down'] : fields === undefined ? textsOfChart(chart) : [String(chart.value)];
  if (incarnation > 0) told.push(`life ${incarnation}`);
  if (timers.length > 0) told.push(`timers ${timers.map(([timer]) => timerName(timer)).join(', ')}`);
  const disk = Object.keys(records).length > 0 ? textOfValue(records) : '';
  // A node that is down has no context, so a handler role is known by the states of its chart here.
  const isDiskApart = /^starting,running(?:,done)?$/u.test(Object.keys(role.machine.states).join());
  if (disk !== '' && !isDiskApart) told.push(`disk ${disk}`);
  if (saves.length > 0) told.push(`saving ${saves.map(({ key }) => key).join(', ')}`);
  if (tasks.length > 0) told.push(`computing ${tasks.map(({ task, key }) => `${task} ${key}`).join(', ')}`);
  if (calls !== undefined) told.push(`serving ${calls.map(({ call }) => call).join(', ')}`);
  const parts = { [id]: told.join(' ') };
  for (const [field, value] of Object.entries(fields ?? {})) parts[`${id}.${field}`] = textOfValue(value);
  if (isDiskApart) parts[`disk of ${id}`] = disk;
  return parts;
}
