/** The target `compose` of a deployment: all of its files, as names and texts. The keys are made elsewhere. */
import { parseNodeId } from '../kernel/ids.ts';
import { isWindows, shellWord } from '../platform/user-shell.ts';
import { composeText, controlPorts, peerPorts, type ComposePlan } from './compose-network.ts';
import { dataFolder, imageWords } from './image.ts';
import type { DeploymentFiles } from './kubernetes-target.ts';
import {
  countWords,
  dataParagraph,
  deletionWords,
  filesOfContainers,
  listUpgradeStages,
  machinesParagraph,
  membershipWords,
  nodesWith,
  processesOf,
  upgradeWords,
} from './network-plan.ts';
import { portsParagraph } from './published-ports.ts';

/** All files of the target; services are found by the names of their nodes. */
export function composeFiles(plan: ComposePlan): DeploymentFiles {
  const heading = '# Written by orrery deploy; README.txt beside it says what to do with it.\n';
  return new Map([
    ...filesOfContainers(plan, (node) => node, {}),
    ['compose.yaml', heading + composeText(plan)],
    ['README.txt', readme(plan)],
  ]);
}

/** Maximum number of containers on a Linux bridge: it has 1,024 ports and reserves one. */
const containersMax = 1_023;

function readme(plan: ComposePlan): string {
  const { folder, scenario, nodes } = plan;
  const ids = processesOf(plan);
  const tooMany = `These are ${ids.length} containers, and one bridge of Linux takes ${containersMax}: give the network another driver.`;
  const file = shellWord(`${folder}/compose.yaml`);
  // The shells of Windows share no way to set a variable or to write a loop.
  const compose = isWindows() ? `docker compose -f ${file}` : 'docker compose';
  const replaceNode = `${compose} up --detach --no-deps --wait`;
  const stages = listUpgradeStages(plan);
  const upgrade = [
    `  upgrade() { for node in $(${compose} config --services | grep -E "^($1)-[0-9]+$"); do`,
    `    ${replaceNode} $node || return`,
    '  done; }',
    `  ${stages.map((roles) => `upgrade '${roles.join('|')}'`).join(' && ')}`,
  ];
  const lines = [
    `A live network of ${scenario} in containers of one machine: ${countWords(nodes)}.`,
    ...(ids.length > containersMax ? [tooMany] : []),
    '',
    ...imageWords(plan, false),
    ...dataParagraph(plan),
    ...machinesParagraph(plan),
    ...portsParagraph('These ports are published. Their host must lead to this machine:', peerPorts(plan)),
    '',
    nodesWith('entrance', plan).length === 0
      ? 'Start it:'
      : 'Start it; the others wait until the bootstraps are healthy:',
    ...(isWindows() ? [] : [`  export COMPOSE_FILE=${file}`]),
    `  ${compose} up --detach`,
    '',
    'Show its status and the log of a node:',
    `  ${compose} ps`,
    `  ${compose} logs --follow --tail=20 ${ids[0]}`,
    ...statusWords(plan),
    '',
    'A node that has a model, such as an aggregator, writes it into its volume at the latest when it stops. To copy it:',
    `  ${compose} stop NODE`,
    `  ${compose} cp NODE:${dataFolder}/model.safetensors .`,
    '',
    'Stop it; records and journals stay in the volumes, and the next start goes on from there:',
    `  ${compose} down`,
    deletionWords(plan),
    `  ${compose} down --volumes`,
    '',
    ...upgradeWords(plan),
    'Rolling upgrade: deploy again, build the image under the same name, and replace one node after the other, each when',
    'the one before is healthy. After a change of node.yaml, scenario.yaml or roster.json add --force-recreate:',
    ...(isWindows()
      ? [`  ${replaceNode} NODE`, `Take the roles in this order: ${stages.flat().join(', ')}.`]
      : upgrade),
    '',
    ...membershipWords(plan),
    `The containers run as the user who owns the keys, ${plan.user} (compose.yaml, x-node).`,
  ];
  return `${lines.join('\n')}\n`;
}

function statusWords(plan: ComposePlan): string[] {
  const [first] = controlPorts(plan);
  if (first === undefined) return [];
  const [client, port] = first;
  const { role } = parseNodeId(client)!;
  return [
    `Ask the ${role}s themselves; ${client} answers at port ${port}, further ones at the next, and none to other machines:`,
    `  npx orrery status ${shellWord(plan.folder)}`,
  ];
}
