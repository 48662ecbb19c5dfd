/**
 * The objects of Kubernetes that open published ports: Services that each lead to one pod, and network policies.
 *
 * Sites reach many pods under one host name. Only Services of the type NodePort allow that in every cluster. A route
 * names any port, such as 443, and leads to one pod, so it gets a LoadBalancer.
 */
import type { Value } from '../kernel/codec.ts';
import type { KubernetesFile } from './kubernetes-job.ts';
import { labelsOf, podSetsOf, podsOf } from './kubernetes-sets.ts';
import { nodePort, type NetworkPlan } from './network-plan.ts';
import { portsForSites, portsOfSystems, type PublishedPort } from './published-ports.ts';

/** The ports that a cluster allows for a NodePort by default. */
export const clusterPorts = { min: 30_000, max: 32_767 } as const;

/** The published ports of systems. A host is internal if it names a pod or a Service. */
export function balancedPorts(plan: NetworkPlan): PublishedPort[] {
  const innerNames = new Set([...podsOf(plan).values()].flatMap(({ host }) => [host, host.split('.')[1]!]));
  return portsOfSystems(plan, (host) => innerNames.has(host) || /\.svc(?:\.cluster\.local)?$/u.test(host));
}

/** Builds the services and network policies for the published ports, and nothing if no port is published. */
export function accessObjects(plan: NetworkPlan): KubernetesFile[] {
  const sitePorts = portsForSites(plan);
  const systemPorts = balancedPorts(plan);
  const all = [...sitePorts, ...systemPorts];
  if (all.length === 0) return [];

  const pods = podsOf(plan);
  const byPod = (ports: readonly PublishedPort[]) => [...Map.groupBy(ports, ({ node }) => pods.get(node)!.pod)];
  return [
    ...byPod(sitePorts).map(([pod, ports]) => service(plan, pod, 'NodePort', ports)),
    ...byPod(systemPorts).map(([pod, ports]) => service(plan, pod, 'LoadBalancer', ports)),
    ...byPod(all).map(([pod, ports]) => ingressPolicy(plan, pod, ports)),
    ...egressToSites(plan, sitePorts),
    ...egressToSystems(plan, systemPorts),
  ];
}

/** A StatefulSet gives this label to each of its pods. */
const podLabel = (pod: string): Value => ({ 'statefulset.kubernetes.io/pod-name': pod });

function service(
  plan: NetworkPlan,
  pod: string,
  type: 'NodePort' | 'LoadBalancer',
  published: readonly PublishedPort[],
): KubernetesFile {
  const name = type === 'NodePort' ? pod : `${pod}-lb`;
  const ports = published.map(({ protocol, port, containerPort }) => ({
    name: `${protocol.toLowerCase()}-${port}`,
    protocol,
    port,
    targetPort: containerPort,
    ...(type === 'NodePort' && { nodePort: port }),
  }));
  // A node may become ready only after others have reached it.
  const spec = { type, publishNotReadyAddresses: true, selector: podLabel(pod), ports };
  const metadata = { name, labels: labelsOf(plan.name) };
  return { file: `${name}.service.yaml`, object: { apiVersion: 'v1', kind: 'Service', metadata, spec } };
}

function ingressPolicy(plan: NetworkPlan, pod: string, published: readonly PublishedPort[]): KubernetesFile {
  const ports = published.map(({ protocol, containerPort }) => ({ protocol, port: containerPort }));
  return policy(plan, `${pod}.policy.yaml`, pod, {
    podSelector: { matchLabels: podLabel(pod) },
    policyTypes: ['Ingress'],
    ingress: [{ ports }],
  });
}

/** All pods dial the roster's public ports, and the default port of a site that listens. */
function egressToSites(plan: NetworkPlan, published: readonly PublishedPort[]): KubernetesFile[] {
  if (plan.signed === undefined) return [];
  const ports = [...published, { protocol: 'TCP', port: nodePort } as const];
  return [egressPolicy(plan, 'outside', { matchLabels: labelsOf(plan.name) }, ports)];
}

/** A policy cannot name a host, so a port such as 443 is opened only for the pods that dial it. */
function egressToSystems(plan: NetworkPlan, published: readonly PublishedPort[]): KubernetesFile[] {
  return [...Map.groupBy(published, ({ diallingRole }) => diallingRole!)].flatMap(([role, ports]) => {
    const sets = podSetsOf(plan).filter(({ roles }) => roles.includes(role));
    if (sets.length === 0) return [];

    const values = sets.map(({ component }) => component);
    const matchExpressions = [{ key: 'app.kubernetes.io/component', operator: 'In', values }];
    return [egressPolicy(plan, role, { matchLabels: labelsOf(plan.name), matchExpressions }, ports)];
  });
}

function egressPolicy(
  plan: NetworkPlan,
  name: string,
  podSelector: Value,
  dialled: readonly Pick<PublishedPort, 'protocol' | 'port'>[],
): KubernetesFile {
  const egress = [{ ports: dialled.map(({ protocol, port }) => ({ protocol, port })) }];
  return policy(plan, `${name}.policy.yaml`, `${plan.name}-${name}`, { podSelector, policyTypes: ['Egress'], egress });
}

function policy(plan: NetworkPlan, file: string, name: string, spec: Value): KubernetesFile {
  const metadata = { name, labels: labelsOf(plan.name) };
  return { file, object: { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec } };
}
