/**
 * FedProto: Y. Tan, G. Long, L. Liu, T. Zhou, Q. Lu, J. Jiang and C. Zhang, "FedProto: Federated Prototype Learning
 * across Heterogeneous Clients", AAAI 2022. No weights travel. Each device sends the mean features of its classes, its
 * prototypes, and trains its own model towards the shared ones. fedproto.py has the loss and the predictor.
 *
 * Unlike in the paper, a device predicts with the shared prototypes towards which it has just trained, and with its own
 * for any class that has none yet. The server goes on without devices that are late.
 */
import { Count, Duration, protocol, role, Schema, withDefault, type NodeId } from 'orrery';
import { deliver, job, learning, Tensors, Vector } from 'orrery/ml';

// Each prototype is a tensor that is named after its class, and `counts` has the rows of each class.
const report = { prototypes: Tensors, counts: Schema.Record(Schema.String, Count) };
const Report = Schema.Struct({ from: Schema.String, ...report });
const Shared = Schema.NullOr(Tensors);

const learn = job('learned', {
  on: 'train',
  takes: { weights: Vector, shared: Shared, strength: Schema.Finite },
  gives: { weights: Vector, known: Tensors, ...report },
  run: 'learn',
});
const nearest = job('nearest', { takes: { weights: Vector, known: Tensors }, gives: 'outputs', run: 'find_nearest' });

const pool = job('pooled', {
  takes: { shared: Shared, reports: Schema.Array(Report) },
  gives: { shared: Tensors },
  run({ shared, reports }, { aggregate }) {
    const pooled = { ...shared };
    for (const label of new Set(reports.flatMap(({ prototypes }) => Object.keys(prototypes)))) {
      const parts = reports
        .filter(({ prototypes }) => label in prototypes)
        .map(({ from, prototypes, counts }) => ({
          from,
          tensors: { [label]: prototypes[label]! },
          samples: counts[label] ?? 0,
        }));
      // If too few devices hold a class for a robust rule, the class keeps its earlier prototype.
      Object.assign(pooled, aggregate(parts));
    }
    return { shared: pooled };
  },
});

const messages = protocol('fedproto', {
  messages: { Train: { round: Count, shared: Shared }, Report: { round: Count, ...report } },
  options: { lambda: withDefault(Schema.Finite, 1), wait: withDefault(Duration, '1s') },
});
const fedproto = learning(messages, { learners: 'device', updates: 'Report', jobs: [learn, nearest, pool] });

export const device = role('device', {
  protocol: fedproto,
  knows: ['server'],
  state: { weights: null as Vector | null, isBusy: false, report: null as Omit<typeof Report.Type, 'from'> | null },
  start: (node, { deliveredPersonal }) => node.set({ weights: deliveredPersonal.weights }),
  on: {
    Train({ round, shared }, node) {
      if (node.state.isBusy) return node.reject('busy');
      node.set({ isBusy: true });
      learn(node, { round, weights: node.state.weights!, shared, strength: node.options.lambda });
    },
    learned({ round, weights, known, prototypes, counts }, node) {
      node.set({ weights, report: { prototypes, counts } });
      deliver(node, { round, personal: true, predict: nearest({ weights, known }) });
    },
    // The report comes last, so that every personal model is saved when the server ends the run.
    delivered({ round }, node) {
      node.set({ isBusy: false });
      node.send(node.known.server, 'Report', { round, ...node.state.report! });
    },
  },
});

const noRound = { round: 0, shared: null as Tensors | null };

export const server = role('server', {
  protocol: fedproto,
  knows: ['device'],
  concludes: true,
  disk: { last: noRound },
  state: { last: noRound, isOpen: false, reports: new Map<NodeId, typeof Report.Type>() },
  start(node, { last }) {
    node.set({ last });
    node.after('0ms', 'open');
  },
  on: {
    Report({ round, ...fields }, node) {
      if (!node.state.isOpen || round !== node.state.last.round + 1) return node.reject('staleReport');
      node.draft.reports.set(node.from, { from: node.from, ...fields });
      if (node.state.reports.size === node.known.device.length) node.after('0ms', 'close');
    },
    pooled({ round, shared }, node) {
      node.set({ last: { round, shared } });
      node.save({ last: node.state.last });
      node.after('0ms', 'open');
    },
  },
  timers: {
    open(node) {
      const { round, shared } = node.state.last;
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ isOpen: true, reports: new Map() });
      node.send(node.known.device, 'Train', { round: round + 1, shared });
      node.after(node.options.wait, 'close');
    },
    close(node) {
      const { last, reports } = node.state;
      node.set({ isOpen: false });
      // If no device has answered, the round begins again.
      if (reports.size === 0) node.after('0ms', 'open');
      else pool(node, { round: last.round + 1, shared: last.shared, reports: reports.values() });
    },
  },
});
