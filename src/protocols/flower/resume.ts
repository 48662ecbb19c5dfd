/**
 * The rule `resume`. A server may start again from any weights, if it repeats the rounds that they lack.
 * Round numbers often begin at 1 after a restart, so the rule counts the rounds that have led to each model.
 */
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../kernel/properties.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import type { FlowerData } from './observations.ts';
import { ruleNames } from './rules.ts';

/** A model that was sent after `trained` rounds of training. */
type Sent = { readonly at: readonly number[]; readonly trained: number };

type State = {
  sent: Sent[];
  roundsExpected: number;
  restarts: number;
  isResuming: boolean;
  /** Whether a checkpoint may hold a model that is newer than the last one sent. */
  mayHaveNewer: boolean;
  hasFiles: boolean;
  /** The last restart that lost training, in words. */
  loss: string | null;
};

/** The relative error of a checkpoint in half precision. */
const savingErrorMax = 0.01;

function measureDistance(one: readonly number[], other: readonly number[]): number {
  const gaps = one.map((value, index) => value - (other[index] ?? 0));
  return Math.sqrt(gaps.reduce((sum, gap) => sum + gap * gap, 0));
}

/** The rounds that have led to the first model of a life; undefined if the server never had it. */
function countTrained({ sent, mayHaveNewer }: State, at: readonly number[]): number | undefined {
  const last = sent.at(-1)!;
  let nearest = last;
  for (const one of sent) if (measureDistance(at, one.at) <= measureDistance(at, nearest.at)) nearest = one;

  const distance = measureDistance(at, nearest.at);
  if (mayHaveNewer && (distance > 0 || nearest === last)) return last.trained + 1;
  return distance <= savingErrorMax * measureDistance(at, []) ? nearest.trained : undefined;
}

function noteSent(state: State, { at, rounds }: FlowerData['flower-model-sent']): void {
  const before = state.sent.at(-1)?.trained ?? -1;
  const trained = state.isResuming && before >= 0 ? countTrained(state, at) : before + 1;
  if (state.hasFiles && (trained ?? 0) < before) {
    const weights =
      trained === undefined ? 'weights that it never had' : `the model that it sent in round ${trained + 1}`;
    state.loss = `after ${counted(before, 'round')}, the server started again from ${weights}`;
  }
  state.sent.push({ at, trained: trained ?? 0 });
  state.roundsExpected = rounds;
  state.isResuming = false;
  state.mayHaveNewer = false;
}

function describeBreach({ sent, roundsExpected, restarts, loss }: State): string | undefined {
  if (loss === null) return undefined;

  const trained = sent.at(-1)!.trained + 1;
  // A server that keeps its count repeats at most the open round at each restart. Any other may have stopped early.
  const hasKeptCount = sent.length >= roundsExpected && sent.length <= roundsExpected + restarts;
  if (trained >= roundsExpected || !hasKeptCount) return undefined;
  return [
    `${loss}, and did not repeat the lost rounds`,
    `the last model has ${counted(trained, 'round')} of training, expected ${roundsExpected}`,
    'if this is meant, set flower.rules.resume=false',
  ].join('\n');
}

/** The property of the rule `resume`. */
export const resumesFromItsModel: Property<State> = observing<FlowerData>().property({
  name: ruleNames.resume,
  kind: 'always',
  watches: [
    'flower-model-sent',
    'flower-collected',
    'flower-saving',
    'flower-server-restarted',
    'flower-server-raised',
    'flower-ended',
  ],
  start: (): State => ({
    sent: [],
    roundsExpected: 0,
    restarts: 0,
    isResuming: false,
    mayHaveNewer: false,
    hasFiles: false,
    loss: null,
  }),
  observe(state, observation) {
    switch (observation.kind) {
      case 'flower-model-sent':
        noteSent(state, observation.data);
        return irrelevant;
      case 'flower-server-restarted':
        state.restarts++;
        state.isResuming = true;
        state.hasFiles = observation.data.files > 0;
        return irrelevant;
      case 'flower-server-raised':
        state.loss = null;
        return irrelevant;
      case 'flower-ended': {
        const breach = describeBreach(state);
        if (breach === undefined) return satisfied;
        return { ...violated(breach, factOf(observation, 'broke the rule "resume"')), signature: '' };
      }
      default:
        state.mayHaveNewer ||= !state.isResuming;
        return irrelevant;
    }
  },
});
