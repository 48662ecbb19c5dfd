/**
 * Properties of training: what must hold in every run, and what scenarios may ask for by name.
 *
 * They fold over observations. Round keys start with a letter, so that no object has integer-like keys, and data of
 * past rounds are dropped where possible.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { factOf, irrelevant, satisfied, unmet, violated, type Property } from '../../../kernel/properties.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';

type ClosedRounds = { rounds: { [round: string]: { weights: string; node: string; sequence: number; at: number } } };

/** The model of a closed round, with the strategy's state if it has a state. */
function modelOf(data: ValueMap): string {
  const { state, broadcast } = (data['carried'] ?? {}) as { state?: BlobRef; broadcast?: BlobRef };
  return `${String(data['weights'])}${state ? `, state ${state.blob}` : ''}${broadcast ? `, broadcast ${broadcast.blob}` : ''}`;
}

/** A round has the same model and state every time it is closed, by any aggregator. */
export const oneModelPerRound: Property<ClosedRounds> = {
  name: 'one model per round',
  kind: 'always',
  watches: ['round-closed'],
  start: () => ({ rounds: {} }),
  observe(state, observation) {
    const round = Number(observation.data['round']);
    const weights = modelOf(observation.data);
    const { node, sequence, at } = observation;
    const firstClosing = (state.rounds[`r${round}`] ??= { weights, node, sequence, at });
    if (firstClosing.weights === weights) return satisfied;
    return violated(
      `round ${round} has two models`,
      {
        sequence: firstClosing.sequence,
        at: firstClosing.at,
        node: firstClosing.node,
        words: `${firstClosing.node} closed round ${round} with ${firstClosing.weights}`,
      },
      factOf(observation, `${node} closed round ${round} with ${weights}`),
    );
  },
};

type LatestRounds = { latest: { [node: string]: number } };

/** The rounds that one aggregator closes only grow; after a restart it continues from the round that it restored. */
export const committedRoundsOnlyGrow: Property<LatestRounds> = {
  name: 'committed rounds only grow',
  kind: 'always',
  watches: ['round-closed', 'member-restored'],
  start: () => ({ latest: {} }),
  observe(state, observation) {
    const { node } = observation;
    const round = Number(observation.data['round']);
    if (observation.kind === 'member-restored') {
      state.latest[node] = round;
      return irrelevant;
    }
    const previousRound = state.latest[node] ?? 0;
    state.latest[node] = round;
    if (round > previousRound) return satisfied;
    return violated(
      `${node} closed round ${round} after round ${previousRound}`,
      factOf(observation, `${node} closed round ${round}`),
    );
  },
};

/** A `sometimes` that is fulfilled by any observation of one kind. */
export function sometimesOfKind(name: string, kind: string): Property<null> {
  return { name, kind: 'sometimes', watches: [kind], start: () => null, observe: () => satisfied };
}

export const closedWithoutFullAttendance: Property<null> = {
  name: 'a round closed without full attendance',
  kind: 'sometimes',
  watches: ['round-closed'],
  start: () => null,
  observe: (_, { data }) =>
    Number(data['attendance']) < Number(data['selected'] ?? data['admitted']) ? satisfied : unmet,
};

/** What an observation `training-stopped` says. */
export const describeTrainingStop = ({ round, reason }: ValueMap): string =>
  `the training was stopped ${round === 0 ? 'before a round was closed' : `after round ${String(round)}`}: ${String(reason)}`;

export const trainingFinished: Property<null> = {
  name: 'training finished',
  kind: 'eventually',
  watches: ['training-started', 'round-closed', 'training-finished', 'training-stopped'],
  start: () => null,
  observe(_, observation) {
    if (observation.kind === 'training-finished') return satisfied;
    const { round } = observation.data;
    if (observation.kind === 'training-stopped') {
      const stopText = describeTrainingStop(observation.data);
      return { ...unmet, because: stopText, facts: [factOf(observation, stopText)] };
    }
    const because = round === undefined ? 'the training started' : `the training came to round ${String(round)}`;
    return { ...unmet, because, facts: [factOf(observation, because)] };
  },
};

export const finishedEarly: Property<null> = {
  name: 'training finished early',
  kind: 'sometimes',
  watches: ['training-finished'],
  start: () => null,
  observe: (_, { data }) => (data['reason'] === undefined ? unmet : satisfied),
};

export const workerSuspected = sometimesOfKind('a worker was suspected', 'worker-suspected');
export const workerReturned = sometimesOfKind('a worker returned', 'worker-returned');
export const workerResumed = sometimesOfKind('a worker resumed from disk', 'worker-resumed');
export const updateMissedRound = sometimesOfKind('an update with error feedback missed its round', 'residual-restored');
export const trainingStopped = sometimesOfKind('training was stopped', 'training-stopped');
