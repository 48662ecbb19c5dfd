/**
 * The target `systemd` of a deployment: a folder for each machine, with a folder for each of its nodes.
 *
 * Nodes are assigned to the machines in turn, so that a committee is spread over them. On one machine each
 * node has two ports of its own: one for its peers, and the next one for its control server. Nodes run as
 * services of a user, in the same folder on every machine; nothing needs root. The caller adds the keys.
 */
import { hash } from 'node:crypto';
import { basename } from 'node:path';
import type { NodeId } from '../kernel/ids.ts';
import { shellWord } from '../kernel/plain-words.ts';
import { addressAt, type NodePlace } from '../live/node/node-address.ts';
import { tokenFile } from '../live/service/key-files.ts';
import { nodeEnvironment } from '../live/service/node-environment.ts';
import type { NodeWords } from '../live/service/node-words.ts';
import { nodeIdsOf } from '../live/service/roster.ts';
import { yamlText } from '../scenario/yaml-text.ts';
import { objectName, type DeploymentFiles } from './kubernetes-target.ts';
import {
  commonWords,
  countWords,
  dataParagraph,
  keyWords,
  nodePort,
  nodesOf,
  nodesWithToken,
  rosterOf,
  stopSeconds,
  type NetworkPlan,
} from './network-plan.ts';

export interface SystemdPlan extends NetworkPlan {
  /** Names or addresses of the machines; 127.0.0.1 alone means this one. */
  readonly hosts: readonly string[];
  /** The lowest port of each machine. */
  readonly firstPort?: number;
  /** The folder of the project, and that of the deployment, as absolute paths; the same on every machine. */
  readonly projectFolder: string;
  readonly wholeFolder: string;
  /** The path of Orrery's program from the project's folder. */
  readonly entry: string;
  /** The absolute path of Node: systemd does not know the PATH of a shell, where nvm puts it. */
  readonly node: string;
}

/** The address of each node. */
export function nodePlaces(plan: Pick<SystemdPlan, 'nodes' | 'hosts' | 'firstPort'>): ReadonlyMap<NodeId, NodePlace> {
  const { nodes, hosts, firstPort = nodePort } = plan;
  const places = nodeIdsOf(nodes).map((id, position): [NodeId, NodePlace] => {
    return [id, { host: hosts[position % hosts.length]!, port: firstPort + 2 * Math.floor(position / hosts.length) }];
  });
  return new Map(places);
}

/** The folder for a node's own data, including its key, relative to that of the deployment. */
export const dataFolderOf = (id: NodeId, { host }: NodePlace): string => `${host}/${id}/data`;

/** All files of the target except the keys; their names include the folders of machines and nodes. */
export function systemdFiles(plan: SystemdPlan): DeploymentFiles {
  const places = nodePlaces(plan);
  const placeOf = (id: NodeId): NodePlace => places.get(id)!;
  const common = commonWords(plan, placeOf);
  const roster = plan.signed?.rosterText(plan.publicKeys, placeOf) ?? rosterOf(plan, placeOf);
  const used = [...new Set([...places.values()].map(({ host }) => host))];
  const operated = new Set(nodesWithToken(plan));
  return new Map([
    ...used.flatMap((host): [string, string][] => [
      [`${host}/scenario.yaml`, plan.scenarioText],
      [`${host}/roster.json`, roster],
      [`${host}/${unitName(plan)}@.service`, unit(plan, host)],
    ]),
    ...[...places].map(([id, place]): [string, string] => {
      const token = operated.has(id) ? { tokenFile: `../${tokenFile}` } : {};
      const start = id === plan.signed?.registrar ? { start: 'stay' } : {};
      return [`${place.host}/${id}/node.yaml`, yamlText({ ...ownWords(id, place), ...token, ...start, ...common })];
    }),
    ['README.txt', readme(plan, used, places)],
  ]);
}

function ownWords(id: NodeId, place: NodePlace): NodeWords {
  const isThisMachine = place.host.startsWith('127.');
  return {
    id,
    scenario: '../scenario.yaml',
    roster: '../roster.json',
    data: 'data',
    listen: [`/ip4/${isThisMachine ? place.host : '0.0.0.0'}/tcp/${place.port}`],
    announce: [addressAt(place)],
    control: `127.0.0.1:${place.port + 1}`,
  };
}

/** Escapes what systemd reads as a specifier (systemd.unit(5)). */
const withoutSpecifiers = (text: string): string => text.replaceAll('%', '%%');

/**
 * Text for a word in double quotes of a command line, where `\` begins an escape and `$` a variable
 * (systemd.service(5)).
 */
const inQuotes = (text: string): string =>
  withoutSpecifiers(text)
    .replaceAll(/["\\]/gu, '\\$&')
    .replaceAll('$', () => '$$');

/**
 * systemd refuses quotes and backslashes in the path of a program, and does not read `$$` there, so a shell starts such
 * a program.
 */
const programWords = (path: string): string =>
  `${/['"\\$]/u.test(path) ? `/bin/sh -c 'exec "$$@"' sh ` : ''}"${inQuotes(path)}"`;

/** This setting takes no quotes; a slash keeps a last space, and keeps a last backslash from continuing the line. */
const folderWords = (path: string): string => withoutSpecifiers(path).replace(/[ \\]$/u, '$&/');

/** All units of a user share one folder, so the name follows from the deployment's path: `orrery-net-3f9a1c`. */
export function unitName({ wholeFolder }: Pick<SystemdPlan, 'wholeFolder'>): string {
  return `${objectName(`orrery-${basename(wholeFolder)}`)}-${hash('sha256', wholeFolder, 'hex').slice(0, 6)}`;
}

/** A template: `UNIT@worker-03` runs the node with that name. */
function unit({ projectFolder, wholeFolder, entry, node, memoryMib }: SystemdPlan, host: string): string {
  return `[Unit]
Description=Orrery node %i

[Service]
WorkingDirectory=${folderWords(projectFolder)}
Environment=${Object.entries(nodeEnvironment)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ')}
EnvironmentFile=-%E/orrery/${unitName({ wholeFolder })}.env
ExecStart=${programWords(node)} ${entry} node --config "${inQuotes(wholeFolder)}/${host}/%i/node.yaml"
Restart=on-failure
RestartSec=2
TimeoutStopSec=${stopSeconds}
MemoryMax=${memoryMib}M
NoNewPrivileges=yes

[Install]
WantedBy=default.target
`;
}

function callParagraph(plan: SystemdPlan, places: ReadonlyMap<NodeId, NodePlace>): string[] {
  const [id = ''] = nodesOf(plan.operated ?? [], plan.nodes);
  const place = places.get(id);
  if (place === undefined) return [];
  const token = `$(cat ${shellWord(plan.folder)}/${place.host}/${tokenFile})`;
  return [
    `Call an operation of ${id} on its machine; each node has its address under "control" in its node.yaml:`,
    `  curl --oauth2-bearer "${token}" --json '{}' ${ownWords(id, place).control}/v1/operations/NAME`,
  ];
}

function invitationParagraph({ folder, entry }: SystemdPlan, registrar: NodeId): string[] {
  const config = `--config ${shellWord(folder)}`;
  return [
    `Send each site its file from ${folder}/invitations, in secret. While ${registrar} runs, the site joins and starts:`,
    '  npx orrery node join FILE --site DATA --trainer "COMMAND"',
    '  npx orrery node --config node.yaml',
    "DATA is the site's own file or folder, and COMMAND the scenario's trainer, letter for letter. Leave out what the scenario does not use.",
    `On the machine of ${registrar}, list, invite and remove nodes:`,
    ...['roster', 'invite ROLE', 'remove ID'].map((words) => `  node ${entry} node ${words} ${config}`),
    '',
    `${folder}/keys holds the secrets of your own nodes. Keep it private and back it up: the key of ${registrar} signs the roster.`,
  ];
}

function readme(plan: SystemdPlan, hosts: readonly string[], places: ReadonlyMap<NodeId, NodePlace>): string {
  const { scenario, nodes, folder, projectFolder, entry, node } = plan;
  const wholeFolder = shellWord(plan.wholeFolder);
  const [[first, place]] = [...places] as [[NodeId, NodePlace]];
  const service = unitName(plan);
  const others = hosts.filter((host) => !host.startsWith('127.'));
  const travel = [
    '',
    `Every machine has the project in ${projectFolder}, with its packages installed. Bring each one its folder, which has the`,
    'keys of its own nodes and no others:',
    ...others.map(
      (host) => `  rsync --archive --mkpath --protect-args ${wholeFolder}/${host}/ ${host}:${wholeFolder}/${host}/`,
    ),
  ];
  const lines = [
    `A live network of ${scenario} on ${hosts.join(', ')}: ${countWords(nodes)}.`,
    ...dataParagraph(plan),
    ...(others.length === 0 ? [] : travel),
    '',
    'Run one node in a terminal:',
    `  node ${entry} node --config ${shellWord(folder)}/${place.host}/${first}/node.yaml`,
    'Or all nodes of its machine:',
    `  for file in ${shellWord(folder)}/${place.host}/*/node.yaml; do node ${entry} node --config "$file" & done`,
    ...callParagraph(plan, places),
    '',
    'Or run all nodes of a machine as services of your user, which stay when you log out and come back after a restart.',
    `They run ${node}; where Node has another path, change ExecStart in ${service}@.service.`,
    `Variables such as HF_TOKEN or ORRERY_VAULT_PASSPHRASE go into ~/.config/orrery/${service}.env.`,
    `There, in ${wholeFolder}/HOST:`,
    `  mkdir -p ~/.config/systemd/user && cp ${service}@.service ~/.config/systemd/user/ && systemctl --user daemon-reload`,
    '  loginctl enable-linger',
    `  for node in */; do systemctl --user enable --now ${service}@\${node%/}; done`,
    '',
    'Show their status and the log of one:',
    `  systemctl --user list-units '${service}@*'`,
    `  journalctl --user --unit ${service}@${first} --follow`,
    `  node ${entry} status ${wholeFolder}/${place.host}`,
    '',
    'Stop them; records and journals stay in the folders of the nodes, and the next start goes on from there:',
    `  systemctl --user stop '${service}@*'`,
    '',
    'Rolling upgrade: deploy again, copy code and folders, and restart one node after the other, each when the one before is ready:',
    '  for node in */; do',
    `    systemctl --user restart ${service}@\${node%/}`,
    "    until curl --silent --fail http://$(sed --quiet 's/^control: //p' $node/node.yaml)/readyz; do sleep 1; done",
    '  done',
    '',
    ...(plan.signed === undefined ? keyWords(folder) : invitationParagraph(plan, plan.signed.registrar)),
  ];
  return `${lines.join('\n')}\n`;
}
