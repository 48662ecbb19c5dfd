/**
 * Makes one history of what several validators report, so that a property judges each event once and in order.
 *
 * A validator reports the events of a block in order, but it may stop between two, skip blocks or repeat them. An event
 * counts when its place lies beyond all earlier ones. If no validator has reported some block to its end, a property
 * forgets what it knew. Every height that a property gets is a reading of the ledger's clock, as deadlines are.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  handlerOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { Events } from '../../chain/ledger/events.ts';
import type { InBlock } from '../../chain/observations.ts';
import { clockOfEvent, notePausedBlocks, type PausedBlocks } from '../../chain/reported-clocks.ts';
import type { MarketParameters } from '../parameters.ts';

const { isKind } = observing<InBlock<Events>>();

export type Observed<Kind extends keyof Events> = InBlock<Events>[Kind];
export type ById<Item> = { [id: string]: Item };

/** What is wrong; true if the property applied and holds; undefined if the event was only noted. */
export type Judgement = string | true | undefined;

/**
 * `isWhole`: nothing was forgotten, so what the memory lacks did not happen. `parameters` is null until they are
 * reported.
 */
export type Known = { height: number; isWhole: boolean; parameters: MarketParameters | null };

type Judges<Memory> = { [Kind in keyof Events]?: (data: Observed<Kind>, memory: Memory, known: Known) => Judgement } & {
  /** Runs before the first event of a later block. */
  atNewBlock?: (memory: Memory, known: Known) => Judgement;
};

/**
 * `ended` is the highest block that some validator has reported to its end, and `reporting` is the block that each has
 * begun.
 */
type History<Memory> = Known & {
  index: number;
  ended: number;
  reporting: { [node: NodeId]: number };
  paused: PausedBlocks;
  memory: Memory;
};

/** Whether a block is missing before this one. */
function followsGap(history: History<unknown>, node: NodeId, height: number): boolean {
  history.ended = Math.max(history.ended, history.reporting[node] ?? 0);
  history.reporting[node] = height;
  return height > history.height && history.ended < height - 1;
}

export function alwaysOfHistory<Memory extends ValueMap>(
  name: string,
  fresh: () => Memory,
  judges: Judges<Memory>,
): Property<History<Memory>> {
  const { atNewBlock, ...ofKinds } = judges;

  function judgementOf(history: History<Memory>, observation: Observation): Judgement {
    const { kind, node, data } = observation;
    if (kind === 'world-restored') return void delete history.reporting[node];
    const height = Number(data['height']);
    const index = kind === 'block-finalized' ? -1 : Number(data['index']);
    if (kind === 'block-finalized') notePausedBlocks(history.paused, observation);
    if (kind === 'block-finalized' && followsGap(history, node, height)) {
      [history.memory, history.isWhole] = [fresh(), false];
    }
    if (isKind(observation, 'market-opened')) history.parameters ??= observation.data;
    if (isKind(observation, 'market-rules-chosen') || isKind(observation, 'witness-limit-chosen')) {
      history.parameters &&= { ...history.parameters, ...observation.data };
    }
    if (height < history.height || (height === history.height && index <= history.index)) return undefined;
    const isNewBlock = height > history.height;
    [history.height, history.index] = [height, index];
    const clock = clockOfEvent(history.paused, observation);
    const known: Known = { height: clock, isWhole: history.isWhole, parameters: history.parameters };
    const event = clock === height ? data : { ...data, height: clock };
    const blockOutcome = isNewBlock ? atNewBlock?.(history.memory, known) : undefined;
    const eventOutcome = handlerOf(ofKinds, kind)?.(event, history.memory, known);
    return typeof blockOutcome === 'string' ? blockOutcome : (eventOutcome ?? blockOutcome);
  }

  return {
    name,
    kind: 'always',
    watches: [
      ...Object.keys(ofKinds),
      'market-opened',
      'market-rules-chosen',
      'witness-limit-chosen',
      'block-finalized',
      'world-restored',
    ],
    start: () => ({
      height: 0,
      index: -1,
      isWhole: true,
      parameters: null,
      ended: 0,
      reporting: {},
      paused: {},
      memory: fresh(),
    }),
    observe(history, observation): PropertyOutcome {
      const judgement = judgementOf(history, observation);
      if (typeof judgement !== 'string') return judgement === true ? satisfied : irrelevant;
      return violated(
        judgement,
        factOf(observation, `${observation.node} observed ${observation.kind} at height ${history.height}`),
      );
    },
  };
}

export const short = (hex: string): string => hex.slice(0, 8);

export const leaseWords = ({ job, lease }: { job: string; lease: number }): string =>
  `lease ${lease} of job ${short(job)}`;

/** The judge of `job-closed` for a memory by job. A run may have thousands. */
export const forgetJob = ({ job }: { job: string }, memory: ById<unknown>): undefined => void delete memory[job];

/** Removes an item, and returns it. */
export function take<Item>(memory: ById<Item>, id: string): Item | undefined {
  const item = memory[id];
  delete memory[id];
  return item;
}
