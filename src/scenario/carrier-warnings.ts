/** Warnings about a valid scenario with `carry`: unreachable nodes, and what a deployment would refuse. */
import { fixedRosterProblems } from './joining-refusals.ts';
import type { Loaded } from './load.ts';
import { youngerKey } from './registry.ts';
import { describeUnreachable } from './unreachable.ts';
import { warningText } from './warnings.ts';

/** Adds the warnings to the scenario's notes. */
export function withCarrierWarnings(loaded: Extract<Loaded, { kind: 'loaded' }>, isDeployed: boolean): Loaded {
  const { scenario, registry, place, notes } = loaded;
  const key = youngerKey('carry', registry);
  const unreachable = (scenario.carry ?? []).flatMap((rule, index) =>
    describeUnreachable(rule, scenario, registry).map((message) => warningText({ ...place([key, index]), message })),
  );

  const problems = isDeployed ? [] : fixedRosterProblems(loaded, false);
  const undeployable = problems.map((problem) => `${warningText(problem)}. orrery deploy refuses this.`);
  return { ...loaded, notes: [...notes, ...unreachable, ...undeployable] };
}
