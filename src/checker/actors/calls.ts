/**
 * Calls of operations as actions of a checked system, and the properties of their history.
 *
 * The calls of a path are `c1`, `c2` and so on, and each has a client of its own. A node's state lists the calls that
 * the node has not ended. A client that gives up needs no action, because its call would stay open just like a call
 * that is never answered.
 */
import { outcomeUnknown } from '../../authoring/actors/handlers/operations.ts';
import type { RoleDefinition } from '../../authoring/actors/role-definition.ts';
import { operationOf } from '../../faults/calls/plan.ts';
import { judgeInput } from '../../host/operation-input.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { AnswerCommand, DeclineCommand } from '../../kernel/contract.ts';
import { satisfied, unmet, type Property } from '../../kernel/properties.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import { ModelRefused } from '../history/calls.ts';
import { chooseModel, isSequentialModel, type ModelChoice } from '../history/choose-model.ts';
import { historyProperty } from '../history/history.ts';
import { CheckRefused } from './refused.ts';
import type { CheckedNode, CheckedSystem } from './system.ts';

export type OpenCall = { readonly call: string; readonly name: string };
export type ListedCall = { readonly name: string; readonly input: ValueMap };

/** The calls that clients may make at a node. Throws `CheckRefused` for an input that its schema refuses. */
export function callsAt({ calls }: CheckedSystem, { id, role: { operations = {} } }: CheckedNode): ListedCall[] {
  if (calls === undefined || calls.nodes?.includes(id) === false) return [];
  const offered = Object.entries(calls.inputs).filter(([name]) => Object.hasOwn(operations, name));
  return offered.flatMap(([name, inputs]) =>
    inputs.map((given, index) => {
      const judged = judgeInput(operations, name, given);
      if ('declined' in judged) throw new CheckRefused(`calls.inputs.${name}[${index}]: ${judged.message}`);
      return { name, input: judged.input };
    }),
  );
}

/** What a world observes when a node ends a call. */
export function endOf(
  open: OpenCall,
  command: AnswerCommand | DeclineCommand,
  role: RoleDefinition,
): WorldData['world-operation-ended'] {
  if (command.type === 'answer') return { ...open, outcome: 'answered', result: command.result };
  if (command.reason === outcomeUnknown) return { ...open, outcome: 'unknown', reason: 'abandoned' };
  const isInDoubt = operationOf(role, open.name)?.isInDoubt?.(command.reason) === true;
  return { ...open, outcome: isInDoubt ? 'unknown' : 'declined', reason: command.reason };
}

const isCount = (given: unknown): boolean => Number.isInteger(given) && Number(given) > 0;

/** Refuses calls that would never be made, or that make interchangeable nodes differ. */
export function refuseUnfitCalls(system: CheckedSystem): void {
  const { calls, budgets, nodes, interchangeable = [] } = system;
  if (calls === undefined && budgets?.calls === undefined && choiceOf(system) === undefined) return;
  const lists = Object.values(calls?.inputs ?? {});
  if (calls === undefined || lists.length === 0 || !lists.every((list) => Array.isArray(list) && list.length > 0)) {
    throw new CheckRefused("list the inputs of each operation to call, as calls: { inputs: { get: [{ key: 'a' }] } }");
  }
  if (!isCount(budgets?.calls)) throw new CheckRefused('say how many calls a path has, as budgets: { calls: 3 }');
  if (!isCount(calls.clients ?? 1)) throw new CheckRefused('calls.clients must be a whole number from 1');
  const stranger = calls.nodes?.find((id) => !nodes.some((node) => node.id === id));
  if (stranger !== undefined) throw new CheckRefused(`calls.nodes names ${stranger}, which is not among the nodes`);
  const listed = nodes.flatMap((node) => callsAt(system, node));
  const unknown = Object.keys(calls.inputs).find((name) => !listed.some((call) => call.name === name));
  if (unknown !== undefined) {
    throw new CheckRefused(`calls.inputs names "${unknown}", which is no operation of a node that may be called`);
  }
  const inputs = JSON.stringify(listed);
  for (const group of interchangeable) {
    const isCalledAlike = new Set(group.map((id) => calls.nodes?.includes(id))).size <= 1;
    if (isCalledAlike && !group.some((id) => inputs.includes(id))) continue;
    throw new CheckRefused(
      `\`calls\` tells ${group.join(', ')} apart, by its nodes or by an input: leave them out of \`interchangeable\``,
    );
  }
}

/** The long form of a system's `linearizable`; undefined if its history is not judged. */
export function choiceOf({ linearizable = false }: CheckedSystem): ModelChoice | undefined {
  if (typeof linearizable === 'boolean') return linearizable ? {} : undefined;
  return typeof linearizable === 'string' || isSequentialModel(linearizable) ? { model: linearizable } : linearizable;
}

/** A history without an answer is linearizable, and proves nothing. */
export const someAnswer: Property = {
  name: 'a call is answered',
  kind: 'sometimes',
  watches: ['world-operation-ended'],
  start: () => null,
  observe: (_, { data }) => (data['outcome'] === 'answered' ? satisfied : unmet),
};

/**
 * A system's own properties, followed by the properties of its history. As in a scenario, the system's own names take
 * precedence.
 */
export function withHistory(system: CheckedSystem, systemProperties: readonly Property[]): readonly Property[] {
  const choice = choiceOf(system);
  if (choice === undefined) return systemProperties;
  const isTaken = (name: string): boolean => systemProperties.some((property) => property.name === name);
  try {
    const model = chooseModel(
      choice,
      system.nodes.map(({ role }) => role),
    );
    const name = isTaken('linearizable') ? 'built-in-linearizable' : 'linearizable';
    return [
      ...systemProperties,
      historyProperty(name, model, 'after each call'),
      ...(isTaken(someAnswer.name) ? [] : [someAnswer]),
    ];
  } catch (error) {
    throw error instanceof ModelRefused ? new CheckRefused(`linearizable: ${error.message}`) : error;
  }
}
