/**
 * The target `kubernetes` of a deployment: all of its files, as names and texts.
 *
 * kustomization.yaml combines them: it makes Secrets from the key files and a ConfigMap from the common
 * files, so no manifest holds a secret. The keys are made elsewhere.
 */
import type { Value } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import { membersPath } from '../live/node/control/answers.ts';
import { keyFileOf, tokenFile } from '../live/service/network/key-files.ts';
import { nodeIdsOf } from '../live/service/network/roster.ts';
import { shellWord } from '../platform/user-shell.ts';
import { imageWords } from './image.ts';
import { balancedPorts } from './kubernetes-access.ts';
import {
  controlFolder,
  controlName,
  keysName,
  kubernetesNetwork,
  listShareSecrets,
  sharedName,
  type KubernetesPlan,
} from './kubernetes-network.ts';
import { keyEntryOf, podSetsOf, podsOf } from './kubernetes-sets.ts';
import type { DeploymentFiles } from './kubernetes-target.ts';
import {
  controlPort,
  countWords,
  dataParagraph,
  deletionWords,
  filesOfContainers,
  machinesParagraph,
  membershipWords,
  mountedFiles,
  nodePort,
  processOf,
  sharedFiles,
  sharesOf,
  type RegistrarAccess,
  upgradeWords,
} from './network-plan.ts';
import { portableYaml } from './portable-yaml.ts';
import { portsForSites, portsParagraph } from './published-ports.ts';

/** All files of the target. */
export function kubernetesNetworkFiles(plan: KubernetesPlan): DeploymentFiles {
  const heading = '# Written by orrery deploy; README.txt beside it says what to do with it.\n';
  const places = podsOf(plan);
  const objects = kubernetesNetwork(plan);
  // Probes come from outside of the pod, so the control server listens on all addresses; all other requests
  // need the token.
  const asked = { control: `0.0.0.0:${controlPort}`, tokenFile: `${controlFolder}/${tokenFile}` };
  const settings = { ...asked, journalMax: halfOf(plan.storage) };
  return new Map([
    ...filesOfContainers(plan, (node) => places.get(node)!.host, settings),
    ...objects.map(({ file, object }): [string, string] => [file, heading + portableYaml(object)]),
    [
      'kustomization.yaml',
      heading +
        portableYaml(
          kustomization(
            plan,
            objects.map(({ file }) => file),
          ),
        ),
    ],
    ['README.txt', readme(plan)],
  ]);
}

/** The share of a volume for journals, because the records need room, too. `1Gi` → `512 MiB`. */
function halfOf(storage: string): string {
  const mebibytes = { M: 1, G: 1_024, T: 1_048_576 }[storage.at(-2) as 'M' | 'G' | 'T'];
  return `${(Number.parseInt(storage, 10) * mebibytes) / 2} MiB`;
}

/** Maximum size of one ConfigMap, in bytes. */
const configMapBytesMax = 1_048_576;

/** The reason why a cluster would refuse the files, if any. */
export function tooLargeForCluster(files: DeploymentFiles): string | undefined {
  const bytes = sharedFiles.reduce((sum, file) => sum + Buffer.byteLength(files.get(file)!), 0);
  if (bytes <= configMapBytesMax) return undefined;
  return `the roster and the scenario have ${bytes} bytes, and a ConfigMap takes ${configMapBytesMax}: deploy fewer nodes`;
}

function kustomization(plan: KubernetesPlan, resources: readonly string[]): Readonly<Record<string, Value>> {
  const { name } = plan;
  // The name of a Secret stays the same, so that adding nodes does not restart the running ones.
  const options = { disableNameSuffixHash: true };
  const places = podsOf(plan);
  const keys = podSetsOf(plan).map(({ component, pods }) => {
    const files = pods.flatMap((members) =>
      members.map(
        (id, position) => `${keyEntryOf(places.get(id)!.pod, position, members.length)}=keys/${keyFileOf(id)}`,
      ),
    );
    return { name: keysName(name, component), files, options };
  });
  // The name of a share's Secret changes with its content, so that a pod restarts with its new share.
  const shares = podSetsOf(plan).flatMap((set) => listShareSecrets(plan, set));
  return {
    apiVersion: 'kustomize.config.k8s.io/v1beta1',
    kind: 'Kustomization',
    resources: [...resources],
    configMapGenerator: [{ name: sharedName(name), files: [...mountedFiles(plan)] }],
    secretGenerator: [{ name: controlName(name), files: [`keys/${tokenFile}`], options }, ...keys, ...shares],
  };
}

const listeningSiteWords = `If a site listens on another port than ${nodePort}, add that port to outside.policy.yaml.`;

function accessTo(registrar: NodeId, plan: KubernetesPlan): RegistrarAccess {
  const { pod } = podsOf(plan).get(registrar)!;
  const path = processOf(plan, registrar).length > 1 ? membersPath + registrar : '';
  return {
    lines: [
      `While the control port of ${registrar} is forwarded, list, invite and remove nodes:`,
      `  kubectl port-forward ${pod} ${controlPort} &`,
    ],
    flags: `--control http://127.0.0.1:${controlPort}${path}`,
  };
}

function readme(plan: KubernetesPlan): string {
  const { name, folder, scenario, nodes, image } = plan;
  const selector = `-l app.kubernetes.io/instance=${name}`;
  const ids = nodeIdsOf(nodes);
  // The README's example uses a client, where there is one, because users send requests to clients.
  const { pod } = podsOf(plan).get(ids.find((id) => id.startsWith('client-')) ?? ids[0]!)!;
  const lines = [
    `A live network of ${scenario} as StatefulSets of Kubernetes (1.33 or later): ${countWords(nodes)}.`,
    '',
    ...imageWords(plan, true),
    ...dataParagraph(plan),
    ...machinesParagraph(plan),
    ...portsParagraph(
      'Sites dial these NodePorts. Their host must lead to a machine of the cluster:',
      portsForSites(plan),
    ),
    ...portsParagraph(
      `These hosts must lead to the LoadBalancer that kubectl get services ${selector} shows:`,
      balancedPorts(plan),
    ),
    '',
    'Start it. The server has to merge, because the keys of many nodes are too long for an annotation:',
    `  kubectl apply --server-side -k ${shellWord(folder)}`,
    '',
    'Show its status and the logs of its nodes:',
    `  kubectl get pods ${selector}`,
    `  kubectl logs ${pod} --follow --tail=20`,
    `  kubectl port-forward ${pod} ${controlPort} &`,
    `  npx orrery status 127.0.0.1:${controlPort} --token-file ${shellWord(`${folder}/keys/${tokenFile}`)}`,
    '',
    'Stop it; records and journals stay in the volumes, and the next start goes on from there:',
    `  kubectl delete -k ${shellWord(folder)}`,
    deletionWords(plan),
    `  kubectl delete pvc ${selector}`,
    '',
    ...upgradeWords(plan),
    `Rolling upgrade: build and push a new image, run orrery deploy again with --image and its name (now ${image}),`,
    'and apply the folder again. Committees and bootstraps are replaced one node after the other, each when the one before is',
    'ready; of others a tenth at a time (Kubernetes 1.35 or later; before that, one after the other too):',
    `  kubectl apply --server-side -k ${shellWord(folder)}`,
    `  kubectl get pods ${selector} --watch`,
    '',
    'A network policy blocks all other traffic to the nodes: a monitor that reads /metrics has to be added to network-policy.yaml.',
    `Two Secrets are optional: ${name}-hub with HF_TOKEN or HF_ENDPOINT, and ${name}-vault with ORRERY_VAULT_PASSPHRASE.`,
    ...(sharesOf(plan, ids).length === 0
      ? []
      : [`The Secrets of earlier shares, ${name}-*-share-*, stay in the cluster until you delete them.`]),
    ...(plan.signed === undefined ? [] : [listeningSiteWords, '']),
    ...membershipWords(plan, (registrar) => accessTo(registrar, plan)),
  ];
  return `${lines.join('\n')}\n`;
}
