/**
 * study.resolved.yaml: everything that determined a study, as a file that can be read.
 *
 * It states what every run set and what each value of an axis sets, in paths, so that a cell can be reproduced alone:
 * `orrery run` on the scenario with those as --set. It holds no results and nothing machine-specific.
 */
import type { Change } from '../../scenario/text/overrides.ts';
import { plainValue } from '../../scenario/text/source.ts';
import { yamlText } from '../../scenario/text/yaml-text.ts';
import { cellText } from './grid.ts';
import type { StudyPlan } from './plan.ts';
import { listImpliedPaths } from './seeding.ts';
import { seedsText } from './seeds.ts';

const heading = '# Everything that decided one study, written by Orrery beside its results.\n';

/** The text of study.resolved.yaml. */
export function resolvedStudyText(plan: StudyPlan): string {
  const words = {
    name: plan.name,
    about: plan.about,
    scenario: plan.scenarioFile,
    grid: plan.grid,
    set: settingsOf(plan.changes),
    axes: Object.fromEntries(
      plan.axes.map(({ name, title, values }) => [
        name,
        { title, values: values.map(({ changes, ...value }) => ({ ...value, set: settingsOf(changes) })) },
      ]),
    ),
    seeds: seedsText(plan.seeds),
    ...listSeededPaths(plan),
    measures: plan.measures.map(({ column, measure, parameters }) => ({ measure, as: column, with: parameters })),
    ...(plan.contrasts && { contrasts: plan.contrasts }),
    ...(plan.sensitivity && { sensitivity: plan.sensitivity }),
    charts: plan.charts,
  };
  return heading + yamlText(words);
}

/** The paths that get the seed of a run in all cells, and by cell those that get it only in some. */
function listSeededPaths({ alsoSeeded, cells, trainingSeeds }: StudyPlan): Record<string, unknown> {
  const implied = trainingSeeds.map(listImpliedPaths);
  const common = implied[0]!.filter((path) => implied.every((paths) => paths.includes(path)));
  const ofCells = cells
    .map((cell) => [cellText(cell), implied[cell.index]!.filter((path) => !common.includes(path))] as const)
    .filter(([, paths]) => paths.length > 0);
  return {
    alsoSeeded: [...alsoSeeded, ...common],
    ...(ofCells.length > 0 && { alsoSeededInCells: Object.fromEntries(ofCells) }),
  };
}

function settingsOf(changes: readonly Change[]): Record<string, unknown> {
  return Object.fromEntries(changes.map(({ path, value }) => [path.join('.'), plainValue(value)]));
}
