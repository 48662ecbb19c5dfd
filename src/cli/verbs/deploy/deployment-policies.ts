/** The policies that a run of a scenario applies do not become part of its deployment, which the user must know. */
import { dirname, resolve } from 'node:path';
import type { LoadedScenario } from '../../../live/service/data/node-needs.ts';
import { nodeIdsOf } from '../../../live/service/network/roster.ts';
import { readNamedFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { dataSourceOf } from '../../../scenario/data/data-sources.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

/** Warns if the scenario's sites have policies. Throws `CommandRefused` if one cannot be read. */
export async function warnOfPolicies(
  { scenario, registry }: LoadedScenario,
  file: string,
  terminal: Terminal,
): Promise<void> {
  const sites = Object.entries(scenario.sections).flatMap(([key, words]) =>
    nodeIdsOf(scenario.nodes).flatMap((node) => registry.sections.get(key)?.siteOf?.(words, node) ?? []),
  );
  const names = [...new Set(sites.flatMap(({ simulatedPolicies }) => simulatedPolicies))];
  const beside = dirname(file);
  const named = scenario.dataFolder && resolve(beside, scenario.dataFolder);
  const places = { named, folders: dataFoldersOf(terminal.environment), beside };

  const { files, problems } = await readNamedFiles(names, places, names);
  if (problems.length > 0) throw new CommandRefused(`${file} has its sites in ${problems[0]}`);
  for (const name of files.keys()) {
    const remedy = "Put each site's policy.yaml into its folder or beside its data, or name it with --policy";
    terminal.words(
      `warning: the policies in ${dataSourceOf(name).name} are not deployed. ${remedy}: without it, the defaults hold.`,
    );
  }
}
