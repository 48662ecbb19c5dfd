/**
 * Charts at random, over all that a role's chart may use: nested and parallel states, final ones and what
 * follows them, guards of every form, timers, raised events, and errors in guards and actions.
 *
 * A chart is drawn as a shape first, whose numbers choose among what there is; so that it shrinks well.
 */
import { fc } from '@fast-check/vitest';
import { and, assign, emit, not, or, setup, stateIn, type AnyStateMachine } from 'xstate';
import { act, observe, raise } from '../../../src/authoring/actors/define.ts';

export interface ActionShape {
  readonly does: 'adds' | 'says' | 'nothing' | 'raises' | 'assigns' | 'emits' | 'fails' | 'named';
  readonly label: number;
}

interface TransitionShape {
  readonly event: number;
  /**
   * States by number, from `besideFrom` on those beside its own; none for a transition that stays, or forbids others.
   */
  readonly targets: readonly number[];
  readonly reenter: boolean;
  readonly guard: number;
  readonly actions: readonly ActionShape[];
}

export interface StateShape {
  readonly type: 'plain' | 'parallel' | 'final';
  readonly inside: readonly StateShape[];
  readonly initial: number;
  readonly transitions: readonly TransitionShape[];
  readonly always: readonly TransitionShape[];
  readonly after: readonly TransitionShape[];
  readonly onDone: readonly TransitionShape[];
  readonly entry: readonly ActionShape[];
  readonly exit: readonly ActionShape[];
}

export interface Counted {
  readonly count: number;
}
type Given = { readonly context: Counted; readonly event: { readonly type: string } };

/** What events may be called, and what a transition may wait for. */
export const eventTypes = ['go', 'disk.full', 'disk.slow'] as const;
const descriptors = ['go', 'disk.full', 'disk.*', '*'];
const delays = ['10', 'soon', 'later'];

const drawnAction = fc.record<ActionShape>({
  does: fc.constantFrom(
    'adds',
    'adds',
    'says',
    'says',
    'nothing',
    'raises',
    'assigns',
    'emits',
    'named',
    'named',
    'fails',
  ),
  label: fc.nat(9),
});
const someActions = fc.array(drawnAction, { maxLength: 2 });
const besideFrom = 100;
const drawnTransition = fc.record<TransitionShape>({
  event: fc.nat(11),
  targets: fc.oneof(
    { weight: 4, arbitrary: fc.nat(30).map((target) => [target]) },
    { weight: 4, arbitrary: fc.nat(5).map((target) => [besideFrom + target]) },
    { weight: 2, arbitrary: fc.constant([]) },
  ),
  reenter: fc.boolean(),
  guard: fc.nat(14),
  actions: someActions,
});
const upTo = (maxLength: number): fc.Arbitrary<readonly TransitionShape[]> => fc.array(drawnTransition, { maxLength });

const seldom = (maxLength: number): fc.Arbitrary<readonly TransitionShape[]> =>
  fc.oneof({ weight: 8, arbitrary: upTo(0) }, { weight: 1, arbitrary: upTo(maxLength) });

/** A state with as many levels below it as are said. */
function stateWith(levels: number, types: readonly StateShape['type'][], insideMin: number): fc.Arbitrary<StateShape> {
  const inner = ['plain', 'plain', 'plain', 'plain', 'parallel', 'final', 'final'] as const;
  return fc.record<StateShape>({
    type: fc.constantFrom(...types),
    inside:
      levels === 0
        ? fc.constant([])
        : fc.array(stateWith(levels - 1, inner, 0), { minLength: insideMin, maxLength: 3 }),
    initial: fc.nat(3),
    transitions: upTo(3),
    onDone: upTo(1),
    entry: someActions,
    exit: someActions,
    always: seldom(1),
    after: seldom(2),
  });
}

/** A chart as it was drawn; `chartOf` makes a machine of it. */
export const chartShape: fc.Arbitrary<StateShape> = stateWith(3, ['plain', 'parallel'], 1);

const add = act<Counted, never>(({ context, event }) => ({
  context: { count: context.count + 1 },
  commands: [observe('added', { to: context.count, by: (event as Given['event']).type })],
}));

function actionOf({ does, label }: ActionShape): unknown {
  switch (does) {
    case 'adds':
      return add;
    case 'named':
      return 'add';
    case 'says':
      return act<Counted, never>(({ context, event }) => ({
        commands: [observe('said', { label, count: context.count, on: (event as Given['event']).type })],
      }));
    case 'nothing':
      return act<Counted, never>(() => ({}));
    case 'raises':
      return raise<Counted, { type: string }>(() => ({ type: eventTypes[label % eventTypes.length]! }));
    case 'assigns':
      return assign<Counted, never, undefined, never, never>({ count: ({ context }) => context.count + label });
    case 'emits':
      return emit(({ context }: Given) => observe('emitted', { label, count: context.count }) as never);
    case 'fails':
      return act<Counted, never>(({ context, event }) => {
        if (context.count % 4 === 3 && (event as Given['event']).type === 'disk.slow') {
          throw new Error(`the action ${label} failed`);
        }
        return {};
      });
  }
}

/** Guards of every form, some of which change their answer as the chart counts. */
function guardOf(guard: number, ids: readonly string[]): unknown {
  const even = ({ context }: Given): boolean => context.count % 2 === 0;
  const forms = [
    undefined,
    undefined,
    undefined,
    even,
    'few',
    { type: 'above', params: { least: 3 } },
    { type: 'above', params: ({ context }: Given) => ({ least: context.count - 1 }) },
    'alias',
    not('few' as never),
    and(['few' as never, even as never]),
    or([even as never, stateIn(`#${ids[guard % ids.length]!}`) as never]),
    ({ event }: Given) => event.type === 'go',
    () => false,
    ({ context, event }: Given) => {
      if (context.count % 4 === 2 && event.type === 'disk.full') throw new Error('a guard failed');
      return true;
    },
  ];
  return forms[guard % forms.length];
}

const implementations = {
  actions: { add },
  guards: {
    few: ({ context }: Given) => context.count < 6,
    above: ({ context }: Given, { least }: { least: number }) => context.count > least,
    alias: 'few',
  },
  delays: { soon: 5, later: ({ context }: Given) => 100 + context.count },
};

/** What a state holds: a final one holds nothing. */
const statesIn = ({ type, inside }: StateShape): readonly StateShape[] => (type === 'final' ? [] : inside);

/** The machine of a shape. Throws where xstate refuses it, as it does a target that lies nowhere sensible. */
export function chartOf(shape: StateShape): AnyStateMachine {
  const ids: string[] = [];
  const name = (one: StateShape, id: string): void => {
    ids.push(id);
    for (const [index, inner] of statesIn(one).entries()) name(inner, `${id}-${index}`);
  };
  name(shape, 's');
  const config = { ...stateOf(shape, 's', ids), context: ({ input }: { input: Counted }) => ({ count: input.count }) };
  return setup(implementations as never).createMachine(config as never) as unknown as AnyStateMachine;
}

function stateOf(shape: StateShape, id: string, ids: readonly string[]): object {
  const { type, initial, transitions, always, after, onDone } = shape;
  const entry = shape.entry.map(actionOf);
  const exit = shape.exit.map(actionOf);
  if (type === 'final') return { id, type, entry, exit };
  const made = (one: TransitionShape): object => ({
    ...(one.targets.length === 0 ? {} : { target: one.targets.map((target) => `#${targetOf(target, id, ids)}`) }),
    reenter: one.reenter,
    guard: guardOf(one.guard, ids),
    actions: one.actions.map(actionOf),
  });
  const grouped = (names: readonly string[], all: readonly TransitionShape[]): object =>
    Object.fromEntries(
      names
        .map((each, index) => [each, all.filter((one) => one.event % names.length === index).map(made)] as const)
        .filter(([, group]) => group.length > 0),
    );
  return {
    id,
    entry,
    exit,
    tags: [`tag-${id.length}`],
    on: grouped(descriptors, transitions),
    after: grouped(delays, after),
    ...(always.length === 0 ? {} : { always: always.map(made) }),
    ...(onDone.length === 0 ? {} : { onDone: onDone.map(made) }),
    ...insideOf(shape, id, ids, initial),
  };
}

function targetOf(target: number, id: string, ids: readonly string[]): string {
  const around = id.slice(0, id.lastIndexOf('-') + 1);
  const beside = ids.filter((other) => other.startsWith(around) && !other.slice(around.length).includes('-'));
  const among = target < besideFrom ? ids : beside;
  return among[target % among.length]!;
}

/** The states in a state. Some have a number for a name, which JavaScript puts before all others. */
function insideOf(shape: StateShape, id: string, ids: readonly string[], initial: number): object {
  const inside = statesIn(shape);
  if (inside.length === 0) return {};
  const names = inside.map((_, index) => (index % 2 === 0 ? `state${index}` : String(index)));
  const states = Object.fromEntries(inside.map((one, index) => [names[index]!, stateOf(one, `${id}-${index}`, ids)]));
  if (shape.type === 'parallel') return { type: 'parallel', states };
  return { states, initial: { target: names[initial % names.length], actions: shape.exit.map(actionOf) } };
}
