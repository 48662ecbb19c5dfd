/**
 * A live network as objects of Kubernetes: a StatefulSet and a headless service for each role
 * (kubernetes-sets.ts), as plain values for YAML files.
 *
 * The pods of one StatefulSet share one template. So a node derives its number from its host name. An init
 * container gets only that node's key from the role's Secret and copies it into the node's own volume, so no
 * container ever sees the key of another node. Fields as in the API reference of Kubernetes 1.33.
 */
import type { Value } from '../kernel/codec.ts';
import { nodeEnvironment } from '../live/service/configuration/node-environment.ts';
import { mountedKeyOf } from '../live/service/machine/member-places.ts';
import { cacheFolder, dataFolder } from './image.ts';
import { accessObjects } from './kubernetes-access.ts';
import { hubSettings, type KubernetesFile } from './kubernetes-job.ts';
import { keyEntryOf, labelsOf, podSetsOf, type PodSet } from './kubernetes-sets.ts';
import {
  configurationFolder,
  controlPort,
  mayDownload,
  mountedSharesFolder,
  nodePort,
  sharedFiles,
  sharesOf,
  stopSeconds,
  type NetworkPlan,
} from './network-plan.ts';

export interface KubernetesPlan extends NetworkPlan {
  /** The volume of one node, as a quantity such as `2Gi`. */
  readonly storage: string;
}

type Fields = Readonly<Record<string, Value>>;

/** The folder of the token in a container, and the path of the key in the init container. */
export const controlFolder = '/run/orrery/control';
const keyMount = '/run/orrery/identity.pem';

/** Names of the objects that kustomization.yaml makes from files. */
export const sharedName = (name: string): string => `${name}-network`;
export const controlName = (name: string): string => `${name}-control`;
export const keysName = (name: string, role: string): string => `${name}-${role}-keys`;

/** The Secrets with the shares of a set's nodes, each with its one file. */
export function listShareSecrets(
  plan: KubernetesPlan,
  { component, pods }: PodSet,
): { name: string; files: string[] }[] {
  const nameOf = (index: number): string => `${plan.name}-${component}-share-${index}`;
  return sharesOf(plan, pods.flat()).map((path, index) => ({ name: nameOf(index), files: [path] }));
}

/** Files of the folder whose names a role could have. */
const otherFiles = new Set([...sharedFiles, 'kustomization.yaml', 'network-policy.yaml', 'disruption-budget.yaml']);

/** All objects except those that kustomize makes. */
export function kubernetesNetwork(plan: KubernetesPlan): readonly KubernetesFile[] {
  const sets = podSetsOf(plan);
  const roles = new Set(sets.flatMap((set) => set.roles));
  const files = sets.flatMap((set) => {
    const { component } = set;
    const file = `${otherFiles.has(`${component}.yaml`) ? `${component}.set` : component}.yaml`;
    return [
      { file: `${component}-service.yaml`, object: headlessService(plan, component) },
      { file, object: statefulSet(plan, set) },
    ];
  });
  const committee = plan.duties
    .map((duty) => duty.committee)
    .filter((role) => roles.has(role))
    .map((role, index) => ({
      file: `${index === 0 ? '' : `${role}-`}disruption-budget.yaml`,
      object: disruptionBudget(plan, role),
    }));
  return [
    { file: 'network-policy.yaml', object: networkPolicy(plan) },
    ...hubPolicies(plan),
    ...accessObjects(plan),
    ...files,
    ...committee,
  ];
}

function headlessService({ name }: KubernetesPlan, role: string): Fields {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `${name}-${role}`, labels: labelsOf(name, role) },
    spec: {
      clusterIP: 'None',
      // Nodes become ready only after they have found others, so their addresses must be published before.
      publishNotReadyAddresses: true,
      selector: labelsOf(name, role),
      ports: [{ name: 'node', port: nodePort }],
    },
  };
}

/** With machines, the nodes of a role may be in several sets. This label marks their pods. */
const runsLabel = (role: string): Record<string, string> => ({ [`orrery-runs/${role}`]: 'true' });

function statefulSet(plan: KubernetesPlan, set: PodSet): Fields {
  const { name, storage, machines } = plan;
  const { component, roles, firstIndex, pods } = set;
  const labels = labelsOf(name, component);
  const runs = machines === undefined ? [] : roles.flatMap((role) => Object.entries(runsLabel(role)));
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: `${name}-${component}`, labels },
    spec: {
      serviceName: `${name}-${component}`,
      replicas: pods.length,
      ...(firstIndex === 0 ? {} : { ordinals: { start: firstIndex } }),
      selector: { matchLabels: labels },
      // The members of a committee become ready only when all of them run, so they must start together.
      podManagementPolicy: 'Parallel',
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: replacedAtOnce(set, plan) } },
      template: { metadata: { labels: { ...labels, ...Object.fromEntries(runs) } }, spec: pod(plan, set) },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data', labels },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
        },
      ],
    },
  };
}

/**
 * How many pods an upgrade replaces at one time. A committee must keep its majority, and bootstraps must stay
 * reachable; of other roles a tenth may be away. Before Kubernetes 1.35 pods are always replaced one by one.
 */
const replacedAtOnce = ({ roles }: PodSet, { duties }: KubernetesPlan): Value =>
  duties.some(({ committee, entrance }) => roles.some((role) => role === committee || role === entrance)) ? 1 : '10%';

const downloads = (plan: KubernetesPlan, { pods }: PodSet): boolean =>
  pods.some(([first]) => mayDownload(plan, first!));

function pod(plan: KubernetesPlan, set: PodSet): Fields {
  const { name } = plan;
  const sources = listShareSecrets(plan, set).map((secret) => ({ secret: { name: secret.name } }));
  return {
    // Kubernetes would set thousands of variables for services, which a node does not use.
    enableServiceLinks: false,
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: stopSeconds,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1_000,
      runAsGroup: 1_000,
      fsGroup: 1_000,
      seccompProfile: { type: 'RuntimeDefault' },
      // By default each mount opens all files to the group, and a node refuses such a vault.
      fsGroupChangePolicy: 'OnRootMismatch',
      ...lowPortSettings(plan, set),
    },
    initContainers: [ownKey(plan, set)],
    containers: [nodeContainer(plan, set)],
    volumes: [
      { name: 'keys', secret: { secretName: keysName(name, set.component), defaultMode: ownerAndGroup } },
      { name: 'control', secret: { secretName: controlName(name), defaultMode: ownerAndGroup } },
      { name: 'network', configMap: { name: sharedName(name) } },
      ...(sources.length > 0 ? [{ name: 'shares', projected: { sources, defaultMode: ownerAndGroup } }] : []),
      { name: 'scratch', emptyDir: { sizeLimit: '1Gi' } },
      ...(downloads(plan, set) ? [{ name: 'cache', emptyDir: {} }] : []),
    ],
  };
}

/** Linux keeps the ports below this one for root. */
const unprivilegedPortMin = 1_024;

/** Lets the pods of a set listen on a port such as 443, if a route names one. */
function lowPortSettings({ added }: KubernetesPlan, { pods }: PodSet): Fields {
  const own = (added?.ports ?? []).filter(({ outside }) => pods.flat().some((node) => node === outside?.node));
  const lowest = Math.min(...own.map(({ port }) => port));
  if (lowest >= unprivilegedPortMin) return {};
  return { sysctls: [{ name: 'net.ipv4.ip_unprivileged_port_start', value: String(lowest) }] };
}

/** Files of a Secret belong to root, and the pod reads them by its group. */
const ownerAndGroup = 0o440;

const restricted: Value = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

/**
 * Copies the node's key into its folder, and makes the files there private again: some storage drivers apply fsGroup
 * at every mount.
 */
function ownKey({ image }: KubernetesPlan, { roles: { length: count } }: PodSet): Fields {
  const keys = Array.from({ length: count }, (_, position) => ({
    mountPath: count === 1 ? keyMount : `${keyMount}.${position}`,
    subPathExpr: keyEntryOf('$(POD_NAME)', position, count),
    copy: `${dataFolder}/${count === 1 ? 'identity.pem' : mountedKeyOf(position)}`,
  }));
  const copy = keys.map((key) => `install -m 0600 ${key.mountPath} ${key.copy}`).join(' && ');
  const close = `find ${dataFolder} -maxdepth ${count === 1 ? 1 : 2} -type f -user "\`id -u\`" -exec chmod go= {} +`;
  return {
    name: 'own-key',
    image,
    command: ['sh', '-c', `${copy} && ${close}`],
    env: [{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '64Mi' } },
    securityContext: restricted,
    volumeMounts: [
      ...keys.map(({ mountPath, subPathExpr }) => ({ name: 'keys', mountPath, subPathExpr, readOnly: true })),
      { name: 'data', mountPath: dataFolder },
    ],
  };
}

/** The memory that is reserved for a pod without a limit. */
const requestedMib = 1_024;

function nodeContainer(plan: KubernetesPlan, set: PodSet): Fields {
  const { name, image, memoryMib } = plan;
  const hasCache = downloads(plan, set);
  const hasShares = sharesOf(plan, set.pods.flat()).length > 0;
  const variables = { ...nodeEnvironment, TMPDIR: '/scratch', ...(hasCache ? { XDG_CACHE_HOME: cacheFolder } : {}) };
  const memory = `${memoryMib ?? requestedMib}Mi`;
  const asked = (path: string): Value => ({ httpGet: { path, port: 'control' }, timeoutSeconds: 5 });
  return {
    name: 'node',
    image,
    args: ['node', '--config', `${configurationFolder}/node.yaml`, '--role', set.roles[0]!, '--index', 'hostname'],
    env: Object.entries(variables).map(([variable, value]) => ({ name: variable, value })),
    envFrom: [{ secretRef: { name: `${name}-vault`, optional: true } }, ...(hasCache ? [hubSettings(name)] : [])],
    ports: [
      { name: 'node', containerPort: nodePort },
      { name: 'control', containerPort: controlPort },
    ],
    // A node answers only when it has its model, whose size is not known here.
    startupProbe: { ...(asked('/healthz') as Fields), periodSeconds: 2, failureThreshold: hasCache ? 1_800 : 90 },
    livenessProbe: { ...(asked('/healthz') as Fields), periodSeconds: 20, failureThreshold: 6 },
    readinessProbe: { ...(asked('/readyz') as Fields), periodSeconds: 5 },
    resources: {
      requests: { cpu: '250m', memory },
      limits: { ...(memoryMib !== undefined && { memory }), ...(hasCache ? {} : { 'ephemeral-storage': '2Gi' }) },
    },
    securityContext: restricted,
    volumeMounts: [
      { name: 'network', mountPath: configurationFolder, readOnly: true },
      { name: 'control', mountPath: controlFolder, readOnly: true },
      { name: 'data', mountPath: dataFolder },
      ...(hasShares ? [{ name: 'shares', mountPath: mountedSharesFolder, readOnly: true }] : []),
      { name: 'scratch', mountPath: '/scratch' },
      ...(hasCache ? [{ name: 'cache', mountPath: cacheFolder }] : []),
    ],
  };
}

/** Allows traffic only between nodes of the network, and to the name server. */
function networkPolicy({ machines = [], name, added }: KubernetesPlan): Fields {
  const nodesOfPodMax = machines.reduce((most, { length }) => Math.max(most, length), 1);
  const others = [{ podSelector: { matchLabels: labelsOf(name) } }];
  const ports = [
    ...Array.from({ length: nodesOfPodMax }, (_, offset) => ({ protocol: 'TCP', port: nodePort + offset })),
    ...(added?.ports ?? []).map(({ protocol, port }) => ({ protocol, port })),
  ];
  const names = [
    { protocol: 'UDP', port: 53 },
    { protocol: 'TCP', port: 53 },
  ];
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: `${name}-nodes`, labels: labelsOf(name) },
    spec: {
      podSelector: { matchLabels: labelsOf(name) },
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: others, ports }],
      egress: [{ to: others, ports }, { ports: names }],
    },
  };
}

/** Lets the roles that download a model use HTTPS. A policy cannot name the hub's hosts. */
function hubPolicies(plan: KubernetesPlan): KubernetesFile[] {
  const { name, fetchingNodes = [] } = plan;
  const sets = podSetsOf(plan);
  const roles = [
    ...new Set(fetchingNodes.map((node) => sets.find(({ pods }) => pods.flat().includes(node))!.component)),
  ];
  if (roles.length === 0) return [];
  const roleSelector = { key: 'app.kubernetes.io/component', operator: 'In', values: roles };
  const spec = {
    podSelector: { matchLabels: labelsOf(name), matchExpressions: [roleSelector] },
    policyTypes: ['Egress'],
    egress: [{ ports: [{ protocol: 'TCP', port: 443 }] }],
  };
  const metadata = { name: `${name}-hub`, labels: labelsOf(name) };
  return [
    { file: 'hub.policy.yaml', object: { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec } },
  ];
}

/**
 * Only one member may be evicted at a time, so that the others stay a majority even when one of them fails
 * meanwhile.
 */
function disruptionBudget({ name, machines }: KubernetesPlan, role: string): Fields {
  const labels = labelsOf(name, role);
  const matchLabels = machines === undefined ? labels : { ...labelsOf(name), ...runsLabel(role) };
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: `${name}-${role}`, labels },
    spec: { maxUnavailable: 1, selector: { matchLabels } },
  };
}

/** The first role whose nodes a StatefulSet cannot number, because a number in between is missing. */
export function roleWithGaps(nodes: KubernetesPlan['nodes']): string | undefined {
  return Object.keys(nodes).find((role) =>
    nodes[role]!.some((index, position) => index !== nodes[role]![0]! + position),
  );
}
