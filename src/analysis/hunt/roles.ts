/** Loads the roles that the scenarios of a hunt use, both built-in roles and roles from the scenarios' own files. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { roleTitleOf } from '../../kernel/user-code/modules.ts';
import { loadSystems, roleNamesIn } from '../../scenario/needed-systems.ts';
import { openScenario } from '../../scenario/resolve.ts';
import { importKnownFiles } from '../../scenario/roles/role-files.ts';
import type { HuntPlan } from './work.ts';

/** The roles by name. Their files were already imported when the hunt was planned, so no import fails here. */
export async function rolesOfPlan(
  { scenarios }: Pick<HuntPlan, 'scenarios'>,
  systems: readonly SystemDefinition[],
): Promise<ReadonlyMap<string, RoleDefinition>> {
  const files = scenarios.flatMap(({ roleFiles }) => roleFiles);
  const fileRoles = await importKnownFiles(files);
  const roleNames = scenarios.flatMap(({ text, file, overrides }) => {
    const opened = openScenario(text, file, overrides);
    return opened.kind === 'opened' ? roleNamesIn(opened.root) : [];
  });
  const neededSystems = await loadSystems(systems, roleNames);
  return new Map(
    [...neededSystems.flatMap(({ roles }) => roles), ...fileRoles].map((role) => [roleTitleOf(role), role]),
  );
}
