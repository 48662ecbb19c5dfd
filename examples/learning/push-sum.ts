/**
 * Stochastic gradient push on a directed graph: M. Assran, N. Loizou, N. Ballas and M. Rabbat, "Stochastic Gradient
 * Push for Distributed Deep Learning", ICML 2019. A peer keeps the paper's de-biased model z = x / w, and its mass w.
 *
 * In the paper, a lost message would destroy mass. Here a message states all the mass that its sender has ever pushed
 * on that link, so the next message makes up for a loss. A peer saves these running sums with its model before
 * it sends, so a restart repeats that push and trains no round twice. It also goes on without a sender that is late,
 * bounds its learning rate, and merges by `training.aggregate`.
 */
import { always, Count, Duration, NodeId, protocol, role, Schema, violated, withDefault, type NodeOf } from 'orrery';
import { deliver, fit, learning, merge, Vector, type MergePart } from 'orrery/ml';

/** The mass with which a peer begins. Mass is a whole number, so that splitting it loses nothing to rounding. */
const unit = 16_777_216;
/** The learning rate grows as 1 / w, and a peer whose senders are down runs out of mass. This bounds the factor. */
const boostMax = 2;

/** `pushed` is all the mass that a peer has sent on each link, and `received` all that it has got, by sender. */
const firstLedger = { mass: unit, pushed: 0, received: new Map<NodeId, number>() };

const messages = protocol('push', {
  messages: { Push: { round: Count, weights: Vector, pushed: Count } },
  observations: { booked: { mass: Count, pushed: Count, received: Schema.ReadonlyMap(NodeId, Count), links: Count } },
  options: { wait: withDefault(Duration, '1s') },
});
const push = learning(messages, { learners: 'pusher', models: 'Push', staleness: 'none' });

const conservesMass = always('mass is conserved', {
  protocol: push,
  memory: { pushedBy: new Map<NodeId, number>() },
  on: {
    booked({ mass, pushed, received, links }, { node, memory: { pushedBy } }) {
      if (pushed < (pushedBy.get(node) ?? 0)) return violated(`${node} has taken back mass that it had pushed`);
      pushedBy.set(node, pushed);
      const income = [...received.values()].reduce((total, amount) => total + amount, 0);
      if (mass + links * pushed !== unit + income) return violated(`${node} has created or lost mass`);
      // Only honest peers have an entry, because a property does not see what Byzantine nodes observe.
      return [...received].every(([sender, amount]) => amount <= (pushedBy.get(sender) ?? amount));
    },
  },
});

/** A directed ring, with a shortcut from every second peer. It is unbalanced, so a plain average would be biased. */
function listReceivers(peers: readonly NodeId[], sender: NodeId): NodeId[] {
  const place = peers.indexOf(sender);
  const hops = place % 2 === 0 ? [1, 2] : [1];
  return hops.map((hop) => peers[(place + hop) % peers.length]!).filter((peer) => peer !== sender);
}

const parts = {
  protocol: push,
  knows: ['pusher'] as const,
  disk: { pushed: null as { round: number; weights: Vector; ledger: typeof firstLedger } | null },
  state: {
    ledger: firstLedger,
    own: null as { round: number; weights: Vector } | null,
    isWaiting: false,
    inbox: [] as { from: NodeId; round: number; weights: Vector; pushed: number }[],
  },
};

function mixIfAllHaveSent(node: NodeOf<typeof parts>): void {
  const { own, isWaiting, inbox } = node.state;
  const senders = node.known.pusher.filter((peer) => listReceivers(node.known.pusher, peer).includes(node.self));
  const hasSent = (peer: NodeId) => inbox.some(({ from, round }) => from === peer && round >= own!.round);
  if (isWaiting && senders.every(hasSent)) node.after('0ms', 'mix');
}

export const pusher = role('pusher', {
  ...parts,
  concludes: true,
  properties: [conservesMass],
  start(node, { pushed, delivered }) {
    if (pushed === null) deliver(node, delivered);
    else node.save({ pushed }); // The event `saved` then repeats the round from its message on.
  },
  on: {
    delivered({ round, weights }, node) {
      const { rounds, rate } = node.options.training;
      if (round >= rounds) return node.finish();
      // A step of γ on x is a step of γ / w on z.
      fit(node, { round: round + 1, weights, rate: rate * Math.min(unit / node.state.ledger.mass, boostMax) });
    },
    fitted({ round, weights }, node) {
      const receivers = listReceivers(node.known.pusher, node.self);
      const { ledger } = node.draft;
      const share = Math.floor(ledger.mass / (receivers.length + 1));
      ledger.mass -= share * receivers.length;
      ledger.pushed += share;
      node.save({ pushed: { round, weights, ledger } });
    },
    saved({ value }, node) {
      const { round, weights, ledger } = value!;
      const receivers = listReceivers(node.known.pusher, node.self);
      node.observe('booked', { ...ledger, links: receivers.length });
      node.send(receivers, 'Push', { round, weights, pushed: ledger.pushed });
      node.set({ ledger, own: { round, weights }, isWaiting: true });
      node.after(node.options.wait, 'mix');
      mixIfAllHaveSent(node);
    },
    Push(message, node) {
      node.draft.inbox.push({ from: node.from, ...message });
      mixIfAllHaveSent(node);
    },
    merged: ({ round, weights }, node) => deliver(node, { round, weights }),
    // A robust rule has too few models, so the peer keeps its own.
    jobFailed: (_, node) => deliver(node, node.state.own!),
  },
  timers: {
    mix(node) {
      const { round, weights } = node.state.own!;
      const { ledger, inbox } = node.draft;
      const models = new Map<NodeId, MergePart>([[node.self, { from: node.self, weights, samples: ledger.mass }]]);
      for (const { from, ...message } of inbox) {
        const mass = message.pushed - (ledger.received.get(from) ?? 0);
        if (message.round !== round || mass <= 0 || models.has(from)) continue;
        models.set(from, { from, weights: message.weights, samples: mass });
        ledger.mass += mass;
        ledger.received.set(from, message.pushed);
      }
      node.set({ isWaiting: false, inbox: inbox.filter((message) => message.round > round) });
      merge(node, { round, weights, updates: models.values() });
    },
  },
});
