/** Small trainings by a user's own roles, and the same by the built-in roles. */
import { join } from 'node:path';
import { protocol, role } from 'orrery';
import { learning } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { floatsOfBytes } from '../../../../src/ml/floats.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';

const training = { dataset: 'csv:rows.csv', model: 'softmax', rounds: 3 };
const folder = import.meta.dirname;
const flat = join(folder, 'flat.ts');

/** The scenario of flat.ts. `words.training` is added to a small training. */
export const flatScenario = (words = {}) => ({
  name: 'flat',
  roles: { server: flat, device: flat },
  nodes: { server: 1, device: 7 },
  expect: [{ sometimes: 'round-finished' }],
  ...words,
  training: { ...training, ...words.training },
});

export const runFlat = (words = {}, options = {}) => runScenario(flatScenario(words), { folder, ...options });

/** The same training by one aggregator, which waits for every worker. */
export function runBuiltIn(words = {}) {
  const nodes = { bootstrap: 1, aggregator: 1, worker: 7, client: 1 };
  const scenario = { name: 'built-in', nodes, expect: [{ eventually: 'training finished' }], ...words };
  return runScenario({ ...scenario, training: { ...training, quorum: '100%', ...words.training } }, { folder });
}

/** Runs two learners of one role with these parts. They have the test rows too. */
export function runLoners(parts, words = {}) {
  const silent = learning(protocol('silent', { messages: {} }), { learners: 'loner' });
  const roles = [role('loner', { protocol: silent, concludes: true, ...parts })];
  const scenario = { name: 'loners', nodes: { loner: 2 }, expect: [{ sometimes: 'job-done' }], ...words };
  return runScenario({ ...scenario, training: { ...training, ...words.training } }, { folder, roles });
}

/**
 * Runs one learner with some jobs of its own, and gives the events of its jobs. `on` may start further jobs. The node
 * finishes after `count` events.
 */
export async function runOwnJobs({ jobs, start, on = {}, count = 1 }, words = {}, inFolder = folder) {
  const events = [];
  const own = jobs.filter(({ definition }) => !definition.isPredictor).map(({ definition }) => definition.name);
  const note = (type) => (data, node) => {
    events.push({ type, ...data });
    on[type]?.(data, node);
    node.set({ seen: node.state.seen + 1 });
    if (node.state.seen === count) node.finish();
  };
  const types = [...own, 'trained', 'fitted', 'merged', 'evaluated', 'delivered', 'jobFailed'];
  const alone = learning(protocol('alone', { messages: {} }), { learners: 'loner', jobs });
  const handlers = Object.fromEntries(types.map((type) => [type, note(type)]));
  const roles = [role('loner', { protocol: alone, concludes: true, state: { seen: 0 }, start, on: handlers })];
  const scenario = { name: 'alone', nodes: { loner: 1 }, expect: [{ sometimes: 'job-done' }], ...words };
  const options = { folder: inFolder, roles };
  const run = await runScenario({ ...scenario, training: { ...training, ...words.training } }, options);
  return { run, events };
}

export const first = (node) => node.options.training.firstWeights;

export const modelOf = ({ execution }) => execution.outcome.modelHash;
export const resultOf = ({ execution }) => execution.outcome.result.document;
export const dataOf = ({ observations }, kind: string) =>
  observations.filter((one) => one.kind === kind).map(({ data }) => data);

/** The weights in a model's file. They are its last bytes. */
export function weightsIn(file: Uint8Array): Float32Array {
  const headerBytes = Number(new DataView(file.buffer, file.byteOffset).getBigUint64(0, true));
  return floatsOfBytes(file.slice(8 + headerBytes));
}

export const weightsOf = ({ execution }) => weightsIn(execution.outcome.modelFile);

export const distanceOf = (a: ArrayLike<number>, b: ArrayLike<number>): number =>
  Math.max(...Array.from(a, (value, index) => Math.abs(value - b[index]!)));

/** The tensors of a model's file, as lists by name. */
export const tensorsIn = (file: Uint8Array) =>
  Object.fromEntries(readSafetensors(file).tensors.map(({ name, values }) => [name, [...values]]));

/** A tensor of one axis, or of the given shape. */
export const tensor = (values: number[], shape = [values.length]) => ({ shape, values: Float32Array.from(values) });
