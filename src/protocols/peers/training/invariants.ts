/** The properties of work between peers. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type KindOf,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import { isWorldKind } from '../../../kernel/verdicts/world-kinds.ts';
import { errorCodes } from '../requests/messages.ts';
import type { PeerTrainingData } from './observations.ts';

const { property } = observing<PeerTrainingData>();

function always<Entry extends Value, Kind extends KindOf<PeerTrainingData>>(
  name: string,
  watches: readonly Kind[],
  observe: (state: Record<string, NoInfer<Entry>>, seen: ObservationOfKind<PeerTrainingData, Kind>) => PropertyOutcome,
): Property<Record<string, Entry>> {
  const counts = ({ honest, kind }: Observation): boolean => honest || isWorldKind(kind);
  return property({
    name,
    kind: 'always',
    watches,
    start: () => ({}),
    observe: (state, seen) => (counts(seen) ? observe(state, seen) : irrelevant),
  });
}

const unless = (isBroken: boolean, seen: Observation, words: string): PropertyOutcome =>
  isBroken ? violated(`${seen.node} ${words}`, factOf(seen, words)) : satisfied;

export const onlyAuthorized: Property<Record<string, readonly string[]>> = always(
  'a peer works only for those that its owner authorised',
  ['work-authorized', 'request-served', 'work-begun', 'bundle-accepted'],
  (state, seen) => {
    if (seen.kind !== 'work-authorized') {
      return unless(
        !state[seen.node]?.includes(seen.data.peer),
        seen,
        `served ${seen.data.peer} without authorisation`,
      );
    }
    state[seen.node] = seen.data.peers;
    return irrelevant;
  },
);

export const requestsEndOnce: Property<Record<string, string>> = always(
  'a request ends at most once, at the peer that was asked',
  ['request-made', 'request-ended'],
  (state, seen) => {
    const { id, peer } = seen.data;
    const key = `${seen.node} ${id}`;
    const asked = state[key];
    if (seen.kind === 'request-made') {
      state[key] = peer;
      return irrelevant;
    }
    delete state[key];
    return unless(
      asked === undefined || (seen.data.code === 0 && asked !== peer),
      seen,
      `ended request ${id}, which did not wait for ${peer}`,
    );
  },
);

export const bundlesAreAuthentic: Property<Record<string, boolean>> = always(
  'an accepted bundle has the files that its sender sealed',
  ['bundle-sealed', 'bundle-accepted', 'world-adversary-started'],
  (state, seen) => {
    if (seen.kind === 'world-adversary-started') {
      state[seen.node] = true;
      return irrelevant;
    }
    const { peer, root } = seen.data;
    if (seen.kind === 'bundle-sealed') state[`${seen.node} ${peer} ${root}`] = true;
    // A Byzantine sender need not report what it seals.
    if (seen.kind !== 'bundle-accepted' || state[peer] === true) return irrelevant;
    return unless(!state[`${peer} ${seen.node} ${root}`], seen, `accepted a bundle that ${peer} did not seal for it`);
  },
);

export const pausesHold: Property<Record<string, { isStopped: boolean; until: number }>> = always(
  'a stopped or paused worker begins no round',
  ['work-switched', 'work-paused', 'work-begun'],
  (state, seen) => {
    const { kind, data } = seen;
    const key = `${seen.node} ${data.life}`;
    const { isStopped = false, until = 0 } = state[key] ?? {};
    if (kind === 'work-begun') {
      return unless(isStopped || data.mono < until, seen, 'began a round while it was stopped or paused');
    }
    state[key] =
      kind === 'work-paused' ? { isStopped, until: data.until } : { isStopped: data.state === 'stopped', until: 0 };
    return irrelevant;
  },
);

export const roundsOnlyGrow: Property<Record<string, { training: string; round: number }>> = always(
  'a coordinator closes no round twice',
  ['peer-round-closed', 'world-restored'],
  (state, seen) => {
    if (seen.kind === 'world-restored') {
      // A disk that lied about a save has taken the rounds back.
      if (seen.data.lost.length > 0) delete state[seen.node];
      return irrelevant;
    }
    const { training, round } = seen.data;
    const last = state[seen.node];
    state[seen.node] = { training, round };
    return unless(
      last?.training === training && round <= last.round,
      seen,
      `closed round ${round} after round ${last?.round}`,
    );
  },
);

function phrase(
  kind: Property['kind'],
  name: string,
  watches: readonly string[],
  holds: (data: ValueMap) => boolean,
): Property {
  return {
    name,
    kind,
    watches,
    start: () => null,
    observe: (_state, { honest, data }) => (honest && holds(data) ? satisfied : unmet),
  };
}

export const workPhrases: readonly Property[] = [
  phrase(
    'eventually',
    'the peers finish their training',
    ['peer-round-closed', 'peer-training-restored'],
    ({ phase }) => phase === 'finished',
  ),
  phrase(
    'sometimes',
    'a coordinator closed a round without a worker',
    ['peer-round-closed'],
    ({ missing }) => missing !== 0,
  ),
  phrase(
    'sometimes',
    'a coordinator resumed its training',
    ['peer-training-restored'],
    ({ phase }) => phase === 'running',
  ),
  phrase('sometimes', 'a request timed out', ['request-ended'], ({ code }) => code === errorCodes.timeout),
  phrase(
    'sometimes',
    'an unauthorised request was refused',
    ['request-ended'],
    ({ code }) => code === errorCodes.unauthorized,
  ),
];
