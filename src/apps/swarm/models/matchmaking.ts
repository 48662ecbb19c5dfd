/**
 * Peers form groups by the real module, src/protocols/swarm/matchmaking. Links keep their order, and may lose messages.
 *
 * The model has no clock: a wait or a request may time out at any moment, within its budget, so every false alarm is
 * covered. `rules` plants the rules of hivemind around the same module (matchmaking/planted.ts).
 */
import { defineModel } from '../../../checker/model-file.ts';
import type { ModelProperty } from '../../../checker/model.ts';
import { ordersOf, plantedRules, waitCycleOf } from './matchmaking/planted.ts';
import {
  enabledActionsOf,
  actionText,
  after,
  describe,
  firstWorld,
  isAtRest,
  namesOf,
  type Action,
  type Bounds,
  type World,
} from './matchmaking/world.ts';

const joinsOf = ({ peers }: World) => peers.flatMap(({ joined }) => joined);

/** The peer that was asked has the request, and a timer at which it will answer. */
function isHeld(world: World, index: number): boolean {
  const names = namesOf(world);
  const { search } = world.peers[index]!.state;
  if (search === null) return true;
  const { requests, closeAt } = world.peers[names.indexOf(search.asked)]!.state;
  return closeAt !== null && requests.some(({ peer, ticket }) => peer === names[index] && ticket === search.ticket);
}

function propertiesOf(bounds: Bounds, shortestCycle: number): ModelProperty<World>[] {
  const isUndisturbed = ({ left }: World): boolean =>
    left.timeouts === bounds.timeouts && left.losses === bounds.losses && left.restarts === bounds.restarts;
  const isCalm = (world: World): boolean => isUndisturbed(world) && world.left.waits === bounds.waits;
  const hasLostNothing = ({ left }: World): boolean =>
    left.losses === bounds.losses && left.restarts === bounds.restarts;
  return [
    {
      name: 'no requests wait for each other in a cycle',
      kind: 'always',
      holds: (world) => waitCycleOf(world, shortestCycle) === undefined,
      because: (world) => `each waits for the next: ${waitCycleOf(world, shortestCycle)?.join(' → ')}`,
    },
    {
      name: 'a search joins one group at most',
      kind: 'always',
      holds: ({ peers }) =>
        peers.every(({ joined }) => new Set(joined.map(({ ticket }) => ticket)).size === joined.length),
    },
    {
      name: 'without false alarms and faults, no peer is listed in two groups of a step',
      kind: 'always',
      holds: (world) =>
        !isUndisturbed(world) ||
        joinsOf(world).every((a) =>
          joinsOf(world).every(
            (b) => a.step !== b.step || a.id === b.id || !a.members.some((member) => b.members.includes(member)),
          ),
        ),
    },
    {
      name: 'the members of a group have the same list',
      kind: 'always',
      holds: (world) =>
        joinsOf(world).every((a) =>
          joinsOf(world).every((b) => a.id !== b.id || a.members.join() === b.members.join()),
        ),
    },
    {
      name: 'without faults, every peer gets a group for every step before any timer fires',
      kind: 'always',
      holds: (world) =>
        shortestCycle > 2 ||
        !isCalm(world) ||
        !isAtRest(bounds, world) ||
        world.peers.every(({ joined }) => joined.length === bounds.steps),
      because: () => 'no message can be delivered, and a peer has no group: only a time-out could end its search',
    },
    {
      name: 'unless a message or a peer was lost, a leader holds every open request',
      kind: 'always',
      holds: (world) =>
        bounds.locks ||
        !hasLostNothing(world) ||
        !isAtRest(bounds, world) ||
        world.peers.every((_peer, index) => isHeld(world, index)),
    },
    {
      name: 'all peers form one group',
      kind: 'sometimes',
      holds: (world) => joinsOf(world).some(({ members }) => members.length === world.peers.length),
    },
  ];
}

export const model = defineModel({
  name: 'matchmaking',
  about: 'Peers form groups without a server, and their requests never wait for each other.',
  parameters: {
    peers: { about: 'the peers', default: 3, min: 2, max: 5 },
    steps: { about: 'the steps for which each peer seeks a group', default: 1, min: 1, max: 3 },
    waits: { about: 'how often the wait of a leader may end', default: 1, min: 0, max: 4 },
    timeouts: {
      about: 'how often a peer may give up on its leader, or take a living peer for absent',
      default: 1,
      min: 0,
      max: 4,
    },
    losses: { about: 'the most lost messages', default: 1, min: 0, max: 4 },
    restarts: { about: 'the most restarts', default: 0, min: 0, max: 2 },
    presence: {
      about: 'who knows the candidates: the role, as in a swarm, or the module',
      default: 'role',
      oneOf: ['role', 'module'],
    },
    rules: {
      about: 'the rules of Orrery, or planted ones of hivemind',
      default: 'orrery',
      oneOf: ['orrery', ...plantedRules],
    },
    cycle: { about: 'the fewest peers of a wait cycle that is reported', default: 2, min: 2, max: 5 },
  },
  build: ({ peers, presence, rules, cycle, ...budgets }) => {
    const bounds = { ...budgets, locks: rules !== 'orrery', namesCandidates: presence === 'role' };
    return {
      init: () => ordersOf(rules, peers).map((orders) => firstWorld(bounds, orders)),
      actions: (world: World) => enabledActionsOf(bounds, world),
      next: (world: World, action: Action) => after(bounds, world, action),
      properties: propertiesOf(bounds, cycle),
      actionText,
      describe,
    };
  },
});
