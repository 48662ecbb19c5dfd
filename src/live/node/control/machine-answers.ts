/** What the usual paths of a machine's control API answer, from the answers of its nodes. */
import { membersPath, type ControlledNode, type Health, type MachineStatus, type NodePeers } from './answers.ts';
import type { ControlledMember } from './control-server.ts';
import type { ServedOperations } from './operation-requests.ts';

type Members = ReadonlyMap<string, ControlledMember>;

export interface MachineDuties {
  /** The node whose status stands for the machine. */
  readonly main: string;
  /** The nodes that can start and stop the network's work, which has this name. */
  readonly askers: readonly string[];
  readonly workName: string;
}

/** Presents the nodes of a machine to the control server as one node. */
export function machineOf(members: Members, { main, askers, workName }: MachineDuties): ControlledNode {
  const nodes = [...members].map(([id, { node }]) => ({ id, node }));
  const first = members.get(main)!.node;
  const checksOf = (asked: typeof nodes, ask: (node: ControlledNode) => Health): Health => ({
    checks: asked.flatMap(({ id, node }) =>
      ask(node).checks.map((check) => ({ ...check, name: `${id} ${check.name}` })),
    ),
  });
  // A node that has finished does not keep the others from serving.
  const unfinished = (): typeof nodes => nodes.filter(({ node }) => node.status().phase !== 'ended');
  const ambiguous =
    askers.length > 1 ? `${askers.join(' and ')} can do this: ask one at ${membersPath}ID/v1/${workName}` : undefined;
  return {
    health: () => checksOf(nodes, (node) => node.health()),
    readiness: () => checksOf(unfinished().length > 0 ? unfinished() : nodes, (node) => node.readiness()),
    status: (): MachineStatus => ({ ...first.status(), members: nodes.map(({ node }) => node.status()) }),
    peers: () => joinedPeers(nodes.flatMap(({ node }) => node.peers().peers).filter(({ id }) => !members.has(id))),
    work: () =>
      [first, ...nodes.map(({ node }) => node)].map((node) => node.work()).find(({ phase }) => phase !== 'unknown') ??
      first.work(),
    metrics: () => joinedMetrics(nodes.map(({ id, node }) => [id, node.metrics()])),
    startWork: () => ambiguous ?? first.startWork(),
    stopWork: () => ambiguous ?? first.stopWork(),
  };
}

function joinedPeers(views: NodePeers['peers']): NodePeers {
  const peers = [...Map.groupBy(views, ({ id }) => id)].map(([id, ofPeer]) => ({
    id,
    connected: ofPeer.some(({ connected }) => connected),
    relayed: ofPeer.some(({ relayed }) => relayed),
  }));
  return { peers };
}

const isOfProcess = (family: string): boolean => /^(?:process|nodejs)_/u.test(family);

/** One text of Prometheus. Each sample gets the label `member`, except those of the process, which appear once. */
function joinedMetrics(texts: readonly (readonly [member: string, text: string])[]): string {
  const families = new Map<string, Set<string>>();
  for (const [position, [member, text]] of texts.entries()) {
    let family = '';
    for (const line of text.split('\n').filter((one) => one !== '')) {
      const isComment = line.startsWith('#');
      if (isComment) family = line.split(' ')[2]!;
      if (isOfProcess(family) && position > 0) continue;
      const lines = families.get(family) ?? new Set();
      families.set(family, lines.add(isComment || isOfProcess(family) ? line : withMember(line, member)));
    }
  }
  return `${[...families.values()].flatMap((lines) => [...lines]).join('\n')}\n`;
}

const withMember = (sample: string, member: string): string =>
  sample.replace(/[{ ]/u, (first) => (first === '{' ? `{member="${member}",` : `{member="${member}"} `));

/** The operations that exactly one node has. */
export function soleOperationsOf(members: Members): ServedOperations | undefined {
  const served = [...members.values()].flatMap(({ operations }) => operations ?? []);
  const ownersOf = (name: string): ServedOperations[] =>
    served.filter(({ definitions }) => Object.hasOwn(definitions, name));
  const sole = served
    .flatMap(({ definitions }) => Object.entries(definitions))
    .filter(([name]) => ownersOf(name).length === 1);
  if (sole.length === 0) return undefined;
  return {
    definitions: Object.fromEntries(sole),
    takesLarge: sole.some(([name]) => ownersOf(name)[0]!.takesLarge === true),
    operate: (name, input, signal) => ownersOf(name)[0]!.operate(name, input, signal),
  };
}
