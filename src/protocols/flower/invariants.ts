/** What every run of a Flower project is judged by. */
import { counted } from '../../kernel/plain-words.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type ObservationOf,
  type Outcome,
  type Property,
} from '../../kernel/properties.ts';
import type { FlowerData } from './observations.ts';

const { property } = observing<FlowerData>();
const start = (): null => null;

/** The text of an exception may hold ids and counts, so its type and place identify it. */
function violatedBy(observation: ObservationOf<FlowerData, 'flower-server-raised' | 'flower-client-raised'>): Outcome {
  const { type, error, place, traceback } = observation.data;
  const signature = `${type} at ${place}`;
  const because = [`${signature}: ${error}`, ...traceback].join('\n');
  return { ...violated(because, factOf(observation, `raised ${signature}`)), signature };
}

const serverRaisesNothing: Property<null> = property({
  name: 'the ServerApp raises no exception',
  kind: 'always',
  watches: ['flower-server-raised', 'flower-ended'],
  start,
  observe: (_, observation) => (observation.kind === 'flower-ended' ? satisfied : violatedBy(observation)),
});

const clientsRaiseNothing: Property<null> = property({
  name: 'no ClientApp raises an exception',
  kind: 'always',
  watches: ['flower-client-raised', 'flower-pulled'],
  start,
  observe(_, observation) {
    if (observation.kind === 'flower-pulled') return satisfied;
    return observation.data.isAllowed ? irrelevant : violatedBy(observation);
  },
});

const weightsStayFinite: Property<null> = property({
  name: 'weights stay finite',
  kind: 'always',
  watches: ['flower-weights'],
  start,
  observe(_, observation) {
    if (observation.data.isFinite) return satisfied;
    const remedy = 'if they are meant, set flower.arraysMayBeNonFinite=true';
    const because = `the ServerApp has arrays with NaN or infinity in round ${observation.data.round}; ${remedy}`;
    return { ...violated(because, factOf(observation, 'has arrays that are not finite')), signature: '' };
  },
});

const serverEnds: Property<{ hasPythonFailed: boolean }> = property({
  name: 'the ServerApp ends',
  kind: 'eventually',
  watches: ['flower-waiting', 'flower-ended', 'flower-python-failed', 'flower-unrepeatable'],
  hearsAdversaries: true,
  start: (): { hasPythonFailed: boolean } => ({ hasPythonFailed: false }),
  observe(state, observation) {
    if (
      observation.kind === 'flower-python-failed' ||
      observation.kind === 'flower-unrepeatable' ||
      state.hasPythonFailed
    ) {
      state.hasPythonFailed = true;
      return { ...irrelevant, isInconclusive: true, because: 'Python failed first' };
    }
    if (observation.kind === 'flower-ended') return satisfied;

    const { place, replies, online } = observation.data;
    const awaited = replies === 0 ? '' : ` for the replies to ${counted(replies, 'message')}`;
    const words = `waits at ${place}${awaited}, with ${counted(online, 'node')} online`;
    return { ...unmet, because: `it ${words}`, facts: [factOf(observation, words)] };
  },
});

const exchangesMessages: Property<null> = property({
  name: 'the app exchanges messages',
  kind: 'sometimes',
  watches: ['flower-pulled'],
  hearsAdversaries: true,
  start,
  observe: () => satisfied,
});

/** A property without which a run says nothing about the app. */
function requireOfPython(
  name: string,
  failure: 'flower-unrepeatable' | 'flower-python-failed',
  verdict: NonNullable<Outcome['verdict']>,
): Property<null> {
  return property({
    name,
    kind: 'always',
    watches: [failure, 'flower-ended'],
    hearsAdversaries: true,
    start,
    observe(_, observation) {
      if (observation.kind === 'flower-ended') return satisfied;
      const { reason, traceback } = observation.data;
      const fact = factOf(observation, 'called Python');
      return { ...violated([reason, ...traceback].join('\n'), fact), verdict, signature: '' };
    },
  });
}

/** They hold without any `expect`. */
export const flowerInvariants: readonly Property[] = [
  serverRaisesNothing,
  clientsRaiseNothing,
  weightsStayFinite,
  serverEnds,
  exchangesMessages,
  requireOfPython('Python repeats itself', 'flower-unrepeatable', 'nondeterministic'),
  requireOfPython('Python answers', 'flower-python-failed', 'crash'),
];
