/**
 * How workers, aggregators and clients announce themselves to the bootstraps, and ask them for the addresses of others.
 *
 * `presenceRegion` is a region for the role's parallel chart. A node announces itself to all bootstraps until one
 * acknowledges, and again from time to time. When it leaves gracefully, it says so.
 */
import { act, stampOf, type IssuedCommand, type RoleEvent } from '../../authoring/actors/define.ts';
import { perhapsSooner, periodMs, retryDelayMs } from '../../authoring/actors/delays.ts';
import { present } from '../../kernel/assert.ts';
import type { StartInput } from '../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { Step } from '../../kernel/step.ts';
import type { MembershipMessage } from '../../protocols/learning/membership/messages.ts';
import { membershipOptionsOf, type MembershipOptions } from '../../protocols/learning/membership/options.ts';
import type { TrainingMessage } from '../../protocols/learning/training/messages.ts';

/** Raised by a role that leaves gracefully, for all regions of its chart. */
export type Leaving = { readonly type: 'Leaving' };

/** What the region keeps, under `presence` of its role's context. */
export interface Presence {
  readonly self: NodeId;
  readonly role: string;
  /** The node's incarnation, by which bootstraps tell a restart from a repeated announcement. */
  readonly life: number;
  readonly bootstraps: readonly NodeId[];
  /** How often this incarnation has announced itself. */
  readonly announcement: number;
  /** Announcements since the last one that was acknowledged. */
  readonly unanswered: number;
  readonly options: MembershipOptions;
  /** Set for a node that never announces itself, because no other node asks for it. */
  readonly isUnlisted?: true;
}

export interface WithPresence {
  readonly presence: Presence;
}

export function firstPresence({ self, incarnation, config }: StartInput): Presence {
  const known = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const role = present(parseNodeId(self), 'the role in a node id').role;
  const bootstraps = known['bootstrap'] ?? [];
  return {
    self,
    role,
    life: incarnation,
    bootstraps,
    announcement: 0,
    unanswered: 0,
    options: membershipOptionsOf(config),
  };
}

/** The region's buggify points, for its role. */
export const presencePoints = {
  'announced early': 'a node announces itself again after an eighth of the time',
} as const;

/** Delays of the region, for the `setup` of its role. */
export const presenceDelays = {
  announceEvery: ({ context, event }: { context: WithPresence; event: unknown }) =>
    perhapsSooner(periodMs(context.presence.options.announceEvery), stampOf(event).dice, 'announced early'),
  announceAgain: ({ context: { presence }, event }: { context: WithPresence; event: unknown }) =>
    retryDelayMs(presence.isUnlisted ? null : presence.options.retryAfter, presence.unanswered, stampOf(event).dice),
};

/** The state of this step is the region's own part of the context. */
type PresenceStep = Step<Presence, MembershipMessage>;

function announce(step: PresenceStep): void {
  step.set({ announcement: step.state.announcement + 1, unanswered: step.state.unanswered + 1 });
  tellBootstraps(step, 'PresenceAnnounced');
}

function noteAcknowledged(step: PresenceStep): void {
  const { announcement, unanswered, life } = step.state;
  const isFirstSinceStart = announcement === unanswered;
  if (isFirstSinceStart) step.observe('presence-registered', { life });
  step.set({ unanswered: 0 });
}

function depart(step: PresenceStep): void {
  tellBootstraps(step, 'Departed');
}

function tellBootstraps(step: PresenceStep, kind: 'PresenceAnnounced' | 'Departed'): void {
  const { role, life, announcement, bootstraps, isUnlisted } = step.state;
  if (isUnlisted) return;
  const message = { kind, role, life, announcement };
  for (const bootstrap of bootstraps) step.send(bootstrap, message);
}

/** The region `presence` of a parallel chart. */
export function presenceRegion<Context extends WithPresence & object, Event extends { type: string }>() {
  // Unlike `stepActions`, this gives a handler only `context.presence`, so that the region fits into any role.
  const action = (handler: (step: PresenceStep) => void) =>
    act<Context, Event>(({ context }) => {
      const step: PresenceStep = new Step({ ...context.presence }, {});
      handler(step);
      return { context: { presence: step.state } as Partial<Context>, commands: step.commands as IssuedCommand[] };
    });
  return {
    initial: 'announcing',
    on: { Leaving: { target: '.gone', actions: action(depart) } },
    states: {
      announcing: {
        entry: action(announce),
        on: { PresenceAcknowledged: { target: 'announced', actions: action(noteAcknowledged) } },
        after: { announceAgain: { target: 'announcing', reenter: true } },
      },
      announced: { after: { announceEvery: { target: 'announcing' } } },
      gone: { type: 'final' },
    },
  } as const;
}

/** The step of any role that has the region. */
type AskingStep = Pick<Step<WithPresence, Extract<MembershipMessage, { kind: 'PeersRequested' }>>, 'state' | 'send'>;

/** Asks one bootstrap for the nodes of a role; `PeersFound` answers. Each attempt goes to the next bootstrap. */
export function askForPeers(step: AskingStep, role: string, attempt: number): void {
  const { bootstraps, self } = step.state.presence;
  if (bootstraps.length === 0) return;
  // Nodes begin at different bootstraps, by their own index.
  const start = present(parseNodeId(self), 'the index in a node id').index;
  step.send(bootstraps[(start + attempt) % bootstraps.length]!, { kind: 'PeersRequested', role, attempt });
}

/** The step of a worker or a client, which both look for an aggregator among the peers. */
interface SeekingStep extends AskingStep {
  readonly state: WithPresence & {
    readonly attempt: number;
    readonly aggregator: NodeId | null;
    readonly avoided: readonly NodeId[];
  };
  set(changes: { attempt?: number; avoided?: readonly NodeId[]; redirects?: number }): void;
}

/** Begins the next attempt to find an aggregator. */
export function seekAggregator(step: SeekingStep): void {
  step.set({ attempt: step.state.attempt + 1 });
  askForPeers(step, 'aggregator', step.state.attempt);
}

/** Leaves a silent aggregator out of the next choice. A worker sends it heartbeats until another one is found. */
export function avoidAggregator(step: SeekingStep): void {
  step.set({ avoided: [...step.state.avoided, present(step.state.aggregator, 'the aggregator to avoid')] });
}

/** Each attempt may follow a limited number of redirects at once. */
export function resetRedirects(step: SeekingStep): void {
  step.set({ redirects: 0 });
}

/** Answers an aggregator that probes whether it can reach this node. */
export function confirmReach(
  step: Pick<Step<WithPresence, { readonly kind: 'ReachConfirmed' }>, 'send'>,
  { from }: Extract<RoleEvent<TrainingMessage>, { readonly type: 'ReachProbed' }>,
): void {
  step.send(from, { kind: 'ReachConfirmed' });
}
