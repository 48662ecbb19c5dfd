/** The key `machines` of a scenario: its schema, and the machines that it means. */
import * as Schema from 'effect/Schema';
import { listOf } from '../../authoring/protocols/message-definitions.ts';
import { compareNodeIds, inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { MachineNodes } from '../../kernel/network/machines.ts';
import type { KeyPath } from '../problems.ts';
import { allNodes, reportUnknown, type ResolveContext } from '../resolve-context.ts';

const indicesForm = 'an index, a range such as 0..3, or all';
const Indices = Schema.Union([
  Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)),
  Schema.String.annotate({ expected: indicesForm }).check(
    Schema.isPattern(/^(?:all|\d+(?:\.\.\d+)?)$/u, { expected: indicesForm }),
  ),
]);

export const machinesWords = listOf(
  Schema.Union([listOf(Schema.String, limits.nodesOfMachineMax), Schema.Record(Schema.String, Indices)]),
  limits.nodesMax,
).annotate({
  description:
    'Nodes that share a process and its fate. An entry lists the ids of one machine, or pairs roles by index, as in ' +
    '{ worker: 0..3, tunnel-client: 0..3 }.',
});

export type DecodedMachines = typeof machinesWords.Type;
type ByRole = Readonly<Record<string, number | string>>;

/** Each in id order, and all by their first nodes. */
export function resolveMachines(words: DecodedMachines, key: string, context: ResolveContext): MachineNodes[] {
  const known = new Set(allNodes(context));
  const placed = new Set<NodeId>();
  const machines: MachineNodes[] = [];
  for (const [index, entry] of words.entries()) {
    const path = [key, index];
    const listed: readonly NodeId[][] = Array.isArray(entry) ? [entry] : paired(entry as ByRole, path, context);
    const [first] = listed;
    if (first !== undefined && (first.length < 2 || first.length > limits.nodesOfMachineMax)) {
      context.report(path, `a machine has 2 to ${limits.nodesOfMachineMax} nodes, not ${first.length}`);
    }
    for (const node of listed.flat()) {
      if (!known.has(node)) reportUnknown(context, path, 'node', node, known);
      else if (placed.has(node)) context.report(path, `puts ${node} on a second machine: name it only once`);
      placed.add(node);
    }
    for (const machine of listed) machines.push(inIdOrder(machine.filter((node) => known.has(node))));
  }
  return machines.filter(({ length }) => length > 1).sort((a, b) => compareNodeIds(a[0]!, b[0]!));
}

/** The first machine gets the first node of each role, and so on. */
function paired(entry: ByRole, path: KeyPath, context: ResolveContext): NodeId[][] {
  const columns = Object.entries(entry).map(([role, indices]) =>
    selectFromRole(role, String(indices), [...path, role], context),
  );
  if (columns.length === 0) return [[]];
  if (columns.some(({ length }) => length === 0)) return [];
  if (columns.some(({ length }) => length !== columns[0]!.length)) {
    const counts = Object.keys(entry).map((role, index) => `${columns[index]!.length} of ${role}`);
    const remedy = 'name as many of each, or list the ids of one machine, as in [worker-00, worker-01, phone-00]';
    context.report(path, `pairs nodes by index, but names ${counts.join(' and ')}: ${remedy}`);
    return [];
  }
  return columns[0]!.map((_, place) => columns.map((column) => column[place]!));
}

function selectFromRole(role: string, indices: string, path: KeyPath, context: ResolveContext): readonly NodeId[] {
  const nodes = context.nodes.get(role);
  if (nodes === undefined) reportUnknown(context, path, 'role', role, context.nodes.keys());
  if (nodes === undefined || indices === 'all') return nodes ?? [];
  const [first = 0, last = first] = indices.split('..').map(Number);
  const matched = nodes.filter((node) => parseNodeId(node)!.index >= first && parseNodeId(node)!.index <= last);
  if (matched.length > 0 && matched.length === last - first + 1) return matched;
  context.report(path, `not every index in ${indices} is that of a ${role}: there are ${nodes[0]} to ${nodes.at(-1)}`);
  return [];
}
