/** Elastic averaging with momentum at the server, all in own jobs. Each trait is a sound habit or a planted bug. */
import { Count, protocol, role, Schema } from 'orrery';
import { deliver, job, learning, Vector } from 'orrery/ml';

function combine(...terms) {
  const sum = structuredClone(terms[0][1]);
  for (const [name, { values }] of Object.entries(sum)) {
    values.set(
      values.map((_, at) => terms.reduce((total, [factor, term]) => total + factor * term[name].values[at], 0)),
    );
  }
  return sum;
}

const learn = job('learned', {
  on: 'train',
  takes: { own: Vector, centre: Vector, turn: Count },
  gives: { own: Vector, pull: Vector, copy: Vector },
  run({ own, centre }, { minimize, modelGradients }) {
    const { weights } = minimize(combine([1, own]), modelGradients);
    const pull = combine([0.2, weights], [-0.2, centre]);
    return { own: combine([1, weights], [-1, pull]), pull, copy: centre };
  },
});

const move = job('moved', {
  takes: {
    centre: Vector,
    momentum: Schema.NullOr(Vector),
    pulls: Schema.Array(Schema.Struct({ round: Count, pull: Vector })),
  },
  gives: { centre: Vector, momentum: Vector },
  run({ centre, momentum: before, pulls }) {
    const momentum = combine([before ? 0.5 : 0, before ?? centre], ...pulls.map(({ pull }) => [1, pull]));
    return { centre: combine([1, centre], [1, momentum]), momentum };
  },
});

function makeDevice(elastic, has) {
  const answer = (node, { round, pull }) => node.send(node.known.server, 'Pull', { round, pull });
  return role('device', {
    protocol: elastic,
    knows: ['server'],
    disk: { last: null },
    state: { last: null, turn: 0, isBusy: false },
    start: (node, { last }) =>
      node.set({ last: has('dropsOwn') ? null : last, turn: has('resetsCounter') ? 0 : (last?.turn ?? 0) }),
    on: {
      Train({ round, centre }, node) {
        const { last, turn, isBusy } = node.state;
        if (isBusy || round < (last?.round ?? 0)) return;
        if (round === last?.round && !has('trainsAgain')) return answer(node, last);
        const hasMissedOne = last !== null && last.round < round - 1;
        node.set({ isBusy: true, turn: turn + 1 });
        const pulledTo = has('keepsOldCentre') && hasMissedOne ? last.own : centre;
        learn(node, { round, own: last?.own ?? centre, centre: pulledTo, turn: has('dropsOwn') ? round : turn + 1 });
      },
      learned: ({ round, own, pull }, node) => node.save({ last: { round, own, pull, turn: node.state.turn } }),
      saved({ value: last }, node) {
        node.set({ last, isBusy: false });
        answer(node, last);
      },
    },
  });
}

function makeServer(elastic, has) {
  function close(node) {
    const { last, pulls } = node.state;
    const arrived = Object.values(pulls);
    const listed = has('pads') ? node.known.device.map((id) => pulls[id] ?? arrived[0]) : arrived;
    node.set({ isOpen: false });
    move(node, { ...last, round: last.round + 1, pulls: arrived.length === 0 ? [] : listed });
  }
  return role('server', {
    protocol: elastic,
    knows: ['device'],
    concludes: true,
    disk: { last: null },
    state: { last: null, isOpen: false, pulls: {} },
    start(node, { last: saved, delivered: { round, weights } }) {
      const apart = { round, centre: weights, momentum: saved?.momentum ?? null };
      const last = saved === null || has('savesApart') ? apart : saved;
      node.set({ last });
      deliver(node, { round: last.round, weights: last.centre });
    },
    on: {
      delivered({ round, weights: centre }, node) {
        if (round >= node.options.training.rounds) return node.finish();
        node.set({ isOpen: true, ...(!has('keepsPulls') && { pulls: {} }) });
        node.send(node.known.device, 'Train', { round: round + 1, centre });
        node.after('400ms', 'close');
      },
      Pull({ round, pull }, node) {
        const { last, isOpen, pulls } = node.state;
        const open = last.round + 1;
        if (!isOpen || (round !== open && !has('relabels') && !has('acceptsLate'))) return;
        const key = round === open ? node.from : `late ${node.from} ${round}`;
        node.set({ pulls: { ...pulls, [key]: { round: has('relabels') ? open : round, pull } } });
        if (node.known.device.every((id) => node.state.pulls[id]?.round === open)) node.after('0ms', 'close');
      },
      moved: ({ round, centre, momentum }, node) => node.save({ last: { round, centre, momentum } }),
      saved({ value: last }, node) {
        node.set({ last });
        deliver(node, { round: last.round, weights: last.centre });
      },
    },
    timers: { close },
  });
}

export function makeElastic(traits: readonly string[] = [], declarations = {}) {
  const messages = { Train: { round: Count, centre: Vector }, Pull: { round: Count, pull: Vector } };
  const parts = { learners: 'device', updates: 'Pull', jobs: [learn, move], ...declarations };
  const elastic = learning(protocol('elastic', { messages }), parts);
  const has = (trait) => traits.includes(trait);
  return [makeServer(elastic, has), makeDevice(elastic, has)];
}
