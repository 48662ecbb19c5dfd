/**
 * What all mutators share. A mutator watches the steps and messages of a run, and adds faults while the run goes on.
 */
import type { Selection } from '../../faults/faults.ts';
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import type { Bounds } from './bounds.ts';
import type { WatchedStep } from './coverage.ts';
import type { Origin } from './paths.ts';
import type { Random } from './random.ts';
import type { FaultSchedule } from './schedule.ts';
import type { Simulation } from './simulation.ts';
import { tuning } from './tuning.ts';

/** What a mutator reads and changes during one run. */
export interface MutatorContext {
  readonly schedule: FaultSchedule;
  readonly simulation: Simulation;
  readonly bounds: Bounds;
  /** The kinds of node faults that may be drawn, each as often as its weight (`strikingKinds`). */
  readonly kinds: readonly ChaosKind[];
  readonly random: Random;
  /** How long the protocol takes to notice a fault. */
  readonly timeoutUs: Micros;
}

/**
 * Chooses the faults of one run. An `eventClass` is a hash of the kind of a step or message. `rarity` is 1 for a rare
 * class, and near 0 for a common one such as a heartbeat.
 */
export interface Mutator {
  /** The run should go on until this time, so that the mutations can have their effect. */
  readonly busyUntilUs: Micros;
  /** Is called just before a frame leaves its sender, so that a new link fault can still hit the frame. */
  beforeSend(step: WatchedStep, frame: Frame, eventClass: number, rarity: number): void;
  /** Is called when a node has finished a step. */
  afterStep(step: WatchedStep, eventClass: number, rarity: number): void;
}

/** The selection with which a fault names exactly these nodes. */
export const selectNodes = (nodes: readonly NodeId[]): Selection => ({ kind: 'nodes', nodes });

/** Whether the bounds allow faults of this kind. */
export const permits = ({ kinds }: Bounds, kind: string): boolean => kinds.some(({ name }) => name === kind);

/** The origin of a mutation that is not tied to any class of steps or messages. */
export const drawOrigin = (random: Random): Origin => ({ eventClass: 0, salt: random.salt() });

/** All nodes of a node's role. */
export const peersOf = ({ bounds, simulation }: MutatorContext, node: NodeId): readonly NodeId[] =>
  bounds.nodesByRole.get(simulation.nodes.get(node)!.role)!;

/** How long a fault lasts: mostly long enough for a time-out or two, and sometimes much shorter. */
export function drawSpanUs({ timeoutUs }: MutatorContext, random: Random): Micros {
  const longestUs = timeoutUs * random.pick(tuning.faultTimeouts);
  return microsPerMs + random.between(longestUs / 3, longestUs);
}
