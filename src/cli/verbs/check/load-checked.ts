/** Loads what `check`, `run --path` and `ui` explore: a model file, or a scenario as a model. */
import type { CheckedFile } from '../../../analysis/check/check-summary.ts';
import { loadModel, type LoadedModel, type RefusedModel } from '../../../analysis/check/load-model.ts';
import type { OpenScenario } from '../../../analysis/check/scenarios/open-scenario.ts';
import type { Surroundings } from '../../../terminal/surroundings.ts';

export async function loadChecked(
  checkedFile: CheckedFile,
  { terminal, engine }: Surroundings,
): Promise<Required<LoadedModel> | OpenScenario | RefusedModel> {
  if (/\.(?:ya?ml|json)$/iu.test(checkedFile.file)) {
    const { openScenario } = await import('../../../analysis/check/scenarios/open-scenario.ts');
    return openScenario({ ...checkedFile, systems: (await engine()).systems, variables: terminal.environment });
  }
  if (checkedFile.budgets === undefined) return loadModel(checkedFile.file, checkedFile.sets);
  const message = '--budget applies only to scenarios: a model file has its own budgets, and parameters for --set';
  return { kind: 'refused', name: '-', messages: [message] };
}

export async function loadAsModel(
  checkedFile: CheckedFile,
  surroundings: Surroundings,
): Promise<LoadedModel | RefusedModel> {
  const loaded = await loadChecked(checkedFile, surroundings);
  if (loaded.kind !== 'opened') return loaded;
  const { loadedModelOf } = await import('../../../analysis/check/scenarios/open-scenario.ts');
  return loadedModelOf(loaded);
}
