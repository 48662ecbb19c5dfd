/** What every run of a Flower project is judged by. */
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import type { FlowerData } from './observations.ts';
import { resumesFromItsModel } from './resume.ts';
import { ruleNames, type Rule } from './rules.ts';

const { property } = observing<FlowerData>();
const start = (): null => null;

/** The text of an exception may hold ids and counts, so its type and place identify it. */
function violatedBy(
  observation: ObservationOfKind<FlowerData, 'flower-server-raised' | 'flower-client-raised'>,
): PropertyOutcome {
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

const getsReplies: Property<{ isExcused: boolean }> = property({
  name: 'the ServerApp gets replies',
  kind: 'always',
  watches: ['flower-patience', 'flower-ended', 'flower-client-raised', 'flower-server-raised', 'world-fault-hit'],
  start: (): { isExcused: boolean } => ({ isExcused: false }),
  observe(state, observation) {
    if (observation.kind === 'flower-ended') return satisfied;
    if (observation.kind !== 'flower-patience') {
      state.isExcused ||= observation.kind !== 'flower-client-raised' || !observation.data.isAllowed;
      return irrelevant;
    }
    if (state.isExcused || observation.data.replies > 0) return irrelevant;

    const cause =
      observation.data.missed > 0
        ? 'none came in time. Raise the time-out or TTL, or lower flower.clientTime'
        : 'each was an error, or was not waited for';
    const fact = factOf(observation, 'ended without a reply');
    return { ...violated(`the ServerApp got no reply, even without faults: ${cause}`, fact), signature: '' };
  },
});

/**
 * A rule of learning. Faults and adversaries may rightly keep a model from moving, so a run with either meets
 * `movement`.
 */
function requireRule(rule: Rule): Property<{ isDisturbed: boolean }> {
  return property({
    name: ruleNames[rule],
    kind: 'always',
    watches: ['flower-judged', 'flower-ended', 'world-fault-hit', 'world-adversary-started'],
    start: (): { isDisturbed: boolean } => ({ isDisturbed: false }),
    observe(state, observation) {
      if (observation.kind === 'world-fault-hit' || observation.kind === 'world-adversary-started') {
        state.isDisturbed = true;
        return irrelevant;
      }
      if (observation.kind === 'flower-ended') return rule === 'movement' ? satisfied : irrelevant;
      const { round, method, breach } = observation.data;
      if (observation.data.rule !== rule) return irrelevant;
      if (breach === null || (rule === 'movement' && state.isDisturbed)) return satisfied;

      const lines = [
        `after round ${round}, ${breach}`,
        ...(method === '' ? [] : [`aggregated by ${method}`]),
        `if this is meant, set flower.rules.${rule}=false`,
      ];
      return { ...violated(lines.join('\n'), factOf(observation, `broke the rule "${rule}"`)), signature: '' };
    },
  });
}

/** A property without which a run says nothing about the app. */
function requireOfPython(
  name: string,
  failure: 'flower-unrepeatable' | 'flower-python-failed',
  verdict: NonNullable<PropertyOutcome['verdict']>,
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

/** These properties are checked in every run, without any `expect`. */
export const flowerInvariants: readonly Property[] = [
  serverRaisesNothing,
  clientsRaiseNothing,
  weightsStayFinite,
  serverEnds,
  exchangesMessages,
  getsReplies,
  ...(Object.keys(ruleNames) as Rule[]).map((rule) => (rule === 'resume' ? resumesFromItsModel : requireRule(rule))),
  requireOfPython('Python repeats itself', 'flower-unrepeatable', 'nondeterministic'),
  requireOfPython('Python answers', 'flower-python-failed', 'crash'),
];
