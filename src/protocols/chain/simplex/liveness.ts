/**
 * Liveness, judged when a run ends, because only then is it known which fault was the last.
 *
 * After the network heals, the view under way may fail, and so may the next one, which validators enter at different
 * times. At most f faulty leaders follow, since members take turns. The next leader is honest and its view is
 * finalized: view f + 2 at the latest. The same bound then holds from each finalized view to the next.
 *
 * A world observes when a fault hits, but not when it ends. A fault on frames is over with its last hit. Any other one,
 * and a restart, is taken to last for `aftermathUs`: peers have to notice dead connections and dial again, and the
 * validator has to catch up.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { ChainData } from '../observations.ts';
import { placeOf, viewWords, type Said, type Slot } from './judging.ts';

const { property } = observing<ChainData>();

/** The final height of each honest validator that is up. */
type Heights = { [node: NodeId]: number };

const heightKinds = ['block-finalized', 'state-synced', 'chain-restored'] as const;
const endKinds = ['world-killed', 'world-left'] as const;
const isEnd = (kind: string): boolean => kind === 'world-killed' || kind === 'world-left';

function takeHeight(heights: Heights, { kind, node, data }: ObservationOfKind<ChainData>): void {
  if (kind === 'block-finalized' || kind === 'state-synced' || kind === 'chain-restored') heights[node] = data.height;
  else if (isEnd(kind)) delete heights[node];
}

const expiredOutcome = (because: string, ...facts: readonly Said[]): PropertyOutcome => ({
  applies: true,
  holds: false,
  expired: true,
  because,
  facts,
});
const lowest = (heights: Heights): [NodeId, number] | undefined =>
  Object.entries(heights).sort(([, a], [, b]) => a - b)[0];

type Recovery = {
  heights: Heights;
  highest: number;
  members: { epoch: number; nodes: NodeId[] };
  /** The newest view that an honest validator has entered. */
  front: Slot;
  /** The front when the last fault was over, and then the newest finalized view. */
  since: Slot;
  fault: Said | null;
  healedAt: Micros;
  /** The highest final block, and the place of the front, when the last fault hit. */
  heightThen: number;
  placeThen: number;
  hasRecovered: boolean;
  late: Said | null;
};

const boundOf = ({ members, heights }: Recovery): number =>
  members.nodes.filter((node) => heights[node] === undefined).length + 2;
const viewsSince = ({ since }: Recovery, { epoch, view }: Slot): number =>
  epoch === since.epoch ? view - since.view : view;

/**
 * What an adversary does is no fault that heals. A validator that starts late disturbs the others as a restart does.
 */
const isFault = ({ kind, data }: Observation): boolean =>
  kind === 'world-fault-hit' ? !String(data.fault).startsWith('wrap.') : kind === 'chain-restored' || isEnd(kind);

const aftermathUs = 10_000_000;
const hitsOnFrames: ReadonlySet<unknown> = new Set(['cut', 'drop', 'hold', 'delay', 'loss']);

function takeFault(state: Recovery, observation: Observation): void {
  const { kind, data, at } = observation;
  const fault = factOf(
    observation,
    kind === 'world-fault-hit' ? `the fault "${String(data.fault)}" hit` : 'started or stopped',
  );
  const isOver =
    kind === 'world-fault-hit' ? hitsOnFrames.has(data.what) : kind === 'chain-restored' && state.front.view === 0;
  Object.assign(state, {
    fault,
    healedAt: Math.max(state.healedAt, isOver ? at : at + aftermathUs),
    since: state.front,
    heightThen: state.highest,
    placeThen: placeOf(state.front),
    hasRecovered: false,
    late: null,
  } satisfies Partial<Recovery>);
}

function takeFinalization(state: Recovery, observation: Observation, slot: Slot): void {
  state.hasRecovered ||= placeOf(slot) > state.placeThen;
  if (placeOf(slot) <= placeOf(state.since)) return;
  const views = viewsSince(state, slot);
  const bound = boundOf(state);
  if (views > bound) {
    state.late ??= factOf(
      observation,
      `${viewWords(slot)} was the first finalized one in ${views} views, not in ${bound}`,
    );
  }
  state.since = slot;
}

function concludeRecovery(state: Recovery): PropertyOutcome {
  const { late, front, heightThen } = state;
  const facts = state.fault === null ? [] : [state.fault];
  if (late !== null) return expiredOutcome(late.words, ...facts, late);
  // The finalize votes of a view are still under way in the next one.
  if (viewsSince(state, front) > boundOf(state) + 2) {
    return expiredOutcome(
      `no view after ${viewWords(state.since)} was finalized, and validators reached ${viewWords(front)}`,
      ...facts,
    );
  }
  const [node, height] = lowest(state.heights) ?? ['', 0];
  if (state.hasRecovered && height > heightThen) return satisfied;
  const because =
    state.hasRecovered && node !== ''
      ? `${node} is at height ${height}, and the chain was at ${heightThen} at the last fault`
      : `no view that began after the last fault was finalized, and validators reached ${viewWords(front)}`;
  return { applies: true, holds: false, because, facts };
}

export const finalizesAfterHealing: Property<Recovery> = property({
  name: 'every validator finalizes a block within f + 2 views of the last fault',
  kind: 'eventually',
  watches: [
    ...heightKinds,
    ...endKinds,
    'epoch-entered',
    'view-entered',
    'certificate-accepted',
    'world-fault-hit',
    'world-run-ended',
  ],
  start: () => ({
    heights: {},
    highest: 0,
    members: { epoch: -1, nodes: [] },
    front: { epoch: 0, view: 0 },
    since: { epoch: 0, view: 0 },
    fault: null,
    healedAt: 0,
    heightThen: 0,
    placeThen: 0,
    hasRecovered: false,
    late: null,
  }),
  observe(state, observation) {
    const { kind, data, node } = observation;
    if (kind === 'world-run-ended') return data.complete === true ? concludeRecovery(state) : irrelevant;
    takeHeight(state.heights, observation);
    state.highest = Math.max(state.highest, state.heights[node] ?? 0);
    if (isFault(observation)) takeFault(state, observation);
    else if (kind === 'view-entered' && placeOf(data) > placeOf(state.front)) {
      state.front = { epoch: data.epoch, view: data.view };
      if (observation.at < state.healedAt) state.since = state.front;
    } else if (kind === 'certificate-accepted' && data.vote === 'finalize') {
      takeFinalization(state, observation, { epoch: data.epoch, view: data.view });
    } else if (kind === 'epoch-entered' && data.epoch > state.members.epoch) {
      state.members = {
        epoch: data.epoch,
        nodes: data.members.map((member) => member.node),
      };
    }
    return irrelevant;
  },
});

/** The chain never rests, so heights are compared with those of a moment ago. */
const catchUpUs = 3_000_000;

export const allReachOneHeight: Property<{ heights: Heights; firsts: { height: number; fact: Said }[] }> = property({
  name: 'every validator has the blocks that were final 3 s before the end',
  kind: 'eventually',
  watches: [...heightKinds, ...endKinds, 'world-run-ended'],
  start: () => ({ heights: {}, firsts: [] }),
  observe({ heights, firsts }, observation) {
    const { kind, node, at, data } = observation;
    takeHeight(heights, observation);
    const height = heights[node] ?? 0;
    if (height > (firsts.at(-1)?.height ?? 0)) {
      firsts.push({ height, fact: factOf(observation, `had the final block ${height}`) });
    }
    while (firsts.length > 1 && at - firsts[1]!.fact.at >= catchUpUs) firsts.shift();
    if (kind !== 'world-run-ended' || data.complete !== true) return irrelevant;
    const old = firsts[0];
    const last = lowest(heights);
    if (old === undefined || at - old.fact.at < catchUpUs || last === undefined) {
      return {
        applies: true,
        holds: false,
        because: last === undefined ? 'no honest validator is up' : 'no block was final by then',
      };
    }
    return last[1] >= old.height
      ? satisfied
      : expiredOutcome(`${last[0]} is at height ${last[1]}, below ${old.height}`, old.fact);
  },
});
