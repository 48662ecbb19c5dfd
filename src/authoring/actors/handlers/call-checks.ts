/** The parts of a property that watch calls: a typed handler for each operation. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import {
  irrelevant,
  observing,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { WorldData } from '../../../kernel/verdicts/world-kinds.ts';
import { checkHandlers, checkKeys } from './mistakes.ts';
import type { InputIn, ResultIn } from './role-types.ts';

interface Call<Operation> {
  readonly call: string;
  readonly client: string;
  readonly input: InputIn<Operation>;
}

export interface CallChecks<Operations, Seen> {
  /** The `operations` of a role, which give `called` and `answered` their types. */
  readonly operations?: Operations;
  /** By operation, a handler for each call with a valid input. */
  readonly called?: NoInfer<{
    readonly [Name in keyof Operations]?: (call: Call<Operations[Name]>, seen: Seen) => boolean | PropertyOutcome;
  }>;
  /** By operation, a handler for each answer, with the input of its call. */
  readonly answered?: NoInfer<{
    readonly [Name in keyof Operations]?: (
      call: Call<Operations[Name]> & { readonly result: ResultIn<Operations[Name]> },
      seen: Seen,
    ) => boolean | PropertyOutcome;
  }>;
}

type Handlers = { readonly operations?: object; readonly called?: object; readonly answered?: object };
type CallState = { readonly memory: Value; readonly open: Record<string, ValueMap> };

const { isKind } = observing<WorldData>();

/**
 * A property that watches calls too. `ask` runs a user's handler on an observation. If two handlers judge the same one,
 * the call's outcome counts, unless the other has violated an `always`, or fulfilled a property of another kind.
 */
export function withCallChecks(
  property: Property,
  { operations, called = {}, answered = {} }: Handlers,
  ask: (handler: Function, memory: Value, observation: Observation) => PropertyOutcome,
): Property<CallState> {
  const owner = `the expectation "${property.name}"`;
  if (operations === undefined) throw new Error(`${owner} watches calls: give it the role's \`operations\``);
  for (const handlers of [called, answered]) {
    checkKeys(`${owner} has no operation`, handlers, Object.keys(operations));
    checkHandlers(owner, handlers);
  }
  const onCall = new Map(Object.entries(called));
  const onAnswer = new Map(Object.entries(answered));
  const judgeCall = ({ memory, open }: CallState, observation: Observation): PropertyOutcome => {
    if (isKind(observation, 'world-operation-called') && observation.data.isMalformed !== true) {
      const { call, name } = observation.data;
      if (onAnswer.has(name)) open[call] = observation.data;
      return onCall.has(name) ? ask(onCall.get(name), memory, observation) : irrelevant;
    }
    if (!isKind(observation, 'world-operation-ended')) return irrelevant;
    const { call, name, outcome, result = null } = observation.data;
    const data = { ...open[call], result };
    delete open[call];
    return outcome === 'answered' && onAnswer.has(name)
      ? ask(onAnswer.get(name), memory, { ...observation, data })
      : irrelevant;
  };
  return {
    ...property,
    watches: [...new Set([...property.watches, 'world-operation-called', 'world-operation-ended'])],
    start: () => ({ memory: property.start(), open: {} }),
    observe(state, observation) {
      const own = property.watches.includes(observation.kind)
        ? property.observe(state.memory, observation)
        : irrelevant;
      const callOutcome = judgeCall(state, observation);
      const decides = own.applies && own.holds !== (property.kind === 'always');
      return decides || !callOutcome.applies ? own : callOutcome;
    },
  };
}
