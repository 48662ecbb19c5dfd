/**
 * The gossiper: it tells its neighbours what it hears, and asks them what it has missed.
 *
 * A new rumour is passed on at once to a few neighbours, once by each node that hears it (push), until its hop limit is
 * reached. That reaches nearly all nodes. Each node also compares with a neighbour from time to time: the node that has
 * heard more repeats what the other lacks (pull, and push again). This is rumour mongering backed by anti-entropy (A.
 * Demers et al., "Epidemic algorithms for replicated database maintenance", PODC 1987). Only the first incarnation of a
 * teller tells rumours, because a later incarnation does not know how many there were.
 */
import { defineRole, roleSetup, type RoleEvent } from '../../authoring/actors/define.ts';
import { perhapsSooner, periodMs } from '../../authoring/actors/delays.ts';
import { stepActions, type EventOf } from '../../authoring/actors/step-actions.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { choose } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { CopyingStep, type Step } from '../../kernel/step.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import type { GossipMessage, RumourPassed } from '../../protocols/gossip/messages.ts';
import { drawNeighbours } from '../../protocols/gossip/neighbours.ts';
import { gossipOptionsOf, type GossipOptions } from '../../protocols/gossip/options.ts';
import { gossipProtocol } from '../../protocols/gossip/protocol.ts';
import { countsOf, heardOf, lacksSome, missingThere, withHeard, type Heard } from '../../protocols/gossip/rules.ts';

interface GossiperContext {
  readonly self: NodeId;
  readonly options: GossipOptions;
  readonly neighbours: readonly NodeId[];
  /** Whether this node tells rumours of its own. */
  readonly tells: boolean;
  readonly heard: readonly Heard[];
}

type GossiperEvent = RoleEvent<GossipMessage>;
type GossiperStep = Step<GossiperContext, GossipMessage>;

// Most rumours that arrive are known already, and change nothing.
const { actions } = stepActions(
  (context: GossiperContext, event: GossiperEvent): GossiperStep => new CopyingStep(context, event),
);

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
      actions: actions({ begin, tell, compare, take, answer, takeMissed }),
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
  const knownNodes = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const gossipers = knownNodes['gossiper'] ?? [];
  const options = gossipOptionsOf(config);
  const tells = incarnation === 0 && gossipers.slice(0, options.tellers).includes(self);
  return { self, options, neighbours: drawNeighbours(dice, self, gossipers, options.neighbours), tells, heard: [] };
}

function begin(step: GossiperStep): void {
  step.observe('gossiper-started', {});
}

/** Tells this node's next rumour. */
function tell(step: GossiperStep): void {
  const { self: teller, heard, options } = step.state;
  const number = heardOf(heard, teller) + 1;
  const text = `${teller} tells of ${number}`.slice(0, options.size).padEnd(options.size, '.');
  step.set({ heard: withHeard(heard, teller, [text]) });
  step.observe('rumour-heard', { teller, number, by: 'itself' });
  passOn(step, { teller, number, hopsLeft: options.ttl, text });
}

/** Passes a rumour on to consecutive neighbours, beginning at a random neighbour, unless it has made its last hop. */
function passOn(step: GossiperStep, { teller, number, hopsLeft, text }: Omit<RumourPassed, 'kind'>): void {
  const { neighbours, options } = step.state;
  if (hopsLeft === 0 || neighbours.length === 0) return;
  const start = choose(step.dice, 'pass on', neighbours.length);
  const message: GossipMessage = { kind: 'RumourPassed', teller, number, text, hopsLeft: hopsLeft - 1 };
  const receivers = Math.min(options.fanOut ?? 0, neighbours.length);
  for (let index = 0; index < receivers; index += 1) {
    step.send(neighbours[(start + index) % neighbours.length]!, message);
  }
}

/** Handles a pushed rumour. A rumour that arrives out of order is dropped, and the missing rumours are requested. */
function take(step: GossiperStep, { from, message }: EventOf<'RumourPassed', GossipMessage>): void {
  const { teller, number, text } = message;
  const { heard } = step.state;
  const count = heardOf(heard, teller);
  if (number <= count) return;
  if (number > count + 1) return sendCounts(step, from, { back: true });
  step.set({ heard: withHeard(heard, teller, [text]) });
  step.observe('rumour-heard', { teller, number, by: 'passing' });
  passOn(step, message);
}

function sendCounts(step: GossiperStep, to: NodeId, { back }: { readonly back: boolean }): void {
  step.send(to, { kind: 'HeardCompared', heard: countsOf(step.state.heard), back });
}

function compare(step: GossiperStep): void {
  const { neighbours } = step.state;
  if (neighbours.length === 0) return;
  sendCounts(step, neighbours[choose(step.dice, 'compare with', neighbours.length)]!, { back: false });
}

/** Handles a peer's counts: sends the rumours that the peer lacks, and requests the rumours that this node lacks. */
function answer(step: GossiperStep, { from, message }: EventOf<'HeardCompared', GossipMessage>): void {
  const { heard } = step.state;
  for (const missing of missingThere(heard, message.heard)) step.send(from, { kind: 'RumoursRepeated', ...missing });
  if (!message.back && lacksSome(heard, message.heard)) sendCounts(step, from, { back: true });
}

/** Handles resent rumours, skipping any that have arrived from other nodes meanwhile. */
function takeMissed(step: GossiperStep, { message }: EventOf<'RumoursRepeated', GossipMessage>): void {
  const { teller, first, texts } = message;
  const { heard } = step.state;
  const count = heardOf(heard, teller);
  const newTexts = first > count + 1 ? [] : texts.slice(count + 1 - first);
  if (newTexts.length === 0) return;
  step.set({ heard: withHeard(heard, teller, newTexts) });
  for (const index of newTexts.keys()) {
    step.observe('rumour-heard', { teller, number: count + 1 + index, by: 'comparing' });
  }
}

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
