/** The operations of a node's role, as its control server offers them. */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import type { NodeSpecification } from '../../../host/node.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';

/** The hosted operations of a carrier belong to the program that owns its routes. */
export const hostedOf = ({ hostedOperations, carrier }: RoleDefinition): RoleDefinition['hostedOperations'] =>
  carrier === undefined ? hostedOperations : undefined;

export function operationsOfRole(
  { role, isOwn }: NodeSpecification,
  operate: ServedOperations['operate'],
): ServedOperations[] {
  if (role.operations !== undefined) {
    return [{ definitions: role.operations, takesLarge: isOwn === true || role.takesLarge === true, operate }];
  }
  const hosted = hostedOf(role);
  if (hosted === undefined) return [];
  // Even those that only read show the owner's contacts, so all need the token.
  const definitions = Object.fromEntries(
    Object.entries(hosted).map(([name, one]) => [name, { ...one, changes: true }]),
  );
  const show: ServedOperations['operate'] = async (name, input, signal) => {
    const outcome = await operate(name, input, signal);
    const { shown } = hosted[name]!;
    return 'result' in outcome && shown !== undefined ? { result: shown(outcome.result) } : outcome;
  };
  return [{ definitions, operate: show }];
}
