/** The frozen files and those that are generated from them, as today's code would have them. */
import { breakingChanges } from './breaking-changes.ts';
import { currentDescriptions, frozenIn, jsonText, nodeApiFile } from './descriptions.ts';
import {
  catalogueFile,
  cataloguePage,
  currentKinds,
  extendCatalogue,
  frozenVersions,
  pageOf,
} from './event-catalogue.ts';
import { pythonClientOf, pythonFile } from './python-client.ts';

/** `raised` are the events that may get a new version. With any refusal there are no files. */
export async function updatedFiles({
  raised = [] as readonly string[],
  since = '',
  descriptions = currentDescriptions(),
}): Promise<{
  files: Record<string, string>;
  refusals: string[];
}> {
  const kinds = currentKinds();
  const { versions, refusals } = await extendCatalogue(frozenVersions(), kinds, raised, since);
  for (const [file, current] of Object.entries(descriptions)) {
    refusals.push(...breakingChanges(frozenIn(file), current));
  }
  if (refusals.length > 0) return { files: {}, refusals };
  const json = Object.entries({ ...descriptions, [catalogueFile]: { events: versions } }).map(
    ([file, all]) => [file, `${jsonText(all)}\n`] as const,
  );
  const generated = {
    [pythonFile]: pythonClientOf(descriptions[nodeApiFile]!),
    [cataloguePage]: pageOf(versions, kinds),
  };
  return { files: { ...Object.fromEntries(json), ...generated }, refusals };
}
