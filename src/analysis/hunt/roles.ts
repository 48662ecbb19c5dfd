/** The roles that the scenarios of a hunt use: the built-in ones and those of their own files. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { roleTitleOf } from '../../kernel/user-code/modules.ts';
import { loadSystems, roleNamesIn } from '../../scenario/needed-systems.ts';
import { openScenario } from '../../scenario/resolve.ts';
import { importKnownFiles } from '../../scenario/roles/role-files.ts';
import type { HuntPlan } from './work.ts';

/** By name. The files were imported when the hunt was planned, so that none of them fails here. */
export async function rolesOfPlan(
  { scenarios }: Pick<HuntPlan, 'scenarios'>,
  systems: readonly SystemDefinition[],
): Promise<ReadonlyMap<string, RoleDefinition>> {
  const files = scenarios.flatMap(({ roleFiles }) => roleFiles);
  const own = await importKnownFiles(files);
  const names = scenarios.flatMap(({ text, file, overrides }) => {
    const opened = openScenario(text, file, overrides);
    return opened.kind === 'opened' ? roleNamesIn(opened.root) : [];
  });
  const needed = await loadSystems(systems, names);
  return new Map([...needed.flatMap(({ roles }) => roles), ...own].map((role) => [roleTitleOf(role), role]));
}
