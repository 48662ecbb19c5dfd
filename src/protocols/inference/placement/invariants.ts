/** Properties of placement. */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Fact,
  type Property,
} from '../../../kernel/properties.ts';
import type { PlacementData } from './observations.ts';
import { comparePlans } from './plans.ts';
import { includes, layersOf, type Span } from './spans.ts';

const { property } = observing<PlacementData>();

type Planned = PlacementData['layers-planned'];

/** This is why moves end: see plans.ts. */
const plansRise: Property<Record<NodeId, Planned & { fact: Pick<Fact, keyof Fact> }>> = property({
  name: 'while its peers stay the same, a server takes only better plans',
  kind: 'always',
  watches: ['layers-planned', 'world-restored'],
  start: () => ({}),
  observe(last, observation) {
    const { node } = observation;
    if (observation.kind === 'world-restored') {
      delete last[node];
      return irrelevant;
    }
    const before = last[node];
    const planned = observation.data;
    const fact = factOf(observation, `took the plan ${planned.plan}`);
    last[node] = { ...planned, fact };
    if (before?.epoch !== planned.epoch || comparePlans(planned, before) > 0) return satisfied;
    return violated(`${node} left a plan for one that is no better`, before.fact, fact);
  },
});

const restsAfterSeconds = 30;
const causes = [
  'world-restored',
  'world-killed',
  'world-left',
  'world-fault-hit',
  'layers-doubted',
  'layers-not-loaded',
];

/**
 * This property judges by what servers load, not by their plans. It suits scenarios whose spans are fetched within
 * seconds.
 */
const serversRest: Property<{ disturbedAt: number }> = {
  name: `servers stop moving within ${restsAfterSeconds} s of a change`,
  kind: 'always',
  watches: ['layers-served', ...causes],
  start: () => ({ disturbedAt: 0 }),
  observe(state, observation) {
    if (observation.kind !== 'layers-served') {
      state.disturbedAt = observation.at;
      return irrelevant;
    }
    if (observation.at - state.disturbedAt <= restsAfterSeconds * 1e6) return satisfied;
    return violated(
      `${observation.node} still moves, although no node came, went or failed`,
      factOf(observation, 'changed its span'),
    );
  },
};

const coveredAtEnd: Property<{ layers: number; spans: Record<NodeId, Span> }> = property({
  name: 'honest servers hold every layer at the end',
  kind: 'always',
  watches: ['layers-served', 'world-killed', 'world-left', 'world-run-ended'],
  start: () => ({ layers: 1, spans: {} }),
  observe(state, observation) {
    const { kind, node, data } = observation;
    if (kind === 'world-run-ended') {
      const spans = Object.values(state.spans);
      const holes = layersOf({ from: 0, to: state.layers }).filter(
        (layer) => !spans.some((span) => includes(span, layer)),
      );
      return holes.length === 0 ? satisfied : violated(`no honest server holds the layers ${holes.join(', ')}`);
    }
    delete state.spans[node];
    if (kind === 'layers-served') {
      const { from, to, layers } = data;
      state.layers = layers;
      state.spans[node] = { from, to };
    }
    return irrelevant;
  },
});

export const placementInvariants: readonly Property[] = [plansRise];

export const placementPhrases: readonly Property[] = [
  serversRest,
  coveredAtEnd,
  sometimesObserved(
    'a server fetched weights from a peer that had fetched them',
    'weights-fetched',
    ({ isSource }) => isSource === false,
  ),
];
