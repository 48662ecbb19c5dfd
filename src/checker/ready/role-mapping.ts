/**
 * Works out which operations of roles and programs are those of a data type, such as the `add` and `read` of a set, so
 * that the checkers of this folder can judge their calls.
 *
 * mapping.ts matches operations by their names and input fields. This file adds what only their declared schemas show,
 * and refuses before the run if roles disagree, a needed field is private or a result cannot be read.
 */
import type { AST } from 'effect/SchemaAST';
import type { OperationDefinition, RoleDefinition } from '../../authoring/actors/role-definition.ts';
import { operationsOf } from '../../faults/calls/plan.ts';
import { ModelRefused } from '../history/calls.ts';
import { fieldsIn, membersOf, type OperationsByName } from '../history/store-mapping.ts';
import { tokenOf } from '../history/tokens.ts';
import {
  chooseField,
  findVerbs,
  isReading,
  mapOperations,
  usualFields,
  type DataType,
  type Mapping,
  type MappingOptions,
  type MappingRequest,
  type SpellOption,
} from './mapping.ts';
import { listItemFields, ResultReader } from './results.ts';

/** How to read the inputs and the results of the calls of some roles. */
export interface RoleMapping {
  readonly mapping: Mapping;
  readonly reader: ResultReader;
}

const spellOption: SpellOption = (name, value) => `with: { ${name}: ${value} }`;

/** The operations of some roles. Where two roles declare the same name, the later role's definition wins. */
function collectOperations(roles: readonly RoleDefinition[]): OperationsByName {
  return new Map(roles.flatMap((role) => Object.entries(operationsOf(role))));
}

const isSameMapping = (a: Mapping, b: Mapping): boolean => tokenOf(a) === tokenOf(b);

/**
 * Maps the operations of roles to those of a data type, and leaves out a role that has none of them. Throws
 * `ModelRefused`.
 */
export function mapRoles(type: DataType, options: MappingOptions, roles: readonly RoleDefinition[]): RoleMapping {
  if (collectOperations(roles).size === 0) {
    throw new ModelRefused('judges calls of operations, but no role in use declares `operations`');
  }

  const servingRoles = findServingRoles(type, options, roles);
  const mapping = mapDefinitions(type, options, collectOperations(servingRoles));

  // All calls of one name are read alike, so the mapping must not depend on which role's definition is used.
  for (const role of servingRoles) {
    const preferringRole = collectOperations([...servingRoles, role]);
    if (isSameMapping(mapDefinitions(type, options, preferringRole), mapping)) continue;
    throw new ModelRefused(
      `the operations of ${role.name} have other fields or results than those of another role or version: ` +
        'give them the same',
    );
  }

  const isText = servingRoles.some(({ isProgram }) => isProgram === true);
  return { mapping, reader: new ResultReader(mapping, spellOption, isText) };
}

/** The roles that declare an operation of the data type, or one that the option `ignore` names. */
function findServingRoles(type: DataType, options: MappingOptions, roles: readonly RoleDefinition[]): RoleDefinition[] {
  const verbs = findVerbs(makeMappingRequest(type, options, collectOperations(roles)));
  const ignored = new Set([options.ignore ?? []].flat());
  // If no operation is recognised, all count, so that the refusal of `mapOperations` can list them.
  const isRelevant = (name: string): boolean => verbs.size === 0 || verbs.has(name) || ignored.has(name);
  return roles.filter((role) => Object.keys(operationsOf(role)).some(isRelevant));
}

function makeMappingRequest(type: DataType, options: MappingOptions, definitions: OperationsByName): MappingRequest {
  const signatures = new Map(
    [...definitions].map(([name, { input, changes }]) => [name, { fields: Object.keys(input.fields), changes }]),
  );
  return { type, options, signatures, spell: spellOption };
}

/** Maps operations by their names and inputs, and then checks and completes the mapping by their schemas. */
function mapDefinitions(type: DataType, options: MappingOptions, definitions: OperationsByName): Mapping {
  const mapping = mapOperations(makeMappingRequest(type, options, definitions));
  refusePrivateFields(mapping, definitions);
  return withResultField(type, mapping, definitions);
}

function refusePrivateFields({ operations, keyField }: Mapping, definitions: OperationsByName): void {
  for (const [name, { valueField }] of operations) {
    const { privateFields = [] } = definitions.get(name)!;
    const hidden = privateFields.find((field) => field === valueField || field === keyField);
    if (hidden !== undefined) throw new ModelRefused(`"${hidden}" of ${name} is private, so no expectation sees it`);
  }
}

/** The usual names of the field in which a result holds what was read, the most likely first. */
function listUsualResultFields(type: DataType, mapping: Mapping): readonly string[] {
  if (type === 'set') return usualFields.list;
  if (type === 'counter') return usualFields.total;
  return [...listItemFields(mapping), ...usualFields.list];
}

/** Checks the result of each read, and sets `resultField` if all reads hold their data in the same field. */
function withResultField(type: DataType, mapping: Mapping, definitions: OperationsByName): Mapping {
  const valueSchemas = [...mapping.operations].flatMap(([name, { valueField }]) =>
    valueField === undefined ? [] : [definitions.get(name)!.input.fields[valueField]!.ast],
  );
  const hints = {
    valueSchemas,
    configuredField: mapping.resultField,
    usualNames: listUsualResultFields(type, mapping),
  };

  const resultFields = new Set<string | undefined>();
  for (const [name, { verb }] of mapping.operations) {
    if (!isReading(verb) || verb === 'contains') continue;
    checkResultType(type, name, definitions.get(name)!);
    resultFields.add(findResultField(name, definitions.get(name)!, hints));
  }
  // Where reads differ, the reader finds the field of each result by itself.
  return resultFields.size === 1 ? { ...mapping, resultField: [...resultFields][0] } : mapping;
}

/** The tags of schemas that cannot hold what a read returns. */
const unfitTags: Readonly<Record<DataType, readonly string[]>> = {
  set: ['Null', 'Boolean', 'Number', 'BigInt'],
  counter: ['Null', 'Boolean', 'Arrays'],
  queue: ['Null'],
  store: ['Null'],
};

function checkResultType(type: DataType, name: string, { result }: OperationDefinition): void {
  if (result === undefined || !membersOf(result.ast).every(({ _tag }) => unfitTags[type].includes(_tag))) return;
  throw new ModelRefused(`the result of ${name} cannot hold the content of a ${type}: name another operation`);
}

interface ResultHints {
  /** The schemas of the values that the operations take as input. */
  readonly valueSchemas: readonly AST[];
  /** The user's option `result`. */
  readonly configuredField: string | undefined;
  readonly usualNames: readonly string[];
}

/** The field of a result that holds what was read; undefined if the result is that itself, or has no schema. */
function findResultField(
  name: string,
  { result }: OperationDefinition,
  { valueSchemas, configuredField, usualNames }: ResultHints,
): string | undefined {
  const namesIn = (ast: AST): string[] => [...fieldsIn(ast).keys()].sort();
  const fields = result === undefined ? [] : namesIn(result.ast);
  if (fields.length === 0) return configuredField;

  // A result with exactly the fields of a written value is that value, and not a wrapper around it.
  const isWrittenValue = valueSchemas.some((ast) => namesIn(ast).join() === fields.join());
  if (configuredField === undefined && isWrittenValue) return undefined;

  const field = configuredField ?? chooseField(fields, usualNames);
  if (field !== undefined && fields.includes(field)) return field;
  throw new ModelRefused(
    `${name} returns { ${fields.join(', ')} }: say which of these holds what it read, ` +
      `as ${spellOption('result', 'FIELD')}`,
  );
}
