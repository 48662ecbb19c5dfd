/** Properties of membership. A bootstrap keeps what it knows in memory, so it starts again after each restart. */
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import type { MembershipData } from './observations.ts';
import { compareVersions } from './rules.ts';

const { property } = observing<MembershipData>();

type Version = { life: number; announcement: number; departed: boolean };
type Versions = { bootstraps: { [bootstrap: string]: { [peer: string]: Version } } };

/** What a bootstrap knows of a peer is only ever replaced by a newer version. */
export const knowledgeOnlyGrows: Property<Versions> = property({
  name: "a bootstrap's knowledge of a peer only grows",
  kind: 'always',
  watches: ['bootstrap-started', 'peer-known'],
  start: () => ({ bootstraps: {} }),
  observe(state, observation) {
    const { node, kind } = observation;
    if (kind === 'bootstrap-started') {
      state.bootstraps[node] = {};
      return irrelevant;
    }
    const { peer, life, announcement, departed } = observation.data;
    const versionsByPeer = (state.bootstraps[node] ??= {});
    const previous = versionsByPeer[peer];
    const version = { life, announcement, departed };
    versionsByPeer[peer] = version;
    if (previous === undefined || compareVersions(version, previous) > 0) return satisfied;
    return violated(
      `${node} replaced what it knew of ${peer} by something older`,
      factOf(
        observation,
        `life ${life} announcement ${announcement} came after life ${previous.life} announcement ${previous.announcement}`,
      ),
    );
  },
});

/** A bootstrap learned of a node from another bootstrap, before the node had announced itself there. */
export const learnedByExchange: Property<null> = property({
  name: 'a bootstrap learned of a node from another',
  kind: 'sometimes',
  watches: ['peer-known'],
  start: () => null,
  observe: (_, { data }) => (data.from === 'exchange' ? satisfied : irrelevant),
});

/** A node that had fallen silent was removed from a view. */
export const peerExpired: Property<null> = {
  name: 'a bootstrap struck off a silent node',
  kind: 'sometimes',
  watches: ['peer-expired'],
  start: () => null,
  observe: () => satisfied,
};

/** A bootstrap that had died restarted. */
export const bootstrapReturned: Property<{ started: { [bootstrap: string]: boolean } }> = {
  name: 'a bootstrap returned',
  kind: 'sometimes',
  watches: ['bootstrap-started'],
  start: () => ({ started: {} }),
  observe(state, { node }) {
    if (state.started[node] === true) return satisfied;
    state.started[node] = true;
    return irrelevant;
  },
};
