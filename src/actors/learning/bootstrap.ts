/**
 * The bootstrap: all nodes know its address, and it tells them the addresses of others.
 *
 * A bootstrap keeps its table of peers in memory only. After a restart, announcements and exchanges fill the table again.
 * In an exchange, a bootstrap sends every other one the digest of its view, and those whose view differs answer with
 * their entries (anti-entropy by pull, with checksums: A. Demers et al., "Epidemic algorithms for replicated database
 * maintenance", PODC 1987). Which nodes count as present is decided when a node asks, so no peer needs a timer.
 */
import { defineRole, roleSetup, type RoleEvent } from '../../authoring/actors/define.ts';
import { perhapsSooner, periodMs } from '../../authoring/actors/delays.ts';
import { stepActions } from '../../authoring/actors/step-actions.ts';
import { memoizeByText } from '../../authoring/protocols/remembered.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { Step } from '../../kernel/step.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import type { Micros } from '../../kernel/time.ts';
import type { MembershipMessage, PeerEntry } from '../../protocols/learning/membership/messages.ts';
import type { MembershipData } from '../../protocols/learning/membership/observations.ts';
import { membershipOptionsOf, type MembershipOptions } from '../../protocols/learning/membership/options.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import {
  exchangeParts,
  isNewer,
  isPeerOverdue,
  isPresent,
  peersOfRole,
  type AnnouncedPeer,
} from '../../protocols/learning/membership/rules.ts';
import { viewDigest } from '../../protocols/learning/membership/view-digest.ts';
import { findRow, putRow, listRosterRows, rowCountOf, treeFilter, type RosterTree } from './roster-tree.ts';
import { makeNodeTable } from './roster.ts';

/** `struckOff` is set once a peer has been observed as expired, so that it is not reported twice. */
type Peer = AnnouncedPeer & { readonly struckOff: boolean };

interface BootstrapContext {
  readonly self: NodeId;
  /** The other bootstraps. */
  readonly others: readonly NodeId[];
  readonly options: MembershipOptions;
  readonly peers: RosterTree<Peer>;
  /** How many exchanges this bootstrap has begun. */
  readonly round: number;
}

type BootstrapEvent = RoleEvent<MembershipMessage>;
type EventOf<Type extends BootstrapEvent['type']> = Extract<BootstrapEvent, { readonly type: Type }>;
type BootstrapStep = Step<BootstrapContext, MembershipMessage, MembershipData & Record<string, ValueMap>>;

const { actions } = stepActions(
  (context: BootstrapContext, event: BootstrapEvent): BootstrapStep => new Step({ ...context }, event),
);

function bootstrapChart() {
  return roleSetup<BootstrapContext, BootstrapEvent>()
    .extend({
      actions: actions({
        begin: observeStart,
        hear: takeAnnouncement,
        answer: answerPeersRequest,
        exchange: beginExchange,
        passOn: answerDigest,
        learn: mergeEntries,
      }),
      delays: {
        exchangeEvery: ({ context, event }) =>
          perhapsSooner(periodMs(context.options.exchangeEvery), event.dice, 'exchanged early'),
      },
    })
    .createMachine({
      id: 'bootstrap',
      context: ({ input }) => firstContext(input),
      initial: 'starting',
      states: {
        starting: { on: { restored: { target: 'serving', actions: 'begin' } } },
        serving: {
          on: {
            PresenceAnnounced: { actions: 'hear' },
            Departed: { actions: 'hear' },
            PeersRequested: { actions: 'answer' },
            ViewCompared: { actions: 'passOn' },
            PeersExchanged: { actions: 'learn' },
          },
          after: { exchangeEvery: { target: 'serving', reenter: true, actions: 'exchange' } },
        },
      },
    });
}

function firstContext({ self, config }: StartInput): BootstrapContext {
  const known = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const others = (known['bootstrap'] ?? []).filter((bootstrap) => bootstrap !== self);
  return { self, others, options: membershipOptionsOf(config), peers: makeNodeTable<Peer>([]), round: 0 };
}

function observeStart(step: BootstrapStep): void {
  step.observe('bootstrap-started', {});
}

/** Takes a node's own announcement or departure. */
function takeAnnouncement(step: BootstrapStep, { from, message }: EventOf<'PresenceAnnounced' | 'Departed'>): void {
  const { role, life, announcement } = message;
  const departed = message.kind === 'Departed';
  mergeEntry(step, { node: from, role, life, announcement, departed }, 'itself', step.mono);
  if (!departed) step.send(from, { kind: 'PresenceAcknowledged', announcement });
}

const rolesRememberedMax = 16;
const filterForRole = memoizeByText(rolesRememberedMax, (role) => treeFilter<Peer>((peer) => peer.role === role));

function answerPeersRequest(
  step: BootstrapStep,
  { from, message: { role, attempt } }: EventOf<'PeersRequested'>,
): void {
  const known = filterForRole(role)(step.state.peers);
  const peers = peersOfRole(known, role, attempt, step.mono, step.state.options);
  step.send(from, { kind: 'PeersFound', role, attempt, peers });
}

/** Sends the digest of this bootstrap's view to all other bootstraps. */
function beginExchange(step: BootstrapStep): void {
  const { options, others } = step.state;
  const round = step.state.round + 1;
  step.set({ round });
  expireSilentPeers(step);

  const present = presentPeers(step.state, step.mono);
  const digest = viewDigest(present);
  // The digest covers only ids. A peer that is about to expire here may have announced itself to another bootstrap.
  const refresh = present.some((peer) => isPeerOverdue(peer, step.mono, options));
  step.observe('view-held', { present: present.length, digest, everyUs: options.exchangeEvery! });
  const message = { kind: 'ViewCompared', round, digest, refresh } as const;
  for (const other of others) step.send(other, message);
}

function expireSilentPeers(step: BootstrapStep): void {
  const { mono } = step;
  for (const peer of listRosterRows(step.state.peers)) {
    if (peer.struckOff || peer.departed || isPresent(peer, mono, step.state.options.presenceTimeout)) continue;
    step.set({ peers: putRow(step.state.peers, { ...peer, struckOff: true }) });
    step.observe('peer-expired', { peer: peer.node });
  }
}

/** Answers another bootstrap's digest with the entries known here, if the views differ or it asks for a refresh. */
function answerDigest(step: BootstrapStep, { from, message }: EventOf<'ViewCompared'>): void {
  const { others, peers, options } = step.state;
  const { round, digest, refresh } = message;
  if (!others.includes(from)) return step.reject('foreignExchange', from);
  if (!refresh && digest === viewDigest(presentPeers(step.state, step.mono))) return;
  const parts = exchangeParts(listRosterRows(peers), step.mono, options.presenceTimeout);
  for (const [part, entries] of parts.entries()) step.send(from, { kind: 'PeersExchanged', round, part, entries });
}

/** The present peers, in id order. */
function presentPeers({ peers, options }: BootstrapContext, nowUs: Micros): readonly Peer[] {
  return listRosterRows(peers).filter((peer) => isPresent(peer, nowUs, options.presenceTimeout));
}

/** Merges the entries that another bootstrap has sent. */
function mergeEntries(step: BootstrapStep, { from, message }: EventOf<'PeersExchanged'>): void {
  if (!step.state.others.includes(from)) return step.reject('foreignExchange', from);
  for (const entry of message.entries) mergeEntry(step, entry, 'exchange', step.mono - entry.silentUs);
}

/** Merges one entry, announced at `heardUs`. Only a new, restarted, returned or departed peer is observed. */
function mergeEntry(step: BootstrapStep, entry: PeerEntry, source: 'itself' | 'exchange', heardUs: Micros): void {
  const { peers } = step.state;
  const { node, role, life, announcement, departed } = entry;
  const known = findRow(peers, node);
  if (!isNewer(entry, known)) return;
  if (known === undefined && rowCountOf(peers) >= limits.nodesMax) return step.reject('tooManyPeers', node);

  step.set({ peers: putRow(peers, { node, role, life, announcement, departed, heardUs, struckOff: false }) });
  const isNews = known === undefined || known.struckOff || known.life !== life || known.departed !== departed;
  if (isNews) step.observe('peer-known', { peer: node, role, life, announcement, departed, from: source });
}

export const bootstrap = defineRole({
  name: 'bootstrap',
  ticks: true,
  about: 'Tells nodes of each other; its address is known to all.',
  machine: bootstrapChart(),
  protocols: [membershipProtocol],
  knows: ['bootstrap'],
  recovery: asItWas,
  tasks: [],
  buggifyPoints: { 'exchanged early': 'a bootstrap compares its view after an eighth of the time' },
});
