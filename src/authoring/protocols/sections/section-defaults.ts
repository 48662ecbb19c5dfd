/** The input from which a section computes defaults that depend on the rest of its scenario. */
import type { ValueMap } from '../../../kernel/codec.ts';

/** What a section may consult for defaults that depend on other keys. */
export interface DefaultsInput {
  /** Whether the file, or a `--set`, has this key. The path begins at the top of the scenario. */
  readonly isWritten: (path: readonly string[]) => boolean;
  /** All decoded sections, by key. */
  readonly beside: ValueMap;
  /** The ids or indices of the nodes of each role. */
  readonly nodes?: ReadonlyMap<string, readonly (string | number)[]>;
  /** The bandwidth of the scenario's simulated network. */
  readonly bandwidthBitsPerSecond: number;
  /** Its usual one-way latency, in microseconds. */
  readonly latencyUs?: number;
  /** Whether the scenario is read for a deployed node. */
  readonly isDeployed?: boolean;
}
