/** Helpers for tests that replay a journal and compare its commands. */
import type { RoleDefinition } from '../../src/authoring/actors/define.ts';
import { Fold } from '../../src/host/fold.ts';
import type { HostedCommand } from '../../src/host/stepper/stepper.ts';
import { encode, type Value, type ValueMap } from '../../src/kernel/codec.ts';
import type { Input } from '../../src/kernel/contract.ts';
import type { NodeId } from '../../src/kernel/ids.ts';

/** One incarnation of one node, as a journal holds it. */
export interface Incarnation {
  readonly node: NodeId;
  readonly incarnation: number;
  readonly config: ValueMap;
  /** The first input is `start`. */
  readonly inputs: readonly Input[];
}

export interface FoldedStep {
  readonly commands: readonly HostedCommand[];
  /** Canonical bytes of the snapshot after the step. */
  readonly snapshot: Uint8Array;
}

/** Steps a fresh actor through the inputs of one incarnation. */
export function* foldIncarnation(role: RoleDefinition, journal: Incarnation): Generator<FoldedStep> {
  const fold = new Fold(role, journal.node, journal.config);
  for (const input of journal.inputs) {
    const commands = fold.take(input);
    yield { commands, snapshot: fold.snapshot() };
  }
}

/** Commands as canonical bytes, for comparison. */
export function encodeCommands(commands: readonly HostedCommand[]): Uint8Array {
  return encode(commands as unknown as Value);
}
