/** Small functions that Orrery itself no longer calls. */
import type { IssuedCommand } from '../authoring/actors/define.ts';
import type { StopEffect } from '../faults/kinds/kill.ts';
import type { Observation } from '../kernel/properties.ts';
import type { SeenBallot } from '../protocols/chain/simplex/judging.ts';

/** The data of a command that observes this kind. The caller names its type. */
export function observedIn<Data>(command: IssuedCommand, kind: string): Data | undefined {
  return command.type === 'record' && command.kind === kind ? (command.data as Data) : undefined;
}

/** The ballot of an observation, without a check of its kind. */
export const ballotOf = ({ data }: Observation): SeenBallot => data as SeenBallot;

/** The same stop without its restart. */
export function withoutRestart({ kind, who, restartAfterUs }: StopEffect): readonly StopEffect[] {
  return restartAfterUs === undefined ? [] : [{ kind, who }];
}
