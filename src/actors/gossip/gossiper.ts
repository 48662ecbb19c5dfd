/**
 * The gossiper: it tells its neighbours what it hears, and asks them what it has missed.
 *
 * A new rumour is passed on at once to a few neighbours, once by each node that hears it (push), until its hop limit is
 * reached. That reaches nearly all nodes. The others compare with a neighbour from time to time: the one that has heard
 * more repeats what the other lacks (pull, and push again). This is rumour mongering backed by anti-entropy (A. Demers
 * et al., "Epidemic algorithms for replicated database maintenance", PODC 1987). Only the first incarnation of a teller
 * tells rumours, because a later one does not know how many there were.
 */
import type { StartInput } from '../../kernel/contract.ts';
import { choose, type Dice } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { asItWas } from '../../kernel/recovery.ts';
import type { GossipMessage, RumourPassed } from '../../protocols/gossip/messages.ts';
import { drawNeighbours } from '../../protocols/gossip/neighbours.ts';
import { gossipOptionsOf, type GossipOptions } from '../../protocols/gossip/options.ts';
import { gossipProtocol } from '../../protocols/gossip/protocol.ts';
import { countsOf, heardOf, lacksSome, missingThere, withHeard, type Heard } from '../../protocols/gossip/rules.ts';
import {
  act,
  defineRole,
  record,
  roleSetup,
  send,
  type Effects,
  type IssuedCommand,
  type RoleEvent,
} from '../define.ts';
import { perhapsSooner, periodMs } from '../delays.ts';

interface GossiperContext {
  readonly self: NodeId;
  readonly options: GossipOptions;
  readonly neighbours: readonly NodeId[];
  /** Whether it has rumours of its own. */
  readonly tells: boolean;
  readonly heard: readonly Heard[];
}

type GossiperEvent = RoleEvent<GossipMessage>;

function gossiperChart() {
  return roleSetup<GossiperContext, GossiperEvent>()
    .extend({
      guards: {
        tells: ({ context }) => context.tells,
        tellsTheLast: ({ context }) => heardOf(context.heard, context.self) + 1 >= context.options.rumours,
      },
      delays: {
        tellEvery: ({ context }) => periodMs(context.options.tellEvery),
        compareEvery: ({ context, event }) =>
          perhapsSooner(periodMs(context.options.compareEvery), event.dice, 'compared early'),
      },
      actions: { begin, tell, compare, take, answer, takeMissed },
    })
    .createMachine({
      id: 'gossiper',
      type: 'parallel',
      context: ({ input }) => firstContext(input),
      on: {
        RumourPassed: { actions: 'take' },
        HeardCompared: { actions: 'answer' },
        RumoursRepeated: { actions: 'takeMissed' },
      },
      states: {
        ear: {
          initial: 'starting',
          states: {
            starting: { on: { restored: { target: 'listening', actions: 'begin' } } },
            listening: { after: { compareEvery: { target: 'listening', reenter: true, actions: 'compare' } } },
          },
        },
        mouth: {
          initial: 'starting',
          states: {
            starting: { on: { restored: [{ guard: 'tells', target: 'telling' }, { target: 'silent' }] } },
            telling: {
              after: {
                tellEvery: [
                  { guard: 'tellsTheLast', target: 'silent', actions: 'tell' },
                  { target: 'telling', reenter: true, actions: 'tell' },
                ],
              },
            },
            silent: {},
          },
        },
      },
    });
}

function firstContext({ self, incarnation, config, dice }: StartInput): GossiperContext {
  const known = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const gossipers = known['gossiper'] ?? [];
  const options = gossipOptionsOf(config);
  const tells = incarnation === 0 && gossipers.slice(0, options.tellers).includes(self);
  return { self, options, neighbours: drawNeighbours(dice, self, gossipers, options.neighbours), tells, heard: [] };
}

const begin = act<GossiperContext, GossiperEvent>(() => ({ commands: [record('gossiper-started', {})] }));

/** Tells the next rumour of its own. */
const tell = act<GossiperContext, GossiperEvent>(({ context, event }) => {
  const { self, heard, options } = context;
  const number = heardOf(heard, self) + 1;
  const text = `${self} tells of ${number}`.slice(0, options.size).padEnd(options.size, '.');
  return {
    context: { heard: withHeard(heard, self, [text]) },
    commands: [
      hearing(self, number, 'itself'),
      ...passing(context, event.dice, { teller: self, number, hopsLeft: options.ttl, text }),
    ],
  };
});

const hearing = (teller: NodeId, number: number, by: 'itself' | 'passing' | 'comparing'): IssuedCommand =>
  record('rumour-heard', { teller, number, by });

/** Passes a rumour on to consecutive neighbours, beginning at a random one; to none after its last hop. */
function passing(
  { neighbours, options }: GossiperContext,
  dice: Dice,
  { teller, number, hopsLeft, text }: Omit<RumourPassed, 'kind'>,
): readonly IssuedCommand[] {
  if (hopsLeft === 0 || neighbours.length === 0) return [];
  const start = choose(dice, 'pass on', neighbours.length);
  const message: GossipMessage = { kind: 'RumourPassed', teller, number, text, hopsLeft: hopsLeft - 1 };
  const receivers = Math.min(options.fanOut ?? 0, neighbours.length);
  const commands: IssuedCommand[] = [];
  for (let index = 0; index < receivers; index += 1)
    commands.push(send(neighbours[(start + index) % neighbours.length]!, message));
  return commands;
}

/** Handles a pushed rumour. One that arrives out of order is dropped, and the missing ones are requested. */
const take = act<GossiperContext, GossiperEvent>(({ context, event }) => {
  if (event.type !== 'RumourPassed') return {};
  const { teller, number, text } = event.message;
  const { heard } = context;
  const count = heardOf(heard, teller);
  if (number <= count) return {};
  if (number > count + 1) return { commands: [comparing(event.from, heard, true)] };
  return {
    context: { heard: withHeard(heard, teller, [text]) },
    commands: [hearing(teller, number, 'passing'), ...passing(context, event.dice, event.message)],
  };
});

const comparing = (to: NodeId, heard: readonly Heard[], back: boolean): IssuedCommand =>
  send(to, { kind: 'HeardCompared', heard: countsOf(heard), back });

const compare = act<GossiperContext, GossiperEvent>(({ context, event }) => {
  const { neighbours, heard } = context;
  if (neighbours.length === 0) return {};
  return { commands: [comparing(neighbours[choose(event.dice, 'compare with', neighbours.length)]!, heard, false)] };
});

/** Handles a peer's counts: sends the rumours that it lacks, and requests those missing here. */
const answer = act<GossiperContext, GossiperEvent>(({ context, event }) => {
  if (event.type !== 'HeardCompared') return {};
  const { from, message } = event;
  const repeated = missingThere(context.heard, message.heard).map((missing) =>
    send(from, { kind: 'RumoursRepeated', ...missing }),
  );
  const asksBack = !message.back && lacksSome(context.heard, message.heard);
  return { commands: asksBack ? [...repeated, comparing(from, context.heard, true)] : repeated };
});

/** Handles resent rumours, skipping any that have arrived from other nodes meanwhile. */
const takeMissed = act<GossiperContext, GossiperEvent>(({ context, event }): Effects<GossiperContext> => {
  if (event.type !== 'RumoursRepeated') return {};
  const { teller, first, texts } = event.message;
  const count = heardOf(context.heard, teller);
  const further = first > count + 1 ? [] : texts.slice(count + 1 - first);
  if (further.length === 0) return {};
  return {
    context: { heard: withHeard(context.heard, teller, further) },
    commands: further.map((_, index) => hearing(teller, count + 1 + index, 'comparing')),
  };
});

export const gossiper = defineRole({
  name: 'gossiper',
  about: 'Tells its neighbours what it hears, and asks them what it has missed.',
  machine: gossiperChart(),
  protocols: [gossipProtocol],
  knows: ['gossiper'],
  recovery: asItWas,
  tasks: [],
  buggifyPoints: { 'compared early': 'a gossiper compares with a neighbour after an eighth of the time' },
});
