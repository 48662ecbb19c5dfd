/**
 * The bootstrap: all nodes know its address, and it tells them the addresses of others.
 *
 * It keeps what it hears in memory only; after a restart announcements and exchanges fill it again. In
 * an exchange it tells every other bootstrap the digest of its view, and is sent what the other knows
 * where they differ (anti-entropy by pull, with checksums: A. Demers et al., "Epidemic algorithms for
 * replicated database maintenance", PODC 1987). Which nodes count as present is decided when a node
 * asks, so that no timer for each peer is needed.
 */
import {
  act,
  defineRole,
  record,
  reject,
  roleSetup,
  send,
  type Effects,
  type IssuedCommand,
  type RoleEvent,
} from '../../authoring/actors/define.ts';
import { perhapsSooner, periodMs } from '../../authoring/actors/delays.ts';
import { rememberedByText } from '../../authoring/protocols/remembered.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import type { Micros } from '../../kernel/time.ts';
import type { MembershipMessage, PeerEntry } from '../../protocols/learning/membership/messages.ts';
import { membershipOptionsOf, type MembershipOptions } from '../../protocols/learning/membership/options.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import {
  exchangeParts,
  isNewer,
  isOverdue,
  isPresent,
  peersOfRole,
  type KnownPeer,
} from '../../protocols/learning/membership/rules.ts';
import { viewDigest } from '../../protocols/learning/membership/view-digest.ts';
import { findRow, putRow, rowsIn, sizeOf, treeFilter, type RosterTree } from './roster-tree.ts';
import { rosterOf } from './roster.ts';

/** `struckOff` keeps an expired peer from being reported twice. */
type Peer = KnownPeer & { readonly struckOff: boolean };

interface BootstrapContext {
  readonly self: NodeId;
  readonly others: readonly NodeId[];
  readonly options: MembershipOptions;
  readonly peers: RosterTree<Peer>;
  /** Exchanges begun. */
  readonly round: number;
}

type BootstrapEvent = RoleEvent<MembershipMessage>;

function bootstrapChart() {
  return roleSetup<BootstrapContext, BootstrapEvent>()
    .extend({
      actions: { begin, hear, answer, exchange, passOn, learn },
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
  return { self, others, options: membershipOptionsOf(config), peers: rosterOf<Peer>([]), round: 0 };
}

const begin = act<BootstrapContext, BootstrapEvent>(() => ({ commands: [record('bootstrap-started', {})] }));

/** Handles a node's own announcement or departure. */
const hear = act<BootstrapContext, BootstrapEvent>(({ context, event }) => {
  if (event.type !== 'PresenceAnnounced' && event.type !== 'Departed') return {};
  const { role, life, announcement } = event.message;
  const departed = event.type === 'Departed';
  const said = { node: event.from, role, life, announcement, departed };
  const learned = take(context.peers, said, 'itself', event.mono);
  const commands: IssuedCommand[] = [...learned.commands];
  if (!departed) commands.push(send(event.from, { kind: 'PresenceAcknowledged', announcement }));
  return { context: { peers: learned.peers }, commands };
});

const rolesRememberedMax = 16;
const withRole = rememberedByText(rolesRememberedMax, (role) => treeFilter<Peer>((peer) => peer.role === role));

const answer = act<BootstrapContext, BootstrapEvent>(({ context, event }) => {
  if (event.type !== 'PeersRequested') return {};
  const { role, attempt } = event.message;
  const peers = peersOfRole(withRole(role)(context.peers), role, attempt, event.mono, context.options);
  return { commands: [send(event.from, { kind: 'PeersFound', role, attempt, peers })] };
});

/** Compares its view with every other bootstrap's, and removes nodes that fell silent. */
const exchange = act<BootstrapContext, BootstrapEvent>(({ context, event }) => {
  const { options, others } = context;
  const round = context.round + 1;
  const isSilent = (peer: Peer) =>
    !peer.struckOff && !peer.departed && !isPresent(peer, event.mono, options.presenceTimeout);
  const silent = rowsIn(context.peers).filter(isSilent);
  const peers = silent.reduce((tree, peer) => putRow(tree, { ...peer, struckOff: true }), context.peers);
  const present = presentPeers(context, event.mono);
  const digest = viewDigest(present);
  const refresh = present.some((peer) => isOverdue(peer, event.mono, options));
  const held = record('view-held', { present: present.length, digest, everyUs: options.exchangeEvery });
  const message: MembershipMessage = { kind: 'ViewCompared', round, digest, refresh };
  const expired = silent.map(({ node }) => record('peer-expired', { peer: node }));
  return { context: { round, peers }, commands: [...expired, held, ...others.map((other) => send(other, message))] };
});

/** Answers another bootstrap's digest with the entries known here, if the views differ or it asks for a refresh. */
const passOn = act<BootstrapContext, BootstrapEvent>(({ context, event }) => {
  if (event.type !== 'ViewCompared') return {};
  const {
    from,
    message: { round, digest, refresh },
  } = event;
  if (!context.others.includes(from)) return { commands: [reject('foreignExchange', { from })] };
  if (!refresh && digest === viewDigest(presentPeers(context, event.mono))) return {};
  const parts = exchangeParts(rowsIn(context.peers), event.mono, context.options.presenceTimeout);
  return { commands: parts.map((entries, part) => send(from, { kind: 'PeersExchanged', round, part, entries })) };
});

/** The present peers, in id order. */
function presentPeers({ peers, options }: BootstrapContext, nowUs: Micros): readonly Peer[] {
  return rowsIn(peers).filter((peer) => isPresent(peer, nowUs, options.presenceTimeout));
}

/** Merges the entries that another bootstrap sent. */
const learn = act<BootstrapContext, BootstrapEvent>(({ context, event }): Effects<BootstrapContext> => {
  if (event.type !== 'PeersExchanged') return {};
  if (!context.others.includes(event.from)) return { commands: [reject('foreignExchange', { from: event.from })] };
  let { peers } = context;
  const commands: IssuedCommand[] = [];
  for (const entry of event.message.entries) {
    const learned = take(peers, entry, 'exchange', event.mono - entry.silentUs);
    peers = learned.peers;
    commands.push(...learned.commands);
  }
  return { context: { peers }, commands };
});

/**
 * Merges one entry, announced at `heardUs`. Emits an observation only for a new, restarted, returned or departed peer.
 */
function take(
  peers: RosterTree<Peer>,
  said: PeerEntry,
  from: 'itself' | 'exchange',
  heardUs: Micros,
): { peers: RosterTree<Peer>; commands: readonly IssuedCommand[] } {
  const known = findRow(peers, said.node);
  if (!isNewer(said, known)) return { peers, commands: [] };
  if (known === undefined && sizeOf(peers) >= limits.nodesMax) {
    return { peers, commands: [reject('tooManyPeers', { from: said.node })] };
  }
  const { node, role, life, announcement, departed } = said;
  const isNews = known === undefined || known.struckOff || known.life !== life || known.departed !== departed;
  const commands = isNews ? [record('peer-known', { peer: node, role, life, announcement, departed, from })] : [];
  return { peers: putRow(peers, { node, role, life, announcement, departed, heardUs, struckOff: false }), commands };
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
