/** Finds the operations and fields of a set, a counter, a queue or a store, by their usual names or as a user says. */
import { ModelRefused } from '../history/calls.ts';

/** For each data type, its verbs with the usual names of their operations. */
export const usualOperations = {
  set: {
    add: ['add', 'insert', 'append', 'put'],
    remove: ['remove', 'delete', 'del', 'discard'],
    read: ['read', 'list', 'get', 'members', 'items', 'elements', 'values', 'all'],
    contains: ['contains', 'has', 'includes'],
  },
  counter: {
    add: ['add', 'increment', 'inc', 'incr'],
    subtract: ['subtract', 'sub', 'decrement', 'dec', 'decr'],
    read: ['read', 'get', 'value', 'count', 'total'],
  },
  queue: {
    enqueue: ['enqueue', 'push', 'put', 'add', 'offer', 'send', 'publish', 'produce'],
    dequeue: ['dequeue', 'pop', 'take', 'poll', 'pull', 'shift', 'receive', 'consume'],
    ack: ['ack', 'acknowledge'],
  },
  store: {
    write: ['put', 'set', 'write'],
    delete: ['delete', 'del', 'remove'],
    cas: ['cas', 'compareAndSet', 'compareAndSwap', 'compare-and-set', 'compare-and-swap'],
    read: ['get', 'read'],
  },
} as const;

/** What the calls act on. A store is a register, or one register for each key. */
export type DataType = keyof typeof usualOperations;
/** What an operation does to its data type, such as `add` or `dequeue`. These are not the verbs of the command line. */
export type Verb = { [Type in DataType]: keyof (typeof usualOperations)[Type] }[DataType];

/** A data type needs an operation for one verb of each list. */
const neededVerbs: Readonly<Record<DataType, readonly (readonly Verb[])[]>> = {
  set: [['add'], ['read', 'contains']],
  counter: [['add', 'subtract'], ['read']],
  queue: [['enqueue'], ['dequeue']],
  store: [['write', 'cas'], ['read']],
};

/** The usual names of the fields of inputs and results, the most likely first. */
export const usualFields = {
  key: ['key', 'k', 'name', 'id', 'path', 'set', 'counter', 'queue', 'topic', 'account'],
  value: ['value', 'item', 'element', 'member', 'message', 'job', 'task'],
  amount: ['amount', 'by', 'delta', 'n', 'count', 'value'],
  from: ['from', 'expected', 'expect', 'old'],
  to: ['to', 'value', 'new', 'next'],
  list: ['items', 'values', 'elements', 'members', 'messages', 'list', 'value'],
  total: ['value', 'count', 'total'],
  presence: ['found', 'present', 'has', 'contains', 'value'],
} as const;

/** What a user says about the operations. The rest is inferred. */
export type MappingOptions = { readonly [Name in Verb]?: string | readonly string[] } & {
  /** Operations that change nothing in the data type. */
  readonly ignore?: string | readonly string[];
  /** The input field with the key; null if there are no keys. */
  readonly key?: string | null;
  /** The input field with the item, value or amount; null if each call of a counter counts 1. */
  readonly value?: string | null;
  /** The input fields of a compare-and-set. */
  readonly from?: string;
  readonly to?: string;
  /** The field of a result that holds what was read. */
  readonly result?: string;
};

/** What is known of an operation, from its schema or from its recorded calls. */
export interface Signature {
  readonly fields: readonly string[];
  readonly changes: boolean;
}

/** An operation with the input fields that its verb uses. */
export interface MappedOperation {
  readonly verb: Verb;
  readonly valueField?: string | undefined;
  readonly fromField?: string;
}

/** How to read the calls of a data type. */
export interface Mapping {
  readonly operations: ReadonlyMap<string, MappedOperation>;
  readonly keyField: string | undefined;
  readonly resultField: string | undefined;
}

/** Spells an option as the user has to write it, such as `with: { key: FIELD }`. */
export type SpellOption = (name: string, value: string) => string;

/** The input of `mapOperations`. */
export interface MappingRequest {
  readonly type: DataType;
  readonly options: MappingOptions;
  readonly signatures: ReadonlyMap<string, Signature>;
  readonly spell: SpellOption;
  /** Whether reads or writes may be missing, because transactions make them. */
  readonly isPartial?: boolean;
}

/** Whether the result of a call with this verb shows the data. */
export const isReading = (verb: Verb): boolean => verb === 'read' || verb === 'contains' || verb === 'dequeue';

/** The verbs of a data type. */
export const verbsOf = (type: DataType): Verb[] => Object.keys(usualOperations[type]) as Verb[];

/** The first of the usual names that is among the fields, or else the only field. */
export function chooseField(fields: readonly string[], usual: readonly string[]): string | undefined {
  return usual.find((name) => fields.includes(name)) ?? (fields.length === 1 ? fields[0] : undefined);
}

/** Maps operations to a data type. Throws `ModelRefused` where that is not clear. */
export function mapOperations(request: MappingRequest): Mapping {
  const { type, options, signatures, spell } = request;
  const verbs = findVerbs(request);

  const found = new Set(verbs.values());
  const [lacking] = neededVerbs[type].find((choices) => !choices.some((verb) => found.has(verb))) ?? [];
  if (lacking !== undefined && request.isPartial !== true) {
    const names = [...signatures.keys()].join(', ');
    throw new ModelRefused(
      `cannot tell which of the operations ${names} is the ${type}'s ${lacking}: write ${spell(lacking, 'NAME')}`,
    );
  }

  const ignored = new Set([options.ignore ?? []].flat());
  for (const [name, { changes }] of signatures) {
    if (!changes || verbs.has(name) || ignored.has(name)) continue;
    throw new ModelRefused(
      `cannot tell what ${name} does to the ${type}: name it as one of ${verbsOf(type).join(', ')}, ` +
        `or write ${spell('ignore', name)} if it changes nothing in it`,
    );
  }

  const keyField = findKeyField(request, verbs);
  const operations = new Map([...verbs].map(([name, verb]) => [name, mapFields(request, name, verb, keyField)]));
  return { operations, keyField, resultField: options.result };
}

/** The verb of each operation that has one. Throws `ModelRefused` for options that name operations wrongly. */
export function findVerbs({ type, options, signatures }: MappingRequest): Map<string, Verb> {
  const verbs = new Map<string, Verb>();
  const named = new Map<string, string>();
  for (const option of [...verbsOf(type), 'ignore' as const]) {
    for (const name of [options[option] ?? []].flat()) {
      if (named.has(name)) throw new ModelRefused(`"${name}" is given as both ${named.get(name)} and ${option}`);
      if (!signatures.has(name)) {
        throw new ModelRefused(`\`${option}\` names "${name}": expected one of ${[...signatures.keys()].join(', ')}`);
      }
      named.set(name, option);
      if (option !== 'ignore') verbs.set(name, option);
    }
  }

  const usual: { readonly [Name in Verb]?: readonly string[] } = usualOperations[type];
  for (const verb of verbsOf(type).filter((one) => options[one] === undefined)) {
    for (const name of usual[verb]!) if (signatures.has(name) && !named.has(name)) verbs.set(name, verb);
  }
  return verbs;
}

function findKeyField(request: MappingRequest, verbs: ReadonlyMap<string, Verb>): string | undefined {
  const { options, signatures, spell } = request;
  if (options.key === null) return undefined;

  // A read has no input but its key, and `contains` has the item besides.
  const asked = [...verbs].flatMap(([name, verb]) => {
    const { fields } = signatures.get(name)!;
    if (request.isPartial === true) return fields;
    return isReading(verb) && fields.length > (verb === 'contains' ? 1 : 0) ? fields : [];
  });
  const key = options.key ?? usualFields.key.find((field) => asked.includes(field) && field !== options.value);
  if (key === undefined) {
    if (asked.length === 0) return undefined;
    const field = asked[0]!;
    throw new ModelRefused(
      `cannot tell whether "${field}" is a key: write ${spell('key', field)}, or ${spell('key', 'null')}`,
    );
  }

  for (const [name, verb] of verbs) {
    if (verb === 'ack' || signatures.get(name)!.fields.includes(key)) continue;
    throw new ModelRefused(
      `the input of ${name} lacks the key "${key}": write ${spell('key', 'FIELD')}, or ${spell('ignore', name)}`,
    );
  }
  return key;
}

function mapFields(request: MappingRequest, name: string, verb: Verb, keyField: string | undefined): MappedOperation {
  const { type, options, signatures, spell } = request;
  const { fields } = signatures.get(name)!;
  const free = fields.filter((field) => field !== keyField);
  const findField = (option: 'value' | 'from' | 'to', inferred: string | undefined, alternative = ''): string => {
    const field = options[option] ?? inferred;
    if (field !== undefined && free.includes(field)) return field;
    throw new ModelRefused(
      `cannot find the \`${option}\` in the input { ${fields.join(', ')} } of ${name}: ` +
        `write ${spell(option, 'FIELD')}${alternative}`,
    );
  };

  if (verb === 'read' || verb === 'dequeue' || verb === 'delete') return { verb };
  if (verb === 'cas') {
    const fromField = findField('from', chooseField(free, usualFields.from));
    const others = free.filter((field) => field !== fromField);
    return { verb, fromField, valueField: findField('to', chooseField(others, usualFields.to)) };
  }
  if (verb === 'ack') {
    // An acknowledgement may name a receipt, which does not tell the item.
    const hasKey = keyField === undefined || fields.includes(keyField);
    const names = [options.value ?? usualFields.value].flat();
    return { verb, valueField: hasKey ? names.find((field) => free.includes(field)) : undefined };
  }
  if (type !== 'counter') return { verb, valueField: findField('value', chooseField(free, usualFields.value)) };

  // The only field of an increment may be the id of a request, so it is not taken for the amount.
  if (options.value === null || free.length === 0) return { verb };
  const amount = usualFields.amount.find((field) => free.includes(field));
  return { verb, valueField: findField('value', amount, `, or ${spell('value', 'null')} if each call counts 1`) };
}
