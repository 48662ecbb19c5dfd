/**
 * Properties of shared work: what the model of a round may be learned from, and what it must be.
 *
 * They hold for every proposal of every leader, committed or not, and use the workers' own observations rather than
 * trusting an aggregator's view.
 */
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Observation,
  type ObservationOfKind,
  type Property,
} from '../../../kernel/properties.ts';
import { sometimesOfKind } from '../training/invariants.ts';
import type { WorkSharingData } from './observations.ts';

const { isKind, property } = observing<WorkSharingData>();

type Cohort = WorkSharingData['workers-selected'];
/** The newest selections of workers. A round's selections are numbered by `draw`, and later ones add replacements. */
type Cohorts = { cohorts?: readonly Cohort[] };

/** A leader that was cut off may propose a round that the other members closed a while ago. */
const cohortsKept = 16;

/** The workers of the draw that an observation names. */
const cohortOf = ({ cohorts }: Cohorts, { data }: Observation): readonly string[] | undefined =>
  cohorts?.find(({ round, draw }) => round === data.round && draw === data.draw)?.workers;

function noteCohort(
  state: Cohorts,
  observation: ObservationOfKind<WorkSharingData, 'workers-selected'>,
): typeof irrelevant {
  if (cohortOf(state, observation) !== undefined) return irrelevant;
  state.cohorts = [...(state.cohorts ?? []), observation.data].slice(-cohortsKept);
  return irrelevant;
}

type SentUpdate = { round: number; update: string };
type CountingState = Cohorts & {
  /**
   * The Byzantine nodes. Their observations do not count, since such a node may report a different update than it sent.
   */
  liars: { [node: string]: boolean };
  admitted: { [worker: string]: boolean };
  /** The newest updates that each worker sent. */
  sent: { [worker: string]: readonly SentUpdate[] };
};

/**
 * How many updates of each worker are remembered. A worker may send again when a round is announced again, but older
 * updates are never requested.
 */
const sentKept = 4;

function checkCounted(state: CountingState, observation: ObservationOfKind<WorkSharingData, 'round-proposed'>) {
  const { round, updates } = observation.data;
  const { node } = observation;
  const countedWorkers = new Set<string>();
  const cohort = cohortOf(state, observation);
  const selectedWorkers = cohort === undefined ? undefined : new Set(cohort);
  for (const { worker, update } of updates) {
    const fact = () => factOf(observation, `${node} counted ${update} of ${worker} in round ${round}`);
    if (state.admitted[worker] !== true) {
      return violated(`${node} counted an update of ${worker}, which was not admitted`, fact());
    }
    if (selectedWorkers?.has(worker) === false) {
      return violated(`${node} counted an update of ${worker}, which was not selected`, fact());
    }
    if (countedWorkers.has(worker)) {
      return violated(`${node} counted two updates of ${worker} in round ${round}`, fact());
    }
    countedWorkers.add(worker);
    if (state.liars[worker] === true) continue;
    const wasSent = (state.sent[worker] ?? []).some((sent) => sent.round === round && sent.update === update);
    if (!wasSent) return violated(`${node} counted an update that ${worker} never sent for round ${round}`, fact());
  }
  return satisfied;
}

export const countedUpdatesWereSent: Property<CountingState> = property({
  name: 'every counted update was sent for that round by an admitted worker, once',
  kind: 'always',
  watches: ['world-adversary-started', 'worker-admitted', 'workers-selected', 'update-sent', 'round-proposed'],
  start: () => ({ liars: {}, admitted: {}, sent: {} }),
  observe(state, observation) {
    const { node, kind, data } = observation;
    if (kind === 'workers-selected') return noteCohort(state, observation);
    if (kind === 'world-adversary-started') {
      state.liars[node] = true;
      return irrelevant;
    }
    if (kind === 'worker-admitted') {
      state.admitted[String(data.worker)] = true;
      return irrelevant;
    }
    if (kind === 'update-sent') {
      const sent = { round: Number(data.round), update: String(data.update) };
      state.sent[node] = [...(state.sent[node] ?? []), sent].slice(-sentKept);
      return irrelevant;
    }
    return checkCounted(state, observation);
  },
});

type AwaitingState = Cohorts & {
  /**
   * The newest round that may be open anywhere: the one after the newest that any member has reported as committed.
   * `round-opened` alone is not enough, because a member that serves no worker opens a round without an observation,
   * and offers its part.
   */
  round: number;
  /** The first round in which each worker is awaited; 0 once the worker is excused, and −1 once it takes no part. */
  awaitedFrom: { [worker: string]: number };
  /**
   * The members that suspect each worker. While the leader changes, two members may serve a worker that only one of
   * them hears.
   */
  suspectedBy?: { [worker: string]: string[] };
};

/** Observations after which a worker is not waited for. */
const excuseKinds = new Set(['equivocation-proved', 'share-empty']);
/** Observations after which a worker takes no part, until it is admitted again. */
const departureKinds = new Set(['worker-removed', 'worker-left', 'site-refused']);

/**
 * Observations after which a worker is awaited from the next round on. The open round may already be closing, or goes
 * on without the worker.
 */
const returnKinds = new Set(['worker-returned', 'update-refused']);

function awaitFromNextRound(state: AwaitingState, worker: string): void {
  if ((state.awaitedFrom[worker] ?? 0) > 0) state.awaitedFrom[worker] = state.round + 1;
}

/** Ends one member's suspicion of these workers. */
function endSuspicion(state: AwaitingState, member: string, workers: readonly string[]): void {
  const { suspectedBy = {} } = state;
  for (const worker of workers) {
    const members = suspectedBy[worker] ?? [];
    if (!members.includes(member)) continue;
    const otherMembers = members.filter((other) => other !== member);
    if (otherMembers.length === 0) delete suspectedBy[worker];
    else suspectedBy[worker] = otherMembers;
    awaitFromNextRound(state, worker);
  }
}

function noteWorker(state: AwaitingState, { node, kind, data }: Observation): void {
  const worker = String(data.worker);
  const awaitedFrom = state.awaitedFrom[worker];
  if (kind === 'worker-returned' || kind === 'worker-removed') endSuspicion(state, node, [worker]);
  if (kind === 'worker-suspected') ((state.suspectedBy ??= {})[worker] ??= []).push(node);
  else if (departureKinds.has(kind)) state.awaitedFrom[worker] = -1;
  else if (excuseKinds.has(kind)) state.awaitedFrom[worker] = 0;
  else if (returnKinds.has(kind)) awaitFromNextRound(state, worker);
  else if (awaitedFrom === undefined || awaitedFrom === -1) state.awaitedFrom[worker] = state.round + 1;
}

/**
 * A round that closes before its time-out includes every participating worker that is not suspected, regardless of
 * which aggregator served it or took it over. With selection, this applies to the selected workers.
 *
 * The guarantee starts in the round after the one in which a worker was admitted, returned or had an update refused:
 * parts already offered stay valid, so that a late worker cannot keep a round open. In terms of the log, the first
 * guaranteed round is the one whose predecessor was committed after the admission.
 *
 * A member's suspicion lasts until that member hears from the worker, takes it over again, removes it or is killed.
 */
export const completeRoundsCountAll: Property<AwaitingState> = {
  name: 'a round that closes before its time counts every worker that is not suspected',
  kind: 'always',
  watches: [
    'round-opened',
    'round-closed',
    'worker-admitted',
    'workers-selected',
    'worker-suspected',
    'workers-taken-over',
    'world-killed',
    ...returnKinds,
    ...excuseKinds,
    ...departureKinds,
    'round-proposed',
  ],
  start: () => ({ round: 0, awaitedFrom: {} }),
  observe(state, observation) {
    const { node, kind, data } = observation;
    if (isKind(observation, 'workers-selected')) return noteCohort(state, observation);
    if (kind === 'round-opened') state.round = Math.max(state.round, Number(data.round));
    else if (kind === 'round-closed') state.round = Math.max(state.round, Number(data.round) + 1);
    else if (kind === 'world-killed') endSuspicion(state, node, Object.keys(state.suspectedBy ?? {}));
    else if (isKind(observation, 'workers-taken-over')) endSuspicion(state, node, observation.data.workers);
    else if (kind !== 'round-proposed') noteWorker(state, observation);
    if (!isKind(observation, 'round-proposed')) return irrelevant;
    const { round, complete, updates } = observation.data;
    if (!complete) return irrelevant;
    const counted = new Set(updates.map((update) => update.worker));
    const isMissing = (worker: string) =>
      state.awaitedFrom[worker]! > 0 &&
      state.awaitedFrom[worker]! <= round &&
      state.suspectedBy?.[worker] === undefined &&
      !counted.has(worker);
    const asked = data.draw === undefined ? Object.keys(state.awaitedFrom).sort() : cohortOf(state, observation);
    const missing = asked?.find(isMissing);
    if (missing === undefined) return satisfied;
    return violated(
      `${observation.node} closed round ${round} as complete, and ${missing} is not in it`,
      factOf(
        observation,
        `${observation.node} proposed round ${round} from ${updates.length} updates, none of them of ${missing}`,
      ),
    );
  },
};

export const workersTakenOver = sometimesOfKind('an aggregator took workers over', 'workers-taken-over');
export const equivocationProved = sometimesOfKind('an equivocation was proved', 'equivocation-proved');
export const aggregatorSuspected = sometimesOfKind('an aggregator was suspected', 'aggregator-suspected');
export const aggregatorReturned = sometimesOfKind('an aggregator returned', 'aggregator-returned');
export const roundOverdue = sometimesOfKind('a round was overdue', 'round-overdue');

export const workersSelected = sometimesOfKind('workers were selected', 'workers-selected');

export const replacementsSelected: Property<null> = property({
  name: 'missing workers were replaced',
  kind: 'sometimes',
  watches: ['workers-selected'],
  start: () => null,
  observe: (_, { data }) => (Number(data.draw) > 1 ? satisfied : unmet),
});

type ByzantineNodes = { liars: { [node: string]: boolean } };

/** A merging rule was tested: the update of a Byzantine worker was well-formed enough to be counted. */
export const lieCounted: Property<ByzantineNodes> = property({
  name: 'a round counted the update of an adversary',
  kind: 'sometimes',
  watches: ['world-adversary-started', 'round-proposed'],
  start: () => ({ liars: {} }),
  observe(state, observation) {
    if (observation.kind === 'world-adversary-started') {
      state.liars[observation.node] = true;
      return irrelevant;
    }
    return observation.data.updates.some(({ worker }) => state.liars[worker] === true) ? satisfied : unmet;
  },
});
