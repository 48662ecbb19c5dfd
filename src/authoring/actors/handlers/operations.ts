/**
 * The operations of a handler role: their definitions, their handlers, and the calls that are open.
 *
 * A role with `serve` or an operation in the short form is *typed*. Its context lists the open calls, so that a result
 * is checked against the right schema and each call ends once. Any other role answers as a chart does, unchecked.
 */
import * as Schema from 'effect/Schema';
import type { AnswerCommand, DeclineCommand } from '../../../kernel/contract.ts';
import { isObject, isPromise, describeValue } from '../../../kernel/user-code/user-calls.ts';
import { readOnlyFromPlain } from '../../../kernel/values/read-only.ts';
import { toPlain } from '../../../kernel/values/rich-values.ts';
import type { OperationDefinition, OperationDefinitions } from '../role-definition.ts';
import type { EventHandler, HandlerContext, HandlerStep, RoleFacts } from './context.ts';
import { listLookupEntries, lookUp, countLookupEntries, withItem } from './lookup.ts';
import { checkHandlers, checkKeys, checkSchemas } from './mistakes.ts';
import type { AnyParts, OperationParts } from './parts.ts';
import { declaredHandles } from './private-results.ts';
import { checkerOf, schemaOf } from './shapes.ts';

export const outcomeUnknown = 'outcomeUnknown';

/** A node does not learn that a caller has given up, so it forgets a call after at least this many later open ones. */
const openCallsMax = 65_536;

const isLongForm = (operation: OperationParts): operation is OperationDefinition =>
  operation?.about !== undefined &&
  operation.changes !== undefined &&
  Schema.isSchema(operation.input) &&
  (operation.result === undefined || Schema.isSchema(operation.result));

/** Whether a role has `serve`, or an operation in the short form. */
export const isTyped = ({ serve, operations = {} }: AnyParts): boolean =>
  serve !== undefined || !Object.values(operations).every(isLongForm);

export function checkOperations(owner: string, parts: AnyParts): void {
  if (!isTyped(parts)) return;
  const { operations = {}, serve = {}, on } = parts;
  checkKeys(`${owner} has no operation`, serve, Object.keys(operations));
  checkHandlers(owner, serve);
  for (const [name, operation] of Object.entries(operations)) {
    const what = `the operation "${name}" of ${owner}`;
    if (!isObject(operation) || Schema.isSchema(operation)) {
      throw new Error(`${what} has to be an object, such as { input: { key: Schema.String }, result: Count }`);
    }
    if (!/^[A-Za-z][\w.-]*$/u.test(name)) throw new Error(`${what} needs a word as its name, which URLs will hold`);
    checkKeys(`${what} has no part`, operation, ['input', 'result', 'changes', 'about']);
    if (!Object.hasOwn(serve, name) && on?.operation === undefined) {
      throw new Error(`${what} has no handler: add serve: { ${name}(input, node) { … } }`);
    }
  }
}

/** The operations in the long form, which hosts read. */
export function expandOperations(parts: AnyParts): OperationDefinitions {
  const mark = isTyped(parts) && { isTyped: true };
  const operations = Object.entries(parts.operations ?? {});
  return Object.fromEntries(operations.map(([name, given]) => [name, { ...definitionOf(name, given), ...mark }]));
}

function definitionOf(name: string, operation: OperationParts): OperationDefinition {
  if (isLongForm(operation)) return operation;
  const { about = `The operation ${name}.`, changes = true, input = {}, result } = operation;
  const isStruct = Schema.isSchema(input) && 'fields' in input;
  if (!isStruct) checkSchemas(`the input of "${name}"`, input);
  return {
    about,
    changes,
    input: Schema.isSchema(input) ? input : Schema.Struct(input),
    ...(result !== undefined && { result: schemaOf(`the result of "${name}"`, result) }),
  };
}

/** What checks the result of each operation; undefined unless the role is typed. */
export function resultChecksOf(parts: AnyParts): RoleFacts['results'] {
  if (!isTyped(parts)) return undefined;
  return new Map(
    Object.entries(expandOperations(parts)).map(([name, { result = Schema.Unknown }]) => [
      name,
      checkerOf(`the result of "${name}"`, result),
    ]),
  );
}

/** The name of an open call's operation. */
const operationOf = ({ calls, olderCalls }: HandlerContext, call: string): string | undefined =>
  lookUp(calls, call) ?? lookUp(olderCalls, call);

function openCall(step: HandlerStep, call: string, name: string): void {
  const { calls = [] } = step.state;
  if (countLookupEntries(calls) >= openCallsMax) step.set({ olderCalls: calls, calls: [] });
  step.set({ calls: withItem(step.state.calls, call, name) });
}

/** Returns whether the call was open. */
function closeCall(step: HandlerStep, call: string): boolean {
  const { calls, olderCalls } = step.state;
  if (operationOf(step.state, call) === undefined) return false;
  step.set({ calls: withItem(calls, call, undefined) });
  if (olderCalls !== undefined) step.set({ olderCalls: withItem(olderCalls, call, undefined) });
  return true;
}

function checkId(call: unknown): void {
  if (typeof call === 'string') return;
  throw new Error(
    `a call is named by its id, and not by ${describeValue(call)}: pass node.call, which only a handler of \`serve\` has`,
  );
}

export function makeAnswerCommand(role: RoleFacts, step: HandlerStep, call: string, result: unknown): AnswerCommand {
  if (role.results !== undefined) {
    checkId(call);
    if (result === undefined) throw new Error('an answer needs a result, and got undefined: give null for none');
    const name = operationOf(step.state, call);
    if (name !== undefined) role.results.get(name)?.(result);
  }
  const answer: AnswerCommand = { type: 'answer', id: call, result: role.keep(toPlain(result), 'result') };
  if (role.revealing === undefined) return answer;
  const schema = role.revealing[operationOf(step.state, call) ?? '']?.result ?? Schema.Unknown;
  return { ...answer, reveals: declaredHandles(schema.ast, result) };
}

export function makeDeclineCommand(role: RoleFacts, call: string, reason: string): DeclineCommand {
  if (role.results !== undefined) {
    checkId(call);
    if (typeof reason !== 'string') throw new Error("decline needs a reason, as in decline(node.call, 'notLeader')");
  }
  return { type: 'decline', id: call, reason };
}

/** Gives a call to its handler in a typed role. */
export function makeCallHandler({ serve = {}, on, operations = {} }: AnyParts): EventHandler {
  return (node, event, step) => {
    const call = String(event['id']);
    const name = String(event['name']);
    openCall(step, call, name);
    if (!Object.hasOwn(operations, name)) return step.decline(call, 'unknownOperation');
    const input = readOnlyFromPlain(event['input']!, 'input') as never;
    if (!Object.hasOwn(serve, name)) return on?.operation?.({ type: 'operation', id: call, name, input }, node);
    const returned: unknown = serve[name]!(input, Object.assign(node, { call }));
    if (returned === undefined || isPromise(returned) || (isObject(returned) && 'thenSend' in returned)) {
      return returned;
    }
    throw new Error(
      `the handler of "${name}" returns a value, which has no effect: call node.answer(node.call, result), ` +
        'and put braces around the body of an arrow function',
    );
  };
}

/**
 * After a handler of a typed role: drops each `answer` or `decline` of a call that is not open. Once the node has
 * finished and no save is pending, it ends all open calls with `outcomeUnknown`.
 */
export function settleCalls(step: HandlerStep): void {
  const { commands } = step;
  let kept = 0;
  for (const command of commands) {
    const isEnding = command.type === 'answer' || command.type === 'decline';
    if (!isEnding || closeCall(step, command.id)) commands[kept++] = command;
  }
  if (kept < commands.length) commands.length = kept;

  const { finished, saving, calls, olderCalls } = step.state;
  if (!finished || Object.keys(saving).length > 0) return;
  for (const [call] of [...listLookupEntries(olderCalls), ...listLookupEntries(calls)]) {
    step.decline(call, outcomeUnknown);
  }
  step.set({ calls: [] });
  delete step.state.olderCalls;
}
