/** The algorithms as their papers state them, in double precision and without any code of Orrery's. */
import { rate, steps } from './project.ts';

const zeros = Array(9).fill(0);

/** The sum of `factor · vector` over the terms. */
const add = (...terms: [number, number[]][]) =>
  zeros.map((_, at) => terms.reduce((sum, [factor, vector]) => sum + factor * vector[at], 0));

export function computeProbabilities(w: number[], [x, y]: number[]) {
  const powers = [0, 1, 2].map((label) => Math.exp(w[label] + w[3 + 2 * label] * x + w[4 + 2 * label] * y));
  return powers.map((power) => power / (powers[0] + powers[1] + powers[2]));
}

function computeGradient(w: number[], rows: number[][]) {
  const ofRow = ([x, y, label]) => {
    const errors = computeProbabilities(w, [x, y]).map((probability, at) => probability - Number(at === label));
    return [...errors, ...errors.flatMap((error) => [error * x, error * y])];
  };
  return add(...rows.map((row) => [1 / rows.length, ofRow(row)]));
}

function descend(from: number[], rows: number[][], extra = (_w: number[]) => zeros) {
  let w = from;
  for (let step = 0; step < steps; step += 1) w = add([1, w], [-rate, computeGradient(w, rows)], [-rate, extra(w)]);
  return w;
}

const changeOf = (x: number[], rows: number[][]) => add([1, descend(x, rows)], [-1, x]);

/** Each gives the update of a worker and its next state, and may give a change of the server's `c`. */
export const locals = {
  scaffold({ x, c, rows, state: ci = zeros }) {
    const update = add([1, descend(x, rows, () => add([1, c], [-1, ci]))], [-1, x]);
    const change = add([-1 / (steps * rate), update], [-1, c]);
    return { update, change, state: add([1, ci], [1, change]) };
  },
  ditto({ x, rows, state: personal = x }) {
    return { update: changeOf(x, rows), state: descend(personal, rows, (w) => add([0.1, w], [-0.1, x])) };
  },
  momentum({ x, rows, state = zeros }) {
    const next = add([0.5, state], [0.5, changeOf(x, rows)]);
    return { update: next, state: next };
  },
  /** Sends the signs, scaled by the mean magnitude, and keeps the error. */
  errorFeedback({ x, rows, state = zeros }) {
    const due = add([1, state], [1, changeOf(x, rows)]);
    const scale = due.reduce((sum, value) => sum + Math.abs(value), 0) / due.length;
    const update = due.map((value) => (value < 0 ? -scale : scale));
    return { update, state: add([1, due], [-1, update]) };
  },
  personalBias({ x, rows, state = x }) {
    const start = [...state.slice(0, 3), ...x.slice(3)];
    const trained = descend(start, rows);
    return { update: add([1, trained], [-1, start]).fill(0, 0, 3), state: trained };
  },
};

export const takeMedian = (vectors: number[][]) =>
  zeros.map((_, at) => vectors.map((vector) => vector[at]).sort((a, b) => a - b)[(vectors.length - 1) / 2]);

/** Runs the rounds in which only the listed workers take part. `merge` replaces the weighted mean. */
export function runLoop(local, { shares, attendance }, { weighs = 'rows', merge = undefined } = {}) {
  const weightOf = (worker) => (weighs === 'rows' ? shares.get(worker).count : 1);
  const totalOf = (workers) => workers.reduce((sum, worker) => sum + weightOf(worker), 0);
  const states = new Map();
  let [x, c] = [zeros, zeros];
  for (const workers of attendance) {
    const replies = workers.map((worker) => local({ x, c, rows: shares.get(worker).rows, state: states.get(worker) }));
    for (const [at, worker] of workers.entries()) states.set(worker, replies[at].state);
    const meanOf = (name) => {
      const vectors = replies.map((reply) => reply[name] ?? zeros);
      return (
        merge?.(vectors) ?? add(...vectors.map((vector, at) => [weightOf(workers[at]) / totalOf(workers), vector]))
      );
    };
    x = add([1, x], [1, meanOf('update')]);
    c = add([1, c], [totalOf(workers) / totalOf([...shares.keys()]), meanOf('change')]);
  }
  return { model: x, states };
}
