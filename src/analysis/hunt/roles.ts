/** The roles that the scenarios of a hunt use: the built-in ones and those of their own files. */
import type { RoleDefinition } from '../../actors/define.ts';
import type { SystemDefinition } from '../../actors/system.ts';
import { importKnownFiles } from '../../scenario/role-files.ts';
import type { HuntPlan } from './work.ts';

/** By name. The files were imported when the hunt was planned, so that none of them fails here. */
export async function rolesOfPlan(
  { scenarios }: Pick<HuntPlan, 'scenarios'>,
  systems: readonly SystemDefinition[],
): Promise<ReadonlyMap<string, RoleDefinition>> {
  const files = scenarios.flatMap(({ roleFiles }) => roleFiles);
  const own = await importKnownFiles(files);
  return new Map([...systems.flatMap(({ roles }) => roles), ...own].map((role) => [role.name, role]));
}
