/**
 * Checks of what users give to `protocol`, `role` and the properties. Node runs TypeScript without checking its types.
 */
import * as Schema from 'effect/Schema';
import type * as SchemaIssue from 'effect/SchemaIssue';
import { editDistance } from '../../../kernel/text/misspelt.ts';
import { isChangeOfFrozen } from '../../../kernel/user-code/user-calls.ts';
import { unencodableIn } from '../../../kernel/values/plain-values.ts';
import { toPlain } from '../../../kernel/values/rich-values.ts';
import { opaqueAdviceKey } from '../../protocols/schemas/acceptance.ts';

type Table = Readonly<Record<string, unknown>>;

/** `what` is the beginning of a sentence, such as `the protocol "ping" has no message`. */
export function unknownName(what: string, name: unknown, known: readonly string[]): Error {
  const near = known.find(
    (one) => editDistance(String(name).slice(0, 80).toLowerCase(), one.toLowerCase()) <= Math.min(2, one.length / 3),
  );
  const list = known.length === 0 ? 'it declares none' : `it has ${known.join(', ')}`;
  return new Error(`${what} ${JSON.stringify(name)}: ${near === undefined ? list : `did you mean "${near}"?`}`);
}

export function checkKeys(what: string, given: object, known: readonly string[]): void {
  for (const key of Object.keys(given)) if (!known.includes(key)) throw unknownName(what, key, known);
}

/** Checks the two arguments of a function such as `role`. */
export function checkCall(maker: string, name: unknown, parts: unknown, known: readonly string[]): void {
  if (typeof name !== 'string' || typeof parts !== 'object' || parts === null) {
    throw new Error(`${maker} takes a name and an object: write ${maker}('my-name', { … })`);
  }
  checkKeys(`${maker}('${name}', …) has no part`, parts, known);
}

/** The error for a handler that is async. */
export function asyncHandler(name: string, owner: string): Error {
  return new Error(
    `the handler "${name}" of ${owner} is async: leave out \`async\`, and wait with a timer or for a message`,
  );
}

export function checkHandlers(owner: string, handlers: object): void {
  for (const [name, handler] of Object.entries(handlers)) {
    if (typeof handler !== 'function') throw new Error(`the handler "${name}" of ${owner} is not a function`);
    if (handler.constructor.name === 'AsyncFunction') throw asyncHandler(name, owner);
    if (handler.constructor.name.endsWith('GeneratorFunction')) {
      throw new Error(`the handler "${name}" of ${owner} is a generator, which would never run: leave out the \`*\``);
    }
  }
}

export function checkSchemas(owner: string, fields: unknown): void {
  if (typeof fields !== 'object' || fields === null || Schema.isSchema(fields)) {
    throw new Error(`${owner} needs an object with a schema for each field, such as { n: Count }, or {} for none`);
  }
  for (const [name, schema] of Object.entries(fields)) {
    if (!Schema.isSchema(schema)) {
      throw new Error(`the field "${name}" of ${owner} is not a schema, such as Count or Schema.String`);
    }
  }
}

/** The place and the advice of the first opaque value that lacks the form of its schema. */
function describeOpaque(issue: SchemaIssue.Issue, path: readonly PropertyKey[] = []): string | undefined {
  if (issue._tag === 'Pointer') return describeOpaque(issue.issue, [...path, ...issue.path]);
  const inner: readonly SchemaIssue.Issue[] = 'issues' in issue ? issue.issues : [];
  const advice = 'ast' in issue ? issue.ast.annotations?.[opaqueAdviceKey] : undefined;
  // A filter explains itself, as for a limit.
  if (typeof advice === 'string' && inner[0]?._tag !== 'Filter') return `${path.join('.')} ${advice}`;
  return inner.map((one) => describeOpaque(one, path)).find((words) => words !== undefined);
}

/** Says why the schemas of `fields` have refused a value. */
export function makeFieldsError(owner: string, fields: Schema.Struct.Fields, given: Table): Error {
  const other = Object.keys(given).find((name) => !Object.hasOwn(fields, name));
  if (other !== undefined) return unknownName(`${owner} has no field`, other, Object.keys(fields));
  for (const [name, schema] of Object.entries(fields)) {
    try {
      Schema.decodeUnknownSync(Schema.toType(Schema.Struct({ [name]: schema })))(given);
    } catch (error) {
      if (given[name] === undefined) return new Error(`${owner} needs a value for its field "${name}"`);
      const reason =
        (Schema.isSchemaError(error) ? describeOpaque(error.issue) : undefined) ??
        unencodableIn(toPlain(given[name]), name) ??
        (error as Error).message.replaceAll(/\s+/gu, ' ');
      return new Error(`the field "${name}" of ${owner} is wrong: ${reason}`);
    }
  }
  return new Error(`${owner} does not fit its schema`);
}

/** Adds advice to the engine's error about a change in place. The error keeps its stack, which has the user's line. */
export function addAdviceToError(error: unknown, advice: string): unknown {
  if (isChangeOfFrozen(error)) {
    error.message = `state and messages cannot be changed in place: ${advice} (${error.message})`;
  } else if (error instanceof Error && error.name === 'DataCloneError') {
    const value =
      'structuredClone cannot copy a draft or a collection of the state: ' +
      `what node.state gives never changes, and send and save make their own copies (${error.message})`;
    Object.defineProperty(error, 'message', { value });
  }
  return error;
}
