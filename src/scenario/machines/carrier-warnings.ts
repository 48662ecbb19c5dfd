/** Warnings about a valid scenario with `carry`: unreachable nodes, and what a deployment would refuse. */
import { parseNodeId } from '../../kernel/ids.ts';
import type { Loaded } from '../load.ts';
import type { Problem } from '../problems.ts';
import { youngerKey } from '../top-level-keys.ts';
import { warningText } from '../warnings.ts';
import { fixedRosterProblems } from './joining-refusals.ts';
import { describeUnreachable } from './unreachable.ts';

/** Adds the warnings to the scenario's notes. */
export function withCarrierWarnings(loaded: Extract<Loaded, { kind: 'loaded' }>, isDeployed: boolean): Loaded {
  const { scenario, registry, place, notes } = loaded;
  const key = youngerKey('carry', registry);
  const unreachable = (scenario.carry ?? []).flatMap((rule, index) =>
    describeUnreachable(rule, scenario, registry).map((message) => warningText({ ...place([key, index]), message })),
  );

  const problems = isDeployed
    ? []
    : [...fixedRosterProblems(loaded, { isRosterSigned: false }), ...findPassengerProblems(loaded, key)];
  const undeployable = problems.map((problem) => `${warningText(problem)}. orrery deploy refuses this.`);
  return { ...loaded, notes: [...notes, ...unreachable, ...undeployable] };
}

/** For each rule, the first passenger that is itself a carrier, and cannot be deployed as both. */
function findPassengerProblems(
  { scenario, registry, place }: Extract<Loaded, { kind: 'loaded' }>,
  key: string,
): Problem[] {
  const { carry = [], sections } = scenario;
  const carriers = new Set(carry.flatMap((rule) => rule.carriers));
  return carry.flatMap(({ nodes }, index) => {
    const [message] = nodes
      .filter((node) => carriers.has(node))
      .flatMap((node) => {
        const { carrier } = registry.roles.get(parseNodeId(node)!.role)!;
        return carrier!.whyNotDeployedAsPassenger?.(sections, node) ?? [];
      });
    return message === undefined ? [] : [{ ...place([key, index]), message }];
  });
}
