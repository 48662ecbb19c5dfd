/** Peers, the messages between them, and what may happen next. */
import { makeNodeId, type NodeId } from '../../../../kernel/ids.ts';
import {
  startMatchmaking,
  stepMatchmaking,
  type MatchmakingInput,
} from '../../../../protocols/swarm/matchmaking/matchmaking.ts';
import type { MatchmakingMessage } from '../../../../protocols/swarm/matchmaking/messages.ts';
import { peersOf } from '../../../../protocols/swarm/matchmaking/rules.ts';
import type { Matchmaking, MatchmakingSetup } from '../../../../protocols/swarm/matchmaking/state.ts';

type Budgets = {
  readonly waits: number;
  readonly timeouts: number;
  readonly losses: number;
  readonly restarts: number;
};
export type Bounds = Budgets & { readonly steps: number; readonly locks: boolean; readonly namesCandidates: boolean };

type Peer = {
  readonly order: readonly NodeId[];
  readonly incarnation: number;
  readonly state: Matchmaking;
  /** The step that it seeks, or seeks next. */
  readonly step: number;
  readonly joined: readonly {
    readonly ticket: string;
    readonly id: string;
    readonly step: number;
    readonly members: readonly NodeId[];
  }[];
  /** The messages on their way to it, by sender. */
  readonly inbox: readonly (readonly MatchmakingMessage[])[];
};

export type World = { readonly peers: readonly Peer[]; readonly left: Budgets };

export type Action =
  | { readonly what: 'is ready' | 'ends its wait' | 'gives up on its leader' | 'restarts'; readonly peer: number }
  | { readonly what: 'seeks without'; readonly peer: number; readonly absent: NodeId }
  | { readonly what: 'gets' | 'misses'; readonly peer: number; readonly from: number; readonly kind: string };

const names = Array.from({ length: 5 }, (_, index) => makeNodeId('peer', index));
const profile = { bitsPerSecond: 0, speed: 0, samples: 0, digest: '' };

export const namesOf = ({ peers }: World): NodeId[] => names.slice(0, peers.length);

const setupOf = (index: number, peers: readonly NodeId[], incarnation: number): MatchmakingSetup => ({
  self: names[index]!,
  incarnation,
  peers,
  minGroup: 2,
  maxGroup: peers.length,
  groupWait: 1,
  requestTimeout: 1,
});

export function firstWorld(
  { waits, timeouts, losses, restarts }: Bounds,
  orders: readonly (readonly NodeId[])[],
): World {
  const inbox = orders.map(() => []);
  return {
    peers: orders.map((order, index) => ({
      order,
      incarnation: 0,
      state: startMatchmaking(setupOf(index, order, 0)),
      step: 0,
      joined: [],
      inbox,
    })),
    left: { waits, timeouts, losses, restarts },
  };
}

const withPeer = (world: World, index: number, changes: Partial<Peer>): World => ({
  ...world,
  peers: world.peers.with(index, { ...world.peers[index]!, ...changes }),
});

/**
 * The clock stands at 0, so a timer is due only if `due` sets its time to 0. A refused peer goes on to the next step.
 */
function stepNode(world: World, index: number, input: MatchmakingInput, due: Partial<Matchmaking> = {}): World {
  const peer = world.peers[index]!;
  const { state, commands, outcome } = stepMatchmaking(
    setupOf(index, peer.order, peer.incarnation),
    { ...peer.state, ...due },
    input,
    0,
  );
  const ticket = `${peer.incarnation}.${state.searches}`;
  const groups = outcome?.type === 'formed' ? [outcome.group] : [];
  const joined = [
    ...peer.joined,
    ...groups.map(({ id, step, members }) => ({ ticket, id, step, members: peersOf(members) })),
  ];
  let next = withPeer(world, index, { state, joined, step: peer.step + (outcome === null ? 0 : 1) });
  for (const command of commands) {
    if (command.type !== 'send') continue;
    const to = names.indexOf(command.to);
    const { inbox } = next.peers[to]!;
    next = withPeer(next, to, { inbox: inbox.with(index, [...inbox[index]!, command.message as MatchmakingMessage]) });
  }
  return next;
}

/** The state that follows an action. */
export function after({ namesCandidates }: Bounds, world: World, action: Action): World {
  const { peer: index } = action;
  const peer = world.peers[index]!;
  const spent = (budget: keyof Budgets): World => ({
    ...world,
    left: { ...world.left, [budget]: world.left[budget] - 1 },
  });
  switch (action.what) {
    case 'is ready':
      return stepNode(world, index, {
        type: 'seek',
        step: peer.step,
        profile,
        ...(namesCandidates && { candidates: peer.order }),
      });
    case 'seeks without': {
      const candidates = peer.order.filter((name) => name !== action.absent);
      return stepNode(spent('timeouts'), index, { type: 'seek', step: peer.step, profile, candidates });
    }
    case 'ends its wait':
      return stepNode(spent('waits'), index, { type: 'wake' }, { closeAt: 0 });
    case 'gives up on its leader': {
      // It repeats its request first, and no answer comes in between.
      let next = spent('timeouts');
      for (
        let search = peer.state.search;
        search?.asked === peer.state.search!.asked;
        search = next.peers[index]!.state.search
      ) {
        next = stepNode(next, index, { type: 'wake' }, { search: { ...search, repeatAt: 0 } });
      }
      return next;
    }
    case 'restarts': {
      const incarnation = peer.incarnation + 1;
      return withPeer(spent('restarts'), index, {
        incarnation,
        state: startMatchmaking(setupOf(index, peer.order, incarnation)),
      });
    }
    default: {
      const [message, ...rest] = peer.inbox[action.from]!;
      const taken = withPeer(action.what === 'gets' ? world : spent('losses'), index, {
        inbox: peer.inbox.with(action.from, rest),
      });
      return action.what === 'gets'
        ? stepNode(taken, index, { type: 'message', from: names[action.from]!, message: message! })
        : taken;
    }
  }
}

export function enabledActionsOf({ steps, locks, namesCandidates }: Bounds, { peers, left }: World): Action[] {
  return peers.flatMap(({ state: { search, closeAt }, order, step, inbox }, peer) => {
    const actions: Action[] = [];
    const awaitsAnswer = search !== null && search.asked !== names[peer];
    if (search === null && step < steps) actions.push({ what: 'is ready', peer });
    for (const [from, [message]] of inbox.entries()) {
      if (message === undefined) continue;
      if (!(locks && awaitsAnswer && message.kind === 'GroupAsked')) {
        actions.push({ what: 'gets', peer, from, kind: message.kind });
      }
      if (left.losses > 0) actions.push({ what: 'misses', peer, from, kind: message.kind });
    }
    if (closeAt !== null && left.waits > 0) actions.push({ what: 'ends its wait', peer });
    if (awaitsAnswer && left.timeouts > 0) actions.push({ what: 'gives up on its leader', peer });
    if (namesCandidates && step < steps && left.timeouts > 0) {
      for (const absent of order) if (absent !== names[peer]) actions.push({ what: 'seeks without', peer, absent });
    }
    if (left.restarts > 0) actions.push({ what: 'restarts', peer });
    return actions;
  });
}

/** Only a timer or a fault can change anything. */
export const isAtRest = (bounds: Bounds, world: World): boolean =>
  enabledActionsOf(bounds, world).every(({ what }) => what !== 'gets' && what !== 'is ready');

export function actionText(action: Action): string {
  const text = `${names[action.peer]} ${action.what}`;
  if ('absent' in action) return `${text} ${action.absent}`;
  return 'from' in action ? `${text} ${action.kind} from ${names[action.from]}` : text;
}

export function describe({ peers }: World): Record<string, string> {
  const wordsOf = ({ state: { search, requests }, joined }: Peer): string =>
    `asks ${search?.asked ?? 'no peer'}, holds [${peersOf(requests).join(' ')}], joined [${joined.map(({ id }) => id).join(' ')}]`;
  return Object.fromEntries(peers.map((peer, index) => [names[index]!, wordsOf(peer)]));
}
