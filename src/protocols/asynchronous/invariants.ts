/** What holds in every training without rounds, and what its scenarios may ask for. */
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../kernel/properties.ts';
import type { AsynchronousData } from './observations.ts';

const { property } = observing<AsynchronousData>();

/** The data of `buffer-applied`. Each update names the version that it was trained on. */
export type BufferApplied = AsynchronousData['buffer-applied'];

type LastCounted = { [worker: string]: { assignment: number; round: number; sequence: number; at: number } };

const countsOnce: Property<LastCounted> = property({
  name: 'each update counts at most once',
  kind: 'always',
  watches: ['buffer-applied', 'parameter-server-started'],
  start: () => ({}),
  observe(last, observation) {
    const { kind, data, node, sequence, at } = observation;
    if (kind === 'parameter-server-started') {
      // A model that a disk has lost takes its updates with it.
      for (const [worker, { round }] of Object.entries(last)) if (round > data.version) delete last[worker];
      return irrelevant;
    }
    const { round, updates } = data;
    for (const { worker, assignment } of [...updates].sort((a, b) => a.assignment - b.assignment)) {
      const earlier = last[worker];
      last[worker] = { assignment, round, sequence, at };
      if (earlier === undefined || earlier.assignment < assignment) continue;
      return violated(
        `assignment ${assignment} of ${worker} was counted again, or after a later one`,
        {
          sequence: earlier.sequence,
          at: earlier.at,
          node,
          words: `round ${earlier.round} counted assignment ${earlier.assignment}`,
        },
        factOf(observation, `round ${round} counted assignment ${assignment}`),
      );
    }
    return satisfied;
  },
});

/** A property of each buffer alone; `faultOf` says what is wrong with one. */
function propertyOfEachBuffer(name: string, faultOf: (applied: BufferApplied) => string | undefined): Property<null> {
  return property({
    name,
    kind: 'always',
    watches: ['buffer-applied'],
    start: () => null,
    observe(_, observation) {
      const applied = observation.data;
      const fault = faultOf(applied);
      return fault === undefined
        ? satisfied
        : violated(fault, factOf(observation, `round ${applied.round} applied its buffer`));
    },
  });
}

const withinStaleness = propertyOfEachBuffer(
  'counted updates are within the bound on staleness',
  ({ round, updates, stalenessMax }) => {
    const beyond = updates.find(({ version }) => version >= round || round - 1 - version > stalenessMax);
    return beyond && `an update of ${beyond.worker} for version ${beyond.version} was added to version ${round - 1}`;
  },
);

const oneEach = propertyOfEachBuffer(
  'a robust rule gets one update of each worker',
  ({ round, updates, takesOneEach }) => {
    const senders = new Set(updates.map(({ worker }) => worker)).size;
    return takesOneEach && senders < updates.length
      ? `the ${updates.length} updates of round ${round} came from ${senders}`
      : undefined;
  },
);

type Acknowledged = { version: number; buffered: number; sequence: number; at: number };

const keepsAcknowledged: Property<{ last: Acknowledged | null }> = property({
  name: 'the parameter server keeps what it has acknowledged',
  kind: 'always',
  watches: ['result-counted', 'parameter-server-started', 'world-restored'],
  start: () => ({ last: null }),
  observe(state, observation) {
    const { kind, data, node, role, sequence, at } = observation;
    if (kind === 'world-restored') {
      if (role === 'parameter-server' && data.lost.length > 0) state.last = null;
      return irrelevant;
    }
    const { last } = state;
    const { version, buffered } = data;
    state.last = { version, buffered, sequence, at };
    if (last === null || kind === 'result-counted') return irrelevant;
    if (version > last.version || (version === last.version && buffered >= last.buffered)) return satisfied;
    return violated(
      `${node} lost updates that it had acknowledged`,
      {
        sequence: last.sequence,
        at: last.at,
        node,
        words: `it had version ${last.version} and ${last.buffered} in its buffer`,
      },
      factOf(observation, `it came back with version ${version} and ${buffered} in its buffer`),
    );
  },
});

export const asynchronousInvariants: readonly Property[] = [countsOnce, withinStaleness, oneEach, keepsAcknowledged];

export const asynchronousPhrases: readonly Property[] = [
  { ...sometimesObserved('the last buffer was applied', 'parameter-server-finished'), kind: 'eventually' },
  sometimesObserved('a stale update counted', 'buffer-applied', ({ staleness }) => Number(staleness) > 0),
  sometimesObserved('an update was too stale', 'result-discarded', ({ reason }) => reason === 'tooStale'),
  sometimesObserved(
    'the parameter server resumed',
    'parameter-server-started',
    ({ version, buffered }) => version !== 0 || buffered !== 0,
  ),
];
