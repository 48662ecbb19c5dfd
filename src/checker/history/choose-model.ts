/**
 * Chooses the sequential model against which a history is checked for linearizability, and verifies that it fits the
 * operations of the roles.
 */
import type { SequentialModel } from '../../authoring/actors/handlers/sequential-model.ts';
import type { RoleDefinition } from '../../authoring/actors/role-definition.ts';
import { isObject, describeValue } from '../../kernel/user-code/user-calls.ts';
import { ModelRefused, type HistoryModel } from './calls.ts';
import { ownModel } from './own-model.ts';
import { storeMapping, type OperationsByName, type StoreMapping, type StoreMappingOptions } from './store-mapping.ts';
import { storeModel } from './store-model.ts';
import { tokenOf } from './tokens.ts';

/** What a history of calls is judged against. */
export type ModelChoice = StoreMappingOptions & {
  /** Inferred from the operations if it is left out. */
  readonly model?: 'register' | 'key-value' | SequentialModel;
  /** Operations that the model lacks, and that change nothing which it describes. */
  readonly ignore?: readonly string[];
};

export const isSequentialModel = (value: unknown): value is SequentialModel =>
  isObject(value) && value['isSequentialModel'] === true;

/** Throws `ModelRefused`. A role that has none of the model's operations is not judged. */
export function chooseModel(
  { model, ignore = [], ...words }: ModelChoice,
  roles: readonly RoleDefinition[],
): HistoryModel {
  if (model !== undefined && model !== 'register' && model !== 'key-value' && !isSequentialModel(model)) {
    throw new ModelRefused(
      `the model is ${describeValue(model)}: expected 'register', 'key-value' or a sequentialModel`,
    );
  }
  const offered = new Map(roles.flatMap(({ operations = {} }) => Object.entries(operations)));
  if (offered.size === 0) {
    throw new ModelRefused('judges calls of operations, but no role in use declares `operations`');
  }
  const unknown = ignore.find((name) => !offered.has(name));
  if (unknown !== undefined) {
    throw new ModelRefused(`\`ignore\` names "${unknown}": expected one of ${[...offered.keys()].join(', ')}`);
  }
  for (const name of ignore) offered.delete(name);
  const [mapped] = Object.keys(words);
  if (typeof model === 'object' && mapped !== undefined) {
    throw new ModelRefused(`\`${mapped}\` applies to the built-in models only: leave it out`);
  }
  const chosen = typeof model === 'object' ? ownModel(model, offered) : storeModel(storeMapping(model, words, offered));
  if (typeof model !== 'object') refuseOtherForms(roles, offered, (forms) => storeMapping(model, words, forms));
  const isJudged = (name: string): boolean => chosen.names.includes(name);
  const lacking = roles
    .map(({ operations = {} }) => Object.keys(operations))
    .filter((names) => chosen.names.length === 0 || names.some(isJudged))
    .flatMap((names) => names.filter((name) => offered.has(name) && !isJudged(name)));
  if (lacking.length === 0) return chosen;
  const names = [...new Set(lacking)];
  throw new ModelRefused(
    `the model does not describe ${names.join(', ')}: describe each operation, or leave out those that change ` +
      `nothing in the model, as linearizable: { ignore: [${[...ignore, ...names].join(', ')}] }`,
  );
}

/** A built-in model reads all calls of one name alike, whichever role or version of a role serves them. */
function refuseOtherForms(
  roles: readonly RoleDefinition[],
  offered: OperationsByName,
  mappingOf: (forms: OperationsByName) => StoreMapping,
): void {
  const usual = tokenOf(mappingOf(offered));
  for (const { name, operations = {} } of roles) {
    const own = Object.entries(operations).filter(([operation]) => offered.has(operation));
    if (tokenOf(mappingOf(new Map([...offered, ...own]))) === usual) continue;
    throw new ModelRefused(
      `the operations of ${name} have other fields or results than those of another role or version: ` +
        'give a sequentialModel that reads both forms, as in linearizable: ./model.ts',
    );
  }
}
