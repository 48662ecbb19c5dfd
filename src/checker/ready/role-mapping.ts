/** Maps the declared operations of roles and programs to a data type, and checks their schemas before the run. */
import type { AST } from 'effect/SchemaAST';
import type { OperationDefinition, RoleDefinition } from '../../authoring/actors/role-definition.ts';
import { operationsOf } from '../../faults/calls/plan.ts';
import { ModelRefused } from '../history/calls.ts';
import { fieldsIn, membersOf, type Offered } from '../history/store-mapping.ts';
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
import { ResultReader } from './results.ts';

/** How to read the inputs and the results of the calls of some roles. */
export interface RoleMapping {
  readonly mapping: Mapping;
  readonly reader: ResultReader;
}

const spell: SpellOption = (name, value) => `with: { ${name}: ${value} }`;

/**
 * Maps the operations of roles to those of a data type, and leaves out a role that has none of them. Throws
 * `ModelRefused`.
 */
export function mapRoles(type: DataType, options: MappingOptions, roles: readonly RoleDefinition[]): RoleMapping {
  const offeredBy = (some: readonly RoleDefinition[]): Offered =>
    new Map(some.flatMap((role) => Object.entries(operationsOf(role))));
  if (offeredBy(roles).size === 0) {
    throw new ModelRefused('judges calls of operations, but no role in use declares `operations`');
  }

  const verbs = findVerbs(makeMappingRequest(type, options, offeredBy(roles)));
  const ignored = new Set([options.ignore ?? []].flat());
  const isNamed = (name: string): boolean => verbs.size === 0 || verbs.has(name) || ignored.has(name);
  const serving = roles.filter((role) => Object.keys(operationsOf(role)).some(isNamed));

  // All calls of one name are read alike, whichever role or version serves them.
  const mapping = mapOffered(type, options, offeredBy(serving));
  for (const role of serving) {
    if (tokenOf(mapOffered(type, options, offeredBy([...serving, role]))) === tokenOf(mapping)) continue;
    throw new ModelRefused(
      `the operations of ${role.name} have other fields or results than those of another role or version: ` +
        'give them the same',
    );
  }

  const isText = serving.some(({ isProgram }) => isProgram === true);
  return { mapping, reader: new ResultReader(mapping, spell, isText) };
}

function makeMappingRequest(type: DataType, options: MappingOptions, offered: Offered): MappingRequest {
  const signatures = new Map(
    [...offered].map(([name, { input, changes }]) => [name, { fields: Object.keys(input.fields), changes }]),
  );
  return { type, options, signatures, spell };
}

function mapOffered(type: DataType, options: MappingOptions, offered: Offered): Mapping {
  const mapping = mapOperations(makeMappingRequest(type, options, offered));

  const written: AST[] = [];
  for (const [name, { valueField }] of mapping.operations) {
    const { input, privateFields = [] } = offered.get(name)!;
    const hidden = privateFields.find((field) => field === valueField || field === mapping.keyField);
    if (hidden !== undefined) throw new ModelRefused(`"${hidden}" of ${name} is private, so no expectation sees it`);
    if (valueField !== undefined) written.push(input.fields[valueField]!.ast);
  }

  const { itemFields } = new ResultReader(mapping, spell, false);
  const itemFieldNames = [...itemFields, ...usualFields.list];
  const usual = { set: usualFields.list, counter: usualFields.total, queue: itemFieldNames, store: itemFieldNames }[
    type
  ];
  const wrappers = new Set<string | undefined>();
  for (const [name, { verb }] of mapping.operations) {
    if (!isReading(verb) || verb === 'contains') continue;
    checkResultType(type, name, offered.get(name)!);
    wrappers.add(findWrapper(name, offered.get(name)!, written, options.result, usual));
  }
  // Where reads differ, the reader finds the field of each result by itself.
  return wrappers.size === 1 ? { ...mapping, resultField: [...wrappers][0] } : mapping;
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

/** The field of a result that holds what was read; undefined if the result is that itself, or has no schema. */
function findWrapper(
  name: string,
  { result }: OperationDefinition,
  written: readonly AST[],
  given: string | undefined,
  usual: readonly string[],
): string | undefined {
  const namesIn = (ast: AST): string[] => [...fieldsIn(ast).keys()].sort();
  const fields = result === undefined ? [] : namesIn(result.ast);
  if (fields.length === 0) return given;
  if (given === undefined && written.some((ast) => namesIn(ast).join() === fields.join())) return undefined;

  const wrapper = given ?? chooseField(fields, usual);
  if (wrapper !== undefined && fields.includes(wrapper)) return wrapper;
  throw new ModelRefused(
    `${name} returns { ${fields.join(', ')} }: say which of these holds what it read, as ${spell('result', 'FIELD')}`,
  );
}
