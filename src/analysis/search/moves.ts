/** What all ways of choosing faults share. A *mover* chooses the faults of one run while it goes on. */
import type { Selection } from '../../faults/faults.ts';
import type { Frame } from '../../host/frames.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { microsPerMs, type Micros } from '../../kernel/time.ts';
import type { ChaosKind } from '../../scenario/chaos/words.ts';
import type { Bounds } from './bounds.ts';
import type { Choices } from './choices.ts';
import type { Schedule } from './schedule.ts';
import type { WatchedStep } from './situations.ts';
import type { Stage } from './stage.ts';
import { tuning } from './tuning.ts';

export interface MoverParts {
  readonly schedule: Schedule;
  readonly stage: Stage;
  readonly bounds: Bounds;
  /** See `strikingKinds`. */
  readonly kinds: readonly ChaosKind[];
  readonly choices: Choices;
  /** How long the protocol takes to notice a fault. */
  readonly timeoutUs: Micros;
}

/** An `occasion` is the hash of a kind of step or message. `rarity` is 1 for a rare one, and near 0 for a heartbeat. */
export interface Mover {
  /** The run should go on until then, so that its moves have their effect. */
  readonly busyUntilUs: Micros;
  /** A frame is about to leave. */
  sending(step: WatchedStep, frame: Frame, occasion: number, rarity: number): void;
  stepped(step: WatchedStep, occasion: number, rarity: number): void;
}

export const only = (nodes: readonly NodeId[]): Selection => ({ kind: 'nodes', nodes });

export const permits = ({ kinds }: Bounds, kind: string): boolean => kinds.some(({ name }) => name === kind);

/** All nodes of a node's role. */
export const peersOf = ({ bounds, stage }: MoverParts, node: NodeId): readonly NodeId[] =>
  bounds.nodesByRole.get(stage.nodes.get(node)!.role)!;

/** How long a fault lasts: mostly long enough for a time-out or two, and sometimes much shorter. */
export function drawSpanUs({ timeoutUs }: MoverParts, choices: Choices): Micros {
  const longestUs = timeoutUs * choices.pick(tuning.faultTimeouts);
  return microsPerMs + choices.between(longestUs / 3, longestUs);
}
