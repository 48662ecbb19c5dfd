/**
 * Which StatefulSet runs which nodes. Its pods share one template and have consecutive numbers, so a set has processes
 * with the same roles whose first nodes follow each other. Without machines, each role is one set. A pod with a
 * share of the data is a set by itself, because a template would give its volume to every pod.
 */
import { parseNodeId, type NodeId } from '../kernel/ids.ts';
import type { MachineNodes } from '../kernel/network/machines.ts';
import { processesOf, processOf, sharesOf, type NetworkPlan } from './network-plan.ts';

export interface PodSet {
  /** Its name within the deployment: the role, or for a further set of that role, such as `worker-from4`. */
  readonly component: string;
  /** The roles of each pod's nodes. A pod has the number of its first node. */
  readonly roles: readonly string[];
  readonly firstIndex: number;
  /** The nodes of each pod. */
  readonly pods: readonly MachineNodes[];
}

/** How many letters the name of a further set may have beyond that of its role. */
export const componentLettersMore = '-from999999'.length;

export function podSetsOf(plan: Pick<NetworkPlan, 'nodes' | 'machines' | 'shares'>): readonly PodSet[] {
  const sets: (PodSet & { readonly pods: MachineNodes[] })[] = [];
  for (const first of processesOf(plan)) {
    const members = processOf(plan, first);
    const { role, index } = parseNodeId(first)!;
    const roles = members.map((member) => parseNodeId(member)!.role);
    const before = sets.findLast((set) => set.roles[0] === role);
    const continues = before?.roles.join() === roles.join() && before.firstIndex + before.pods.length === index;
    if (continues && sharesOf(plan, members).length === 0) before.pods.push(members);
    else {
      sets.push({
        component: before === undefined ? role : `${role}-from${index}`,
        roles,
        firstIndex: index,
        pods: [members],
      });
    }
  }
  return sets;
}

/** The name of each node's pod, as its StatefulSet assigns it, and its host name within the namespace. */
export function podsOf(
  plan: Pick<NetworkPlan, 'name' | 'nodes' | 'machines' | 'shares'>,
): ReadonlyMap<NodeId, { readonly pod: string; readonly host: string }> {
  const entries = podSetsOf(plan).flatMap(({ component, firstIndex, pods }) =>
    pods.flatMap((members, position) => {
      const pod = `${plan.name}-${component}-${firstIndex + position}`;
      return members.map((node) => [node, { pod, host: `${pod}.${plan.name}-${component}` }] as const);
    }),
  );
  return new Map(entries);
}

/** Labels of every object, which selectors use. */
export function labelsOf(name: string, role?: string): Record<string, string> {
  const labels = { 'app.kubernetes.io/name': 'orrery', 'app.kubernetes.io/instance': name };
  return role === undefined ? labels : { ...labels, 'app.kubernetes.io/component': role };
}

/** The name of a key in the Secret of its set. `position` is that of its node among the `count` of the pod. */
export const keyEntryOf = (pod: string, position: number, count: number): string =>
  count === 1 ? `${pod}.pem` : `${pod}.${position}.pem`;
