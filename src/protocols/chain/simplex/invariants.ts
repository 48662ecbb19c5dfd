/**
 * The properties of Simplex, over the observations of honest validators.
 *
 * The first eight are those of Commonware's fuzzer (consensus/fuzz/src/invariants.rs). They import nothing of the rules
 * or of the quorum arithmetic, so that a bug there cannot hide itself.
 */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import type { ChainData } from '../observations.ts';
import {
  certificatesAreValid,
  finalizedHasNoRival,
  finalizedIsNotNullified,
  finalizedWasNotarized,
  noConflictingVotes,
  noneOverAFinalizedView,
  noValidatorHoldsBoth,
  oneNotarizationAView,
} from './certificate-invariants.ts';
import {
  noneRecent,
  placeOf,
  recentAt,
  recentEntry,
  remembered,
  short,
  viewWords,
  type Recent,
  type Said,
} from './judging.ts';
import { allReachOneHeight, finalizesAfterHealing } from './liveness.ts';

const { property } = observing<ChainData>();

const oneBlockAHeight: Property<Recent<{ digest: string; fact: Said }>> = property({
  name: 'one final block at each height',
  kind: 'always',
  watches: ['block-finalized', 'state-synced', 'chain-restored'],
  start: noneRecent,
  observe(heights, observation) {
    const { height, digest } = observation.data;
    const said = (): Said => factOf(observation, `has the final block ${short(digest)} at height ${height}`);
    const first = recentEntry(heights, height, 4 * remembered, () => ({ digest, fact: said() }));
    if (first === undefined) return irrelevant;
    if (first.digest === digest) return satisfied;
    return violated(
      `${first.fact.node} and ${observation.node} have different final blocks at height ${height}`,
      first.fact,
      said(),
    );
  },
});

const finalBlocksFormAChain: Property<Recent<{ digest: string; parent: string; fact: Said }>> = property({
  name: 'each final block extends the one before it',
  kind: 'always',
  watches: ['block-finalized'],
  start: noneRecent,
  observe(heights, observation) {
    const { height, digest, parent } = observation.data;
    const said = (): Said =>
      factOf(observation, `finalized ${short(digest)} at height ${height}, a child of ${short(parent)}`);
    recentEntry(heights, height, remembered, () => ({ digest, parent, fact: said() }));
    const below = recentAt(heights, height - 1);
    const above = recentAt(heights, height + 1);
    const broken = (child: number): string => `the final block ${child} is no child of the final block ${child - 1}`;
    if (below !== undefined && below.digest !== parent) return violated(broken(height), below.fact, said());
    if (above !== undefined && above.parent !== digest) return violated(broken(height + 1), above.fact, said());
    return below === undefined && above === undefined ? irrelevant : satisfied;
  },
});

const oneSetAnEpoch: Property<Recent<{ members: string; fact: Said }>> = property({
  name: 'one validator set in each epoch',
  kind: 'always',
  watches: ['epoch-entered'],
  start: noneRecent,
  observe(epochs, observation) {
    const epoch = observation.data.epoch;
    const members = observation.data.members.map(({ node, power }) => `${node} (${power})`).join(', ');
    const fact = factOf(observation, `entered epoch ${epoch} with ${members}`);
    const first = recentEntry(epochs, epoch, 64, () => ({ members, fact }));
    if (first === undefined) return irrelevant;
    return first.members === members ? satisfied : violated(`epoch ${epoch} has two validator sets`, first.fact, fact);
  },
});

const noHonestNodeIsAccused: Property<{ [node: NodeId]: true }> = property({
  name: 'no honest validator is accused',
  kind: 'always',
  watches: ['double-vote-found', 'world-adversary-started'],
  start: () => ({}),
  observe(liars, observation) {
    if (observation.kind === 'world-adversary-started') {
      liars[observation.node] = true;
      return irrelevant;
    }
    const accused = observation.data.accused;
    if (liars[accused] === true) return satisfied;
    const fact = factOf(observation, `found a double vote of ${accused} in ${viewWords(observation.data)}`);
    return violated(`${observation.node} accuses ${accused}, which is honest`, fact);
  },
});

/** The newest final block, and the blocks of later views that are notarized. */
type Open = { height: number; place: number; digest: string; notarized: { place: number; digest: string }[] };

/** Holds when a block becomes final that passes over at least `count` notarized blocks. */
function abandonedBlocksProperty(name: string, count: number): Property<Open> {
  return property({
    name,
    kind: 'sometimes',
    watches: ['certificate-accepted', 'block-finalized'],
    start: () => ({ height: 0, place: 0, digest: '', notarized: [] }),
    observe(open, observation) {
      const { kind, data } = observation;
      const place = placeOf(data);
      const digest = data.digest;
      if (kind === 'certificate-accepted') {
        const isNew =
          place > open.place && digest !== open.digest && !open.notarized.some((one) => one.digest === digest);
        if (data.vote === 'notarize' && isNew) {
          open.notarized = [...open.notarized.slice(1 - remembered), { place, digest }];
        }
        return irrelevant;
      }
      const { height } = data;
      if (height <= open.height) return irrelevant;
      const others = open.notarized.filter((one) => one.digest !== digest);
      const waiting = others.filter((one) => one.place > place);
      const follows = height === open.height + 1;
      Object.assign(open, { height, place, digest, notarized: waiting });
      return follows && others.length - waiting.length >= count ? satisfied : irrelevant;
    },
  });
}

/** Holds when a validator finalizes a block, and no honest one has seen a finalization of it. */
const finalThroughDescendant: Property<Recent<string>> = property({
  name: 'a block became final through a descendant',
  kind: 'sometimes',
  watches: ['certificate-accepted', 'block-finalized'],
  start: noneRecent,
  observe(finalized, observation) {
    const { kind, data: ballot } = observation;
    const place = placeOf(ballot);
    if (kind === 'certificate-accepted') {
      if (ballot.vote === 'finalize') recentEntry(finalized, place, remembered, () => ballot.digest);
      return irrelevant;
    }
    const later = finalized.order.filter((one) => one >= place).map((one) => recentAt(finalized, one));
    return place > finalized.floor && later.length > 0 && !later.includes(ballot.digest) ? satisfied : irrelevant;
  },
});

export const simplexInvariants: readonly Property[] = [
  oneBlockAHeight,
  finalBlocksFormAChain,
  finalizedIsNotNullified,
  finalizedHasNoRival,
  oneNotarizationAView,
  finalizedWasNotarized,
  noValidatorHoldsBoth,
  certificatesAreValid,
  noneOverAFinalizedView,
  oneSetAnEpoch,
  noConflictingVotes,
  noHonestNodeIsAccused,
];

export const simplexPhrases: readonly Property[] = [
  finalizesAfterHealing,
  allReachOneHeight,
  sometimesObserved('a view was nullified', 'certificate-accepted', ({ vote }) => vote === 'nullify'),
  abandonedBlocksProperty('a notarized block was abandoned', 1),
  abandonedBlocksProperty('a fork of five notarized blocks was abandoned', 5),
  finalThroughDescendant,
  sometimesObserved('a double vote was found', 'double-vote-found'),
  sometimesObserved('a proposal was refused', 'proposal-refused'),
  sometimesObserved('an epoch ended', 'epoch-entered', ({ epoch }) => Number(epoch) > 0),
];
