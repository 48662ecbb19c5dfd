/**
 * The fields in which a message of a user's own roles states its round and its sender's rows. Attacks need both, and they
 * guess neither: a field under another name would otherwise weaken an attack unseen.
 */
import type { Wrapped } from '../../../authoring/actors/adversaries/define.ts';
import { checkKeys } from '../../../authoring/actors/handlers/mistakes.ts';
import type { Protocol } from '../../../authoring/actors/handlers/protocol.ts';
import { findBlobSize, listSchemas } from '../../../authoring/protocols/schemas/sized-blobs.ts';
import type { DeclaredFields } from '../../../protocols/learning/own-roles/laws/catalogue.ts';
import type { Forgery } from '../adversaries/forger.ts';

type Schemas = Protocol['fields']['messages'][string];

/** The fields of one kind of message; null where it has none. */
export type CountFields = {
  readonly roundField: string | null;
  readonly rowsField: string | null;
  /** The fields that the message lacks, although the protocol has not declared that there is none. */
  readonly undeclared: readonly (keyof DeclaredFields)[];
  /** Its other numbers. Any of them could be an undeclared field. */
  readonly otherNumbers: readonly string[];
  /** Whether a number inside a struct or a list could be one too. */
  readonly hasNestedNumber: boolean;
};

/** The names that need no declaration. */
const defaultNames: Readonly<Record<keyof DeclaredFields, RegExp>> = {
  round: /^round$/u,
  rows: /^(?:n|num_?)?(?:samples|rows|examples)$/iu,
};

/** The fields that are numbers, or that have them inside. The numbers of a vector do not count. */
function listNumbers(schemas: Schemas, where: 'plain' | 'nested' = 'plain'): string[] {
  return Object.keys(schemas).filter((name) => {
    const { ast } = schemas[name]!;
    const tags = new Set(listSchemas(ast).map(({ _tag }) => _tag));
    const isNested = tags.has('Objects') || tags.has('Arrays');
    return findBlobSize(ast) === undefined && tags.has('Number') && isNested === (where === 'nested');
  });
}

/** Throws if a declared field is in no message of the protocol. */
export function checkDeclaredFields({ fields: { messages } }: Protocol, declared: DeclaredFields): void {
  const example = "such as fields: { round: 'step', rows: 'count' }";
  if (typeof declared !== 'object' || declared === null) {
    throw new Error(`the fields of learning() are a map, ${example}`);
  }
  checkKeys('the fields of learning() have no part', declared, Object.keys(defaultNames));
  const numbers = new Set(Object.values(messages).flatMap((schemas) => listNumbers(schemas)));
  for (const [meaning, name] of Object.entries(declared)) {
    if (name === null || numbers.has(name)) continue;
    const known = numbers.size === 0 ? 'null' : `one of ${[...numbers].join(', ')}, or null`;
    throw new Error(
      `learning() names the field ${name} as the ${meaning}, but no message has that number: write ${known}`,
    );
  }
}

/** Finds the fields among the `schemas` of one kind of message. */
export function findCountFields(schemas: Schemas, declared: DeclaredFields): CountFields {
  const numbers = listNumbers(schemas);
  const find = (meaning: keyof DeclaredFields): string | null => {
    const named = declared[meaning];
    return numbers.find((name) => (named === undefined ? defaultNames[meaning].test(name) : name === named)) ?? null;
  };
  const found = { round: find('round'), rows: find('rows') };
  return {
    roundField: found.round,
    rowsField: found.rows,
    undeclared: (['round', 'rows'] as const).filter((one) => found[one] === null && declared[one] !== null),
    hasNestedNumber: listNumbers(schemas, 'nested').length > 0,
    otherNumbers: numbers.filter((name) => name !== found.round && name !== found.rows),
  };
}

/** Why an attack cannot be run on these messages; undefined if it has the fields that it needs. */
export function whyFieldIsLacking(
  messages: readonly (CountFields & { readonly kind: string })[],
  { name, readsHonest }: Pick<Forgery, 'name' | 'readsHonest'>,
  wrapped?: Wrapped,
): string | undefined {
  const lies = (wrapped?.options.rowsFactor ?? 1) !== 1;
  // `any` would leave out the attacks that need a field, and pass without them.
  const isAny = wrapped?.isAny === true;
  const needs = { round: isAny || readsHonest, rows: isAny || lies || name === 'worst-case' };
  const statesRows = messages.some(({ rowsField }) => rowsField !== null);
  for (const { kind, undeclared, otherNumbers, hasNestedNumber } of messages) {
    const meaning = undeclared.find((one) => needs[one] && (one === 'round' || !statesRows));
    if (meaning === undefined || (otherNumbers.length === 0 && !hasNestedNumber)) continue;
    const question = `the attack must know which field of ${kind} states the ${meaning}`;
    const field = otherNumbers.length === 1 ? otherNumbers[0] : 'NAME';
    const remedy = `give learning(…) the part fields: { ${meaning}: '${field}' }, or null if none does`;
    const choice =
      otherNumbers.length === 0 ? 'must not lie inside another field' : `is one of ${otherNumbers.join(', ')}`;
    return `${question}: ${remedy}${otherNumbers.length === 1 ? '' : `. NAME ${choice}`}`;
  }
  if (!lies || statesRows) return undefined;
  const kinds = messages.map(({ kind }) => kind).join(' or ');
  return `no message ${kinds} states rows, so rowsFactor would have no effect: remove it, or add a field samples`;
}
