/**
 * The role `gateway`: a simulated route. It joins each link of a client to one of its own to the server, and forwards
 * blindly.
 */
import type { NodeId } from '../../kernel/ids.ts';
import { asItWas } from '../../kernel/recovery.ts';
import type { RoleDefinition } from '../define.ts';
import { role } from '../handlers/role.ts';
import { tunnelProtocol } from './protocol.ts';
import { linkNumber } from './step.ts';

/** Beyond it, the oldest link is closed: a silent client never says that it has left. */
const pipesMax = 1_024;

type End = { readonly peer: NodeId; readonly link: number };
type Pipe = readonly [client: End, server: End];

interface Forwarder {
  readonly state: { readonly pipes: readonly Pipe[] };
  set(changes: { readonly pipes: readonly Pipe[] }): void;
  send(to: NodeId, kind: 'Opened' | 'Refused' | 'Close', data: { readonly link: number }): void;
}

function otherEnd({ state }: Forwarder, peer: NodeId, link: number): End | undefined {
  const isSender = (end: End): boolean => end.link === link && end.peer === peer;
  return state.pipes.find((pipe) => pipe.some(isSender))?.find((end) => !isSender(end));
}

/** Ends the pipes that have such an end, and tells their other ends. */
function cut(node: Forwarder, kind: 'Refused' | 'Close', isGone: (end: End) => boolean): void {
  const ended = node.state.pipes.filter((pipe) => pipe.some(isGone));
  for (const end of ended.flat()) if (!isGone(end)) node.send(end.peer, kind, { link: end.link });
  node.set({ pipes: node.state.pipes.filter((pipe) => !ended.includes(pipe)) });
}

export const gateway: RoleDefinition = role('gateway', {
  immutable: true,
  about: 'A route of tunnels in a scenario: it forwards bytes between clients and the first tunnel-server.',
  protocol: tunnelProtocol,
  recovery: asItWas,
  knows: ['tunnel-server'],
  state: { pipes: [] as readonly Pipe[], opened: 0 },
  on: {
    Open({ link, ticket }, node) {
      const [server] = node.known['tunnel-server'];
      if (server === undefined || otherEnd(node, node.from, link) !== undefined) {
        return node.send(node.from, 'Refused', { link });
      }
      if (node.state.pipes.length >= pipesMax) {
        for (const end of node.state.pipes[0]!) node.send(end.peer, 'Close', { link: end.link });
        node.set({ pipes: node.state.pipes.slice(1) });
      }
      const onward = { peer: server, link: linkNumber(node.incarnation, node.state.opened) };
      node.set({ pipes: [...node.state.pipes, [{ peer: node.from, link }, onward]], opened: node.state.opened + 1 });
      return node.send(server, 'Open', { link: onward.link, ticket });
    },
    Opened({ link }, node) {
      const to = otherEnd(node, node.from, link);
      if (to !== undefined) node.send(to.peer, 'Opened', { link: to.link });
    },
    Bytes({ link, chunks }, node) {
      const to = otherEnd(node, node.from, link);
      if (to === undefined) node.send(node.from, 'Close', { link });
      else node.send(to.peer, 'Bytes', { link: to.link, chunks });
    },
    Refused: ({ link }, node) => cut(node, 'Refused', (end) => end.peer === node.from && end.link === link),
    Close: ({ link }, node) => cut(node, 'Close', (end) => end.peer === node.from && end.link === link),
    linkDown: ({ peer }, node) => cut(node, 'Close', (end) => end.peer === peer),
    sendRefused: ({ to }, node) => cut(node, 'Close', (end) => end.peer === to),
  },
});
