/** Makes the property `linearizable` from the words of a scenario, its roles and the file of its model. */
import type { SequentialModel } from '../../authoring/actors/handlers/sequential-model.ts';
import { ModelRefused, type HistoryModel } from '../../checker/history/calls.ts';
import { chooseModel, isSequentialModel, type ModelChoice } from '../../checker/history/choose-model.ts';
import { historyProperty } from '../../checker/history/history.ts';
import type { Property } from '../../kernel/properties.ts';
import type { Registry } from '../registry.ts';

type Words = Omit<ModelChoice, 'model'> & { readonly model?: string };

export const propertyOf = (name: string, words: Words, vocabulary: Registry): Property =>
  historyProperty(name, modelOf(words, vocabulary), 'at the end');

/** Why the calls of these roles cannot be judged in this way; undefined if they can. */
export function misfitOf(words: Words, vocabulary: Registry): string | undefined {
  try {
    modelOf(words, vocabulary);
    return undefined;
  } catch (error) {
    if (error instanceof ModelRefused) return error.message;
    throw error;
  }
}

export function modelOf({ model, ...words }: Words, vocabulary: Registry): HistoryModel {
  const roles = [...(vocabulary.versions?.values() ?? []), ...vocabulary.roles.values()];
  if (model === undefined) return chooseModel(words, roles);
  const isBuiltIn = model === 'register' || model === 'key-value';
  return chooseModel({ ...words, model: isBuiltIn ? model : exportedBy(model, vocabulary) }, roles);
}

function exportedBy(path: string, { modules }: Registry): SequentialModel {
  const exports = modules.get(path)?.exports ?? {};
  if (isSequentialModel(exports['default'])) return exports['default'];
  const [only, ...others] = new Set(Object.values(exports).filter(isSequentialModel));
  if (only !== undefined && others.length === 0) return only;
  throw new ModelRefused(
    `${path} exports ${only === undefined ? 'no sequential model' : 'several sequential models'}: ` +
      'export one, as in `export const model = sequentialModel(ROLE, { state, apply })`',
  );
}
