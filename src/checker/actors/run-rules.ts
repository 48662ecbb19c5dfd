/**
 * The settings that the check of a scenario adds to a checked system, such as a clock and its clients. With them, the
 * scenario's roles need no declarations for the checker.
 */
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Property } from '../../kernel/properties.ts';
import type { ListedCall } from './calls.ts';

export type PlannedCall = ListedCall & { readonly call: string; readonly client: string; readonly node: NodeId };

/** What the clients may do in a state. */
export interface ClientMoves {
  readonly calls: readonly PlannedCall[];
  /** The ids of the open calls that may time out. */
  readonly timeouts: readonly string[];
}

export interface CheckedClients {
  /** The clients' memory is folded from observations, as that of a property is. It is the system's first property. */
  readonly memory: Property;
  movesOf(memory: Value): ClientMoves;
}

/** Which simplifications have mattered so far. The system sets them while it is explored. */
export interface Simplifications {
  hasReadClock: boolean;
  /** Whether a few values stood for a random number that decided more than a delay. */
  hasSampled: boolean;
  /** Whether a random number was taken to decide only a delay, because its samples changed nothing else. */
  hasJitter: boolean;
  /** Whether a timer or a time-out was held back because the budget of firings was spent. */
  hasSpentFirings: boolean;
}

export interface RunRules {
  /** The seed of the values that stand for random numbers. */
  readonly seed: number;
  /** Without a clock, all times are 0, and far fewer states differ. */
  readonly hasClock: boolean;
  /** Whether the budget of losses also breaks streams. */
  readonly breaksStreams: boolean;
  /** Groups of nodes, by their places. At most `downMax` nodes of a group are down at once. */
  readonly atOnce: readonly { readonly places: readonly number[]; readonly downMax: number }[];
  readonly clients: CheckedClients | undefined;
  readonly simplifications: Simplifications;
}
