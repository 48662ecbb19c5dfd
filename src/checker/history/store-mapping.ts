/** Finds the operations and fields of a register or a key-value store among those of a role. */
import type { AST } from 'effect/SchemaAST';
import type { OperationDefinition } from '../../authoring/actors/role-definition.ts';
import type { Value } from '../../kernel/codec.ts';
import { ModelRefused } from './calls.ts';

/** How the operations of a role map to a built-in model. What is left out is inferred. */
export type StoreMappingOptions = {
  /** Names of operations. */
  readonly read?: string | readonly string[];
  readonly write?: string | readonly string[];
  readonly delete?: string | readonly string[];
  readonly cas?: string | readonly string[];
  /** Fields of inputs. */
  readonly key?: string;
  readonly value?: string;
  readonly from?: string;
  readonly to?: string;
  /** The field of a read's result that holds the value. */
  readonly result?: string;
  /** What a read returns before any write, and after a deletion. */
  readonly initial?: Value;
};

const verbs = ['read', 'write', 'delete', 'cas'] as const;
export type Verb = (typeof verbs)[number];
type Part = 'key' | 'value' | 'from' | 'to';

export interface MappedOperation {
  readonly verb: Verb;
  /** The parts that the model reads, each with its field of the input. */
  readonly fields: readonly (readonly [part: Part, field: string])[];
  /** The field in which a read that answers with an object has the value. */
  readonly wrapper: string | undefined;
}

export interface StoreMapping {
  readonly operations: ReadonlyMap<string, MappedOperation>;
  readonly initial: Value;
}

export type OperationsByName = ReadonlyMap<string, OperationDefinition>;

const usualNames: Readonly<Record<Verb | Part, readonly string[]>> = {
  read: ['get', 'read'],
  write: ['put', 'set', 'write'],
  delete: ['delete', 'del', 'remove'],
  cas: ['cas', 'compareAndSet', 'compareAndSwap', 'compare-and-set', 'compare-and-swap'],
  key: ['key'],
  value: ['value'],
  from: ['from', 'expected', 'expect', 'old'],
  to: ['to', 'value', 'new', 'next'],
};
const partsOf: Readonly<Record<Verb, readonly Part[]>> = {
  read: [],
  write: ['value'],
  delete: [],
  cas: ['from', 'to'],
};

/** Throws `ModelRefused` where the mapping is not clear. */
export function storeMapping(
  model: 'register' | 'key-value' | undefined,
  words: StoreMappingOptions,
  offered: OperationsByName,
): StoreMapping {
  const verbOf = verbsOf(words, offered);
  const withVerb = (verb: Verb): string[] => [...verbOf.keys()].filter((name) => verbOf.get(name) === verb);
  const [[read], [write = withVerb('cas')[0]]] = [withVerb('read'), withVerb('write')];
  if (read === undefined || write === undefined) {
    throw new ModelRefused(
      `cannot tell which of the operations ${[...offered.keys()].join(', ')} reads and which writes: ` +
        'write linearizable: { read: NAME, write: NAME }, or give a sequentialModel, as in linearizable: ./model.ts',
    );
  }
  const inputOf = (name: string): string[] => Object.keys(offered.get(name)!.input.fields);
  const shared = inputOf(read).filter((field) => inputOf(write).includes(field));
  if (model === 'register' && words.key !== undefined) throw new ModelRefused('a register has no key: leave out `key`');
  const [asked] = inputOf(read);
  if (model === undefined && words.key === undefined && asked !== undefined && !shared.includes('key')) {
    throw new ModelRefused(
      `cannot tell whether "${asked}" is a key: write linearizable: { key: ${asked} }, or linearizable: register`,
    );
  }
  const hasKeys = model === undefined ? words.key !== undefined || shared.length > 0 : model === 'key-value';
  const named = shared.length === 1 ? { key: shared[0]!, ...words } : words;
  const fieldsOf = (name: string): MappedOperation['fields'] =>
    mappedFields(name, inputOf(name), [...(hasKeys ? ['key' as const] : []), ...partsOf[verbOf.get(name)!]], named);
  const [, valueField] = fieldsOf(write).at(-1)!;
  const written = { field: valueField, ast: offered.get(write)!.input.fields[valueField]!.ast };
  const operations = new Map<string, MappedOperation>();
  for (const [name, verb] of verbOf) {
    const wrapper = verb === 'read' ? wrapperOf(name, offered.get(name)!.result?.ast, written, words) : undefined;
    operations.set(name, { verb, fields: fieldsOf(name), wrapper });
  }
  const { initial = emptyValueOf(offered.get(read)!.result?.ast, operations.get(read)!.wrapper) } = words;
  return { operations, initial };
}

function verbsOf(words: StoreMappingOptions, offered: OperationsByName): Map<string, Verb> {
  const verbOf = new Map<string, Verb>();
  for (const verb of verbs) {
    for (const name of [words[verb] ?? []].flat()) {
      if (verbOf.has(name)) throw new ModelRefused(`"${name}" is given as both ${verbOf.get(name)} and ${verb}`);
      if (!offered.has(name)) {
        throw new ModelRefused(`\`${verb}\` names "${name}": expected one of ${[...offered.keys()].join(', ')}`);
      }
      verbOf.set(name, verb);
    }
  }
  for (const verb of verbs.filter((unnamed) => words[unnamed] === undefined)) {
    for (const name of usualNames[verb].filter((usual) => offered.has(usual) && !verbOf.has(usual))) {
      // A `remove` that takes anything but a key may as well remove a member.
      const fields = Object.keys(offered.get(name)!.input.fields);
      if (name !== 'remove' || fields.includes(words.key ?? 'key')) verbOf.set(name, verb);
    }
  }
  return verbOf;
}

function mappedFields(
  name: string,
  input: readonly string[],
  parts: readonly Part[],
  words: StoreMappingOptions,
): MappedOperation['fields'] {
  let free = input;
  return parts.map((part) => {
    const soleField = part !== 'key' && free.length === 1 ? free[0] : undefined;
    const field = words[part] ?? usualNames[part].find((usual) => free.includes(usual)) ?? soleField ?? part;
    if (!free.includes(field)) {
      throw new ModelRefused(
        `the input { ${input.join(', ')} } of ${name} has no field "${field}": ` +
          `write linearizable: { ${part}: FIELD }, or list ${name} under \`ignore\``,
      );
    }
    free = free.filter((other) => other !== field);
    return [part, field];
  });
}

/** The alternatives of a schema. */
export const membersOf = (ast: AST): readonly AST[] => (ast._tag === 'Union' ? ast.types.flatMap(membersOf) : [ast]);

/** The fields of the objects that a schema allows. */
export const fieldsIn = (ast: AST): Map<string, AST> =>
  new Map(
    membersOf(ast)
      .flatMap((member) => (member._tag === 'Objects' ? member.propertySignatures : []))
      .map(({ name, type }) => [String(name), type]),
  );

const scalarTags: ReadonlySet<string> = new Set(['String', 'Number', 'Boolean', 'Literal', 'Null', 'BigInt', 'Arrays']);

function wrapperOf(
  name: string,
  result: AST | undefined,
  written: { readonly field: string; readonly ast: AST },
  words: StoreMappingOptions,
): string | undefined {
  const fields = result === undefined ? [] : [...fieldsIn(result).keys()];
  if (fields.length === 0) {
    // An object cannot be the value itself if only other values are written.
    return words.result ?? (membersOf(written.ast).every(({ _tag }) => scalarTags.has(_tag)) ? 'value' : undefined);
  }
  const valueFields = fieldsIn(written.ast);
  const isValue = fields.length === valueFields.size && fields.every((field) => valueFields.has(field));
  if (words.result === undefined && isValue) return undefined;
  const soleField = fields.length === 1 ? fields[0] : undefined;
  const wrapper = words.result ?? [written.field, 'value'].find((field) => fields.includes(field)) ?? soleField;
  if (wrapper !== undefined && fields.includes(wrapper)) return wrapper;
  throw new ModelRefused(
    `${name} returns { ${fields.join(', ')} }: say which of these holds the value, as linearizable: { result: FIELD }`,
  );
}

const emptyValues: Readonly<Record<string, Value>> = { String: '', Number: 0, Boolean: false, Arrays: [] };

/** Null, unless the schema of a read has no way to say that there is no value. */
function emptyValueOf(result: AST | undefined, wrapper: string | undefined): Value {
  if (result === undefined || fieldsIn(result).has('found')) return null;
  const value = result._tag === 'Objects' && wrapper !== undefined ? fieldsIn(result).get(wrapper) : result;
  if (value === undefined || value.context?.isOptional === true) return null;
  return emptyValues[value._tag] ?? null;
}
