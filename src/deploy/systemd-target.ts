/**
 * The target `systemd` of a deployment: a folder for each machine, with a folder for each of its nodes.
 *
 * New nodes are assigned to the machines in turn, so that a committee is spread over them. On one machine each
 * process has ports of its own: one for each of its nodes, and the next one for its control server. Nodes run as
 * services of a user, in the same folder on every machine; nothing needs root. The caller adds the keys.
 */
import { hash } from 'node:crypto';
import { basename } from 'node:path';
import { exitCodes } from '../judge/verdict.ts';
import { parseNodeId, type NodeId } from '../kernel/ids.ts';
import { posixShellWord } from '../kernel/text/plain-words.ts';
import { addressAt, type NodePlace } from '../live/node/node-address.ts';
import { nodeEnvironment } from '../live/service/configuration/node-environment.ts';
import type { NodeSettings } from '../live/service/configuration/node-words.ts';
import { tokenFile } from '../live/service/network/key-files.ts';
import { isWindows } from '../platform/user-shell.ts';
import { yamlText } from '../scenario/text/yaml-text.ts';
import { objectName, type DeploymentFiles } from './kubernetes-target.ts';
import {
  commonWords,
  countWords,
  dataParagraph,
  listUpgradeStages,
  machinesParagraph,
  membershipWords,
  nodePort,
  nodesOf,
  nodesWithToken,
  processesOf,
  processOf,
  rosterOf,
  sharesOf,
  stopSeconds,
  upgradeWords,
  type NetworkPlan,
} from './network-plan.ts';

export interface SystemdPlan extends NetworkPlan {
  /** Names or addresses of the machines; 127.0.0.1 alone means this one. */
  readonly hosts: readonly string[];
  /** The machines that an earlier deployment gave to nodes. A node keeps its machine, where its records are. */
  readonly formerHosts?: ReadonlyMap<NodeId, string>;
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

type Placing = Pick<SystemdPlan, 'nodes' | 'machines' | 'hosts' | 'formerHosts' | 'firstPort'>;

/** The machine of each process. A new one gets the machine with the fewest of its role, and then with the fewest of all. */
function assignHosts(plan: Placing): ReadonlyMap<NodeId, string> {
  const { hosts, formerHosts } = plan;
  const assigned = new Map<NodeId, string>();
  const counts = new Map<string, number>();
  const countAt = (host: string, role = ''): number => counts.get(`${host} ${role}`) ?? 0;
  const assign = (id: NodeId, host: string): void => {
    assigned.set(id, host);
    for (const role of ['', parseNodeId(id)!.role]) counts.set(`${host} ${role}`, countAt(host, role) + 1);
  };

  const processes = processesOf(plan);
  for (const id of processes) {
    const former = processOf(plan, id).flatMap((member) => formerHosts?.get(member) ?? []);
    const kept = former.find((host) => hosts.includes(host));
    if (kept !== undefined) assign(id, kept);
  }
  for (const id of processes.filter((one) => !assigned.has(one))) {
    const { role } = parseNodeId(id)!;
    assign(id, hosts.toSorted((a, b) => countAt(a, role) - countAt(b, role) || countAt(a) - countAt(b))[0]!);
  }
  return assigned;
}

/** The address of each node. */
export function nodePlaces(plan: Placing): ReadonlyMap<NodeId, NodePlace> {
  const { hosts, firstPort = nodePort } = plan;
  const assigned = assignHosts(plan);
  const freePorts = new Map(hosts.map((host) => [host, firstPort]));
  const places = new Map<NodeId, NodePlace>();
  for (const first of processesOf(plan)) {
    const host = assigned.get(first)!;
    const port = freePorts.get(host)!;
    const members = processOf(plan, first);
    for (const [offset, id] of members.entries()) places.set(id, { host, port: port + offset });
    freePorts.set(host, port + members.length + 1);
  }
  return places;
}

/** The folder for a node's own data, including its key, relative to that of the deployment. */
export function dataFolderOf(plan: Pick<Placing, 'nodes' | 'machines'>, id: NodeId, { host }: NodePlace): string {
  const members = processOf(plan, id);
  return members.length === 1 ? `${host}/${id}/data` : `${host}/${members[0]}/data/${id}`;
}

/** All files of the target except the keys; their names include the folders of machines and nodes. */
export function systemdFiles(plan: SystemdPlan): DeploymentFiles {
  const places = nodePlaces(plan);
  const placeOf = (id: NodeId): NodePlace => places.get(id)!;
  const common = commonWords(plan, placeOf);
  const roster = plan.signed?.rosterText(plan.publicKeys, placeOf) ?? rosterOf(plan, placeOf);
  const used = [...new Set([...places.values()].map(({ host }) => host))];
  const operated = new Set(processesOf(plan, nodesWithToken(plan)));
  return new Map([
    ...used.flatMap((host): [string, string][] => [
      [`${host}/scenario.yaml`, plan.scenarioText],
      [`${host}/roster.json`, roster],
      [`${host}/${unitName(plan)}@.service`, unit(plan, host)],
    ]),
    ...processesOf(plan).map((id): [string, string] => {
      const place = placeOf(id);
      const token = operated.has(id) ? { tokenFile: `../${tokenFile}` } : {};
      const start = processOf(plan, id).includes(plan.signed?.registrar ?? '') ? { start: 'stay' } : {};
      return [
        `${place.host}/${id}/node.yaml`,
        yamlText({ ...ownWords(plan, id, place), ...token, ...start, ...common }),
      ];
    }),
    ['README.txt', readme(plan, used, places)],
  ]);
}

/** `id` is the first node of a process. */
function ownWords(plan: SystemdPlan, id: NodeId, place: NodePlace): NodeSettings {
  const isThisMachine = place.host.startsWith('127.');
  return {
    id,
    scenario: '../scenario.yaml',
    roster: '../roster.json',
    data: 'data',
    ...(sharesOf(plan, processOf(plan, id)).length > 0 && { shares: '.' }),
    listen: [`/ip4/${isThisMachine ? place.host : '0.0.0.0'}/tcp/${place.port}`],
    announce: [addressAt(place)],
    control: `127.0.0.1:${place.port + processOf(plan, id).length}`,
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
RestartPreventExitStatus=${exitCodes.stalled}
RestartSec=2
TimeoutStopSec=${stopSeconds}
MemoryMax=${memoryMib === undefined ? 'infinity' : `${memoryMib}M`}
NoNewPrivileges=yes

[Install]
WantedBy=default.target
`;
}

function callParagraph(plan: SystemdPlan, places: ReadonlyMap<NodeId, NodePlace>): string[] {
  const [id = ''] = processesOf(plan, nodesOf(plan.operated ?? [], plan.nodes));
  const place = places.get(id);
  if (place === undefined) return [];
  const token = `$(cat ${posixShellWord(plan.folder)}/${place.host}/${tokenFile})`;
  return [
    `Call an operation of ${id} on its machine; each node has its address under "control" in its node.yaml:`,
    `  curl --oauth2-bearer "${token}" --json '{}' ${ownWords(plan, id, place).control}/v1/operations/NAME`,
  ];
}

function readme(plan: SystemdPlan, hosts: readonly string[], places: ReadonlyMap<NodeId, NodePlace>): string {
  const { scenario, nodes, folder, projectFolder, entry, node } = plan;
  const wholeFolder = posixShellWord(plan.wholeFolder);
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
    ...(isWindows() ? ['The commands below are for a shell on Linux: paste them on those machines, or in WSL.'] : []),
    ...dataParagraph(plan),
    ...machinesParagraph(plan),
    ...(others.length === 0 ? [] : travel),
    '',
    'Run one node in a terminal:',
    `  node ${entry} node --config ${posixShellWord(folder)}/${place.host}/${first}/node.yaml`,
    'Or all nodes of its machine:',
    `  for file in ${posixShellWord(folder)}/${place.host}/*/node.yaml; do node ${entry} node --config "$file" & done`,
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
    ...upgradeWords(plan),
    'Rolling upgrade: deploy again, and copy code and folders. This function restarts nodes, each when the one before is ready:',
    '  upgrade() { for node in $(ls | grep -E "^($1)-[0-9]+$"); do',
    `    systemctl --user restart ${service}@$node`,
    "    until curl --silent --fail http://$(sed --quiet 's/^control: //p' $node/node.yaml)/readyz; do sleep 1; done",
    '  done; }',
    'Finish each of these lines on all machines before you begin the next one:',
    ...listUpgradeStages(plan).map((roles) => `  upgrade '${roles.join('|')}'`),
    '',
    ...membershipWords(plan),
  ];
  return `${lines.join('\n')}\n`;
}
