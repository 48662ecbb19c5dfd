/** The properties of work between peers. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  unmet,
  violated,
  type Observation,
  type Outcome,
  type Property,
} from '../../../kernel/properties.ts';
import { isWorldKind } from '../../../kernel/world-kinds.ts';
import { errorCodes } from '../requests/messages.ts';

function always<Entry extends Value>(
  name: string,
  watches: readonly string[],
  observe: (state: Record<string, Entry>, seen: Observation) => Outcome,
): Property<Record<string, Entry>> {
  const counts = ({ honest, kind }: Observation): boolean => honest || isWorldKind(kind);
  return {
    name,
    kind: 'always',
    watches,
    start: () => ({}),
    observe: (state, seen) => (counts(seen) ? observe(state, seen) : irrelevant),
  };
}

const unless = (isBroken: boolean, seen: Observation, words: string): Outcome =>
  isBroken ? violated(`${seen.node} ${words}`, factOf(seen, words)) : satisfied;

export const onlyAuthorized = always<readonly string[]>(
  'a peer works only for those that its owner authorised',
  ['work-authorized', 'request-served', 'work-begun', 'bundle-accepted'],
  (state, seen) => {
    const { peer, peers } = seen.data as { peer: string; peers: readonly string[] };
    if (seen.kind !== 'work-authorized')
      return unless(!state[seen.node]?.includes(peer), seen, `served ${peer} without authorisation`);
    state[seen.node] = peers;
    return irrelevant;
  },
);

export const requestsEndOnce = always<string>(
  'a request ends at most once, at the peer that was asked',
  ['request-made', 'request-ended'],
  (state, seen) => {
    const { id, peer, code } = seen.data as { id: string; peer: string; code: number };
    const key = `${seen.node} ${id}`;
    const asked = state[key];
    if (seen.kind === 'request-made') {
      state[key] = peer;
      return irrelevant;
    }
    delete state[key];
    return unless(
      asked === undefined || (code === 0 && asked !== peer),
      seen,
      `ended request ${id}, which did not wait for ${peer}`,
    );
  },
);

export const bundlesAreAuthentic = always<boolean>(
  'an accepted bundle has the files that its sender sealed',
  ['bundle-sealed', 'bundle-accepted', 'world-adversary-started'],
  (state, seen) => {
    const { peer, root } = seen.data as { peer: string; root: string };
    if (seen.kind === 'world-adversary-started') state[seen.node] = true;
    if (seen.kind === 'bundle-sealed') state[`${seen.node} ${peer} ${root}`] = true;
    // A Byzantine sender need not report what it seals.
    if (seen.kind !== 'bundle-accepted' || state[peer] === true) return irrelevant;
    return unless(!state[`${peer} ${seen.node} ${root}`], seen, `accepted a bundle that ${peer} did not seal for it`);
  },
);

export const pausesHold = always<{ isStopped: boolean; until: number }>(
  'a stopped or paused worker begins no round',
  ['work-switched', 'work-paused', 'work-begun'],
  (state, seen) => {
    const data = seen.data as { life: number; state: string; until: number; mono: number };
    const key = `${seen.node} ${data.life}`;
    const { isStopped = false, until = 0 } = state[key] ?? {};
    if (seen.kind === 'work-begun')
      return unless(isStopped || data.mono < until, seen, 'began a round while it was stopped or paused');
    state[key] =
      seen.kind === 'work-paused'
        ? { isStopped, until: data.until }
        : { isStopped: data.state === 'stopped', until: 0 };
    return irrelevant;
  },
);

export const roundsOnlyGrow = always<{ training: string; round: number }>(
  'a coordinator closes no round twice',
  ['peer-round-closed', 'world-restored'],
  (state, seen) => {
    if (seen.kind === 'world-restored') {
      // A disk that lied about a save has taken the rounds back.
      if ((seen.data['lost'] as readonly string[]).length > 0) delete state[seen.node];
      return irrelevant;
    }
    const [{ training, round }, last] = [seen.data as { training: string; round: number }, state[seen.node]];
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
