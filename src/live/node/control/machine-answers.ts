/** Answers the paths of a machine's control API by combining the answers of the machine's nodes. */
import { membersPath, type ControlledNode, type Health, type MachineStatus, type NodePeers } from './answers.ts';
import type { ControlledMember } from './control-server.ts';
import type { ServedOperations } from './operation-requests.ts';

type Members = ReadonlyMap<string, ControlledMember>;

export interface MachineDuties {
  /** The node whose status represents the machine. */
  readonly main: string;
  /** The nodes that can start and stop the network's work, and the name of that work. */
  readonly askers: readonly string[];
  readonly workName: string;
}

/** Presents the nodes of a machine to the control server as one node. */
export function machineOf(members: Members, { main, askers, workName }: MachineDuties): ControlledNode {
  const nodes = [...members].map(([id, { node }]) => ({ id, node }));
  const mainNode = members.get(main)!.node;
  const checksOf = (askedNodes: typeof nodes, ask: (node: ControlledNode) => Health): Health => ({
    checks: askedNodes.flatMap(({ id, node }) =>
      ask(node).checks.map((check) => ({ ...check, name: `${id} ${check.name}` })),
    ),
  });
  // Finished nodes are left out of the readiness, so that they do not keep the running nodes from serving.
  const listUnfinished = (): typeof nodes => nodes.filter(({ node }) => node.status().phase !== 'ended');
  const ambiguityRefusal =
    askers.length > 1 ? `${askers.join(' and ')} can do this: ask one at ${membersPath}ID/v1/${workName}` : undefined;
  return {
    health: () => checksOf(nodes, (node) => node.health()),
    readiness: () => checksOf(listUnfinished().length > 0 ? listUnfinished() : nodes, (node) => node.readiness()),
    status: (): MachineStatus => ({ ...mainNode.status(), members: nodes.map(({ node }) => node.status()) }),
    peers: () => joinedPeers(nodes.flatMap(({ node }) => node.peers().peers).filter(({ id }) => !members.has(id))),
    work: () =>
      [mainNode, ...nodes.map(({ node }) => node)]
        .map((node) => node.work())
        .find(({ phase }) => phase !== 'unknown') ?? mainNode.work(),
    metrics: () => joinedMetrics(nodes.map(({ id, node }) => [id, node.metrics()])),
    startWork: () => ambiguityRefusal ?? mainNode.startWork(),
    stopWork: () => ambiguityRefusal ?? mainNode.stopWork(),
  };
}

function joinedPeers(views: NodePeers['peers']): NodePeers {
  const peers = [...Map.groupBy(views, ({ id }) => id)].map(([id, peerViews]) => ({
    id,
    connected: peerViews.some(({ connected }) => connected),
    relayed: peerViews.some(({ relayed }) => relayed),
  }));
  return { peers };
}

const isProcessMetric = (family: string): boolean => /^(?:process|nodejs)_/u.test(family);

/**
 * Joins the members' Prometheus texts. Each sample gets the label `member`, except for the metrics of the process,
 * which appear once.
 */
function joinedMetrics(texts: readonly (readonly [member: string, text: string])[]): string {
  const families = new Map<string, Set<string>>();
  for (const [position, [member, text]] of texts.entries()) {
    let family = '';
    for (const line of text.split('\n').filter((candidate) => candidate !== '')) {
      const isComment = line.startsWith('#');
      if (isComment) family = line.split(' ')[2]!;
      if (isProcessMetric(family) && position > 0) continue;
      const lines = families.get(family) ?? new Set();
      families.set(family, lines.add(isComment || isProcessMetric(family) ? line : withMember(line, member)));
    }
  }
  return `${[...families.values()].flatMap((lines) => [...lines]).join('\n')}\n`;
}

const withMember = (sample: string, member: string): string =>
  sample.replace(/[{ ]/u, (delimiter) => (delimiter === '{' ? `{member="${member}",` : `{member="${member}"} `));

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
