/** Loads the training of a scenario as its nodes would. */
import { SectionRefused } from '../../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../../kernel/codec.ts';
import { BlobStore } from '../../../../kernel/storage/blobs.ts';
import { gunzipData } from '../../../../platform/gunzip.ts';
import { sha256Node } from '../../../../platform/sha256.ts';
import { isAtSites } from '../../../../protocols/learning/private-training/options.ts';
import { rowFormOf, type RowForm } from '../../../../protocols/learning/private-training/personal-rows.ts';
import { trainingSection } from '../../../../protocols/learning/training/options.ts';
import {
  federatedRounds,
  trainingWays,
  type TrainingWay,
} from '../../../../protocols/learning/training/site-options.ts';
import { readDataFiles } from '../../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../../scenario/data/data-folders.ts';
import { deploymentProblems } from '../../../../scenario/live-refusals.ts';
import { loadScenario } from '../../../../scenario/load.ts';
import { prepareSections } from '../../../../scenario/prepare.ts';
import { problemText, type Problem } from '../../../../scenario/problems.ts';
import type { Registry } from '../../../../scenario/registry.ts';
import type { ResolvedScenario } from '../../../../scenario/resolved.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { scenarioFile } from '../../../../terminal/scenario-names.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';

export interface LoadedTraining {
  readonly file: string;
  readonly scenario: ResolvedScenario;
  readonly way: TrainingWay;
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** The section as it was decoded, and as it was prepared. */
  readonly words: ValueMap;
  readonly options: ValueMap;
}

const refused = (problems: readonly Problem[]): CommandRefused =>
  new CommandRefused(problems.map(problemText).join('\n'));

function findWay({ sections }: ResolvedScenario, registry: Registry): TrainingWay | undefined {
  const key = Object.keys(sections).find((one) => registry.sections.get(one)?.schema === trainingSection.schema);
  if (key !== undefined) return { ...federatedRounds, key };
  return trainingWays.find((way) => way.key in sections && registry.sections.get(way.key)?.siteOf !== undefined);
}

/** Throws `CommandRefused` unless the training has aggregators, whose records the calling command needs. */
export function requireAggregators(file: string, { key, role }: TrainingWay): void {
  if (role === federatedRounds.role) return;
  const remedy = 'take model.safetensors, and with privacy artifact.json, from the folder of a node that has finished';
  throw new CommandRefused(`the nodes of ${key} in ${file} write their results themselves: ${remedy}`);
}

/**
 * With `deployed` it also refuses what `orrery node` would. `stored` is for a training of which only the records are
 * read. Nodes apply no `expect`, so both take a scenario without one. Throws `CommandRefused`.
 */
export async function loadTraining(
  argument: string,
  overrides: readonly string[],
  use: 'planned' | 'deployed' | 'stored',
  { terminal, engine }: Surroundings,
): Promise<LoadedTraining> {
  const file = await scenarioFile(argument);
  const { systems } = await engine();
  const underWay = use === 'deployed' ? {} : undefined;
  const loaded = await loadScenario({ file, overrides, systems, underWay, isUnjudged: use !== 'planned' });
  if (loaded.kind === 'refused') throw refused(loaded.problems);
  const { scenario, registry, place } = loaded;
  const way = findWay(scenario, registry);
  if (way === undefined) {
    throw new CommandRefused(
      `${file} has no training: name a scenario with workers and aggregators, or with other learners`,
    );
  }
  const { key } = way;
  const problems = use === 'deployed' ? deploymentProblems(loaded) : [];
  if (problems.length > 0) throw refused(problems);
  // A deployed node's scenario names the data of no site.
  const node = way.role === federatedRounds.role ? 'aggregator-00' : `${way.role}-00`;
  const reader = isAtSites(scenario.sections[key]!) ? { node } : {};
  const data = await readDataFiles(scenario, registry, place, dataFoldersOf(terminal.environment), reader);
  if (data.kind === 'refused') throw refused(data.problems);
  for (const note of [...loaded.notes, ...data.notes]) if (note.startsWith('warning: ')) terminal.words(note);
  try {
    const sections = prepareSections(
      scenario,
      registry,
      { files: data.files, gunzip: gunzipData },
      new BlobStore(sha256Node),
    );
    return { file, scenario, way, files: data.files, words: scenario.sections[key]!, options: sections[key]! };
  } catch (error) {
    throw error instanceof SectionRefused ? refused([{ ...place(error.path), message: error.message }]) : error;
  }
}

export const rowFormIn = ({ words, files }: LoadedTraining): RowForm =>
  rowFormOf(words as unknown as Parameters<typeof rowFormOf>[0], {
    files,
    gunzip: gunzipData,
  });

/** The error for a scenario whose training has no key `privacy`. */
export const withoutPrivacy = (file: string, { key }: TrainingWay): CommandRefused =>
  new CommandRefused(
    `${file} has no ${key}.privacy, so its training adds no noise and has no ε: add one, such as { mechanism: dp-sgd, epsilon: 4 }`,
  );
