/**
 * The role `gateway`: a simulated route. It joins each link of a client to one of its own to the server, and forwards
 * blindly. As the stand-in of a shaped route, it keeps to that route's pace.
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { role } from '../../authoring/actors/handlers/role.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import { append, emptyQueue, peek, skip, type ByteQueue } from '../../protocols/tunnels/htx/byte-queue.ts';
import { bytesOf, chunksOf } from '../../protocols/tunnels/tunnel/messages.ts';
import type { TunnelOptions } from '../../protocols/tunnels/tunnel/options.ts';
import { pacesOf, type Pace } from '../../protocols/tunnels/tunnel/paces.ts';
import { tunnelProtocol } from './protocol.ts';
import { linkNumber } from './step.ts';

/** Beyond it, the oldest link is closed: a silent client never says that it has left. */
const pipesMax = 1_024;

/** A link fails when more than this waits for one of its ends. An honest end has far less under way. */
const waitingBytesMax = 4 * 1024 * 1024;

/** `waiting` is what a shaped route has yet to send to this end. */
type End = { readonly peer: NodeId; readonly link: number; readonly waiting?: ByteQueue };
type Pipe = readonly [client: End, server: End];

interface Forwarder {
  readonly self: NodeId;
  readonly options: TunnelOptions;
  after(delayUs: Micros, timer: `emit/${string}`, end: End): void;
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

/** The pace at which the gateway sends to this end; undefined unless the gateway plays a shaped route. */
function paceToward({ self, options, state }: Forwarder, end: End): Pace | undefined {
  const route = options.routes.find(({ standIn }) => standIn === self);
  const paces = route && pacesOf(route);
  return paces?.[state.pipes.some(([client]) => client === end) ? 'server' : 'client'];
}

function setWaiting(node: Forwarder, to: End, waiting: ByteQueue): void {
  const changed = (end: End): End => (end === to ? { ...to, waiting } : end);
  node.set({ pipes: node.state.pipes.map(([client, server]) => [changed(client), changed(server)]) });
}

function planEmission(node: Forwarder, { peer, link }: End, { waitUs }: Pace): void {
  node.after(waitUs, `emit/${peer} ${link}`, { peer, link });
}

function enqueue(node: Forwarder, to: End, bytes: Uint8Array, pace: Pace): void {
  const { waiting = emptyQueue } = to;
  if (waiting.length + bytes.length > waitingBytesMax) {
    node.send(to.peer, 'Close', { link: to.link });
    return cut(node, 'Close', (end) => end === to);
  }

  if (waiting.length === 0) planEmission(node, to, pace);
  setWaiting(node, to, append(waiting, bytes));
}

export const gateway: RoleDefinition = role('gateway', {
  immutable: true,
  about: 'A route of tunnels in a scenario: it forwards bytes between clients and the first tunnel-server.',
  protocol: tunnelProtocol,
  recovery: asItWas,
  knows: ['tunnel-server'],
  state: { pipes: [] as readonly Pipe[], opened: 0 },
  timers: {
    emit(node, { peer, link }: End) {
      const to = node.state.pipes.flat().find((end) => end.peer === peer && end.link === link);
      if (to?.waiting === undefined) return;

      const pace = paceToward(node, to)!;
      const bytes = peek(to.waiting, Math.ceil((pace.bytesPerSecond * pace.waitUs) / microsPerSecond));
      for (const chunks of chunksOf(bytes)) node.send(peer, 'Bytes', { link, chunks });
      if (bytes.length < to.waiting.length) planEmission(node, to, pace);
      setWaiting(node, to, skip(to.waiting, bytes.length));
    },
  },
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
      const pace = to && paceToward(node, to);
      if (to === undefined) node.send(node.from, 'Close', { link });
      else if (pace === undefined) node.send(to.peer, 'Bytes', { link: to.link, chunks });
      else enqueue(node, to, bytesOf(chunks), pace);
    },
    Refused: ({ link }, node) => cut(node, 'Refused', (end) => end.peer === node.from && end.link === link),
    Close: ({ link }, node) => cut(node, 'Close', (end) => end.peer === node.from && end.link === link),
    linkDown: ({ peer }, node) => cut(node, 'Close', (end) => end.peer === peer),
    sendRefused: ({ to }, node) => cut(node, 'Close', (end) => end.peer === to),
  },
});
