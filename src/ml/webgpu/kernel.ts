/**
 * Kernels in WGSL, written as text for one model, so that every size and address is a constant.
 *
 * One invocation computes one value, and none waits for another. All kernels have the same bindings.
 */

/**
 * The body runs once for each `at` below `count`; with `perSample`, once more for each `sample` of the step's batch.
 */
export interface Kernel {
  readonly count: number;
  readonly perSample: boolean;
  readonly body: string;
}

/**
 * The WGSL expression for an element, given that for its index. An element of a batch belongs to the variable `sample`.
 */
export type Values = (index: string | number) => string;

/**
 * The buffers that kernels may write, in the order of their bindings. The record of the step has the binding after
 * them.
 */
export const bufferNames = ['weights', 'gradients', 'moments', 'terms', 'batch', 'losses'] as const;
export type BufferName = (typeof bufferNames)[number];

/** A step's record begins with these fields, of four bytes each. Its `words` follow. */
export const stepCounts = ['samples', 'firstLoss'] as const;
export const stepFactors = ['rate', 'momentum', 'epsilon', 'decay', 'shrink', 'proximal'] as const;

const invocationsPerGroup = 64;
/** Devices take at most 65,535 workgroups in one dimension, so more of them are dispatched in rows. */
const groupsPerRow = 32_768;

const preamble = `
struct Step {
  ${stepCounts.map((name) => `${name}: u32,`).join(' ')} ${stepFactors.map((name) => `${name}: f32,`).join(' ')} words: array<u32>,
}
${bufferNames.map((name, binding) => `@group(0) @binding(${binding}) var<storage, read_write> ${name}: array<f32>;`).join('\n')}
@group(0) @binding(${bufferNames.length}) var<storage, read> now: Step;
fn power(x: f32) -> f32 { return exp(clamp(x, -30.0, 30.0)); }
fn logistic(x: f32) -> f32 { return 1.0 / (1.0 + power(-x)); }`;

/** A kernel with `count` invocations for each sample of the batch. */
export const forEachValue = (count: number, body: string): Kernel => ({ count, perSample: true, body });
/** A kernel with `count` invocations, whatever the size of the batch. */
export const forEach = (count: number, body: string): Kernel => ({ count, perSample: false, body });

/** Runs `body` for each `name` below `count`. */
export const loop = (name: string, count: number | string, body: string): string =>
  count === 1 ? `{ let ${name} = 0u; ${body} }` : `for (var ${name} = 0u; ${name} < ${count}; ${name}++) { ${body} }`;

/** WGSL that repeats `body` for each `sample` of the batch. */
export const overSamples = (body: string): string => loop('sample', 'now.samples', body);

export function shaderOf({ count, perSample, body }: Kernel): string {
  return `${preamble}
@compute @workgroup_size(${invocationsPerGroup}) fn main(@builtin(global_invocation_id) id: vec3u) {
  let invocation = id.y * ${groupsPerRow * invocationsPerGroup} + id.x;
  if (invocation >= ${count}${perSample ? ' * now.samples' : ''}) { return; }
  ${perSample ? `let sample = invocation / ${count}; let at = invocation % ${count};` : 'let at = invocation;'}
  ${body}
}`;
}

/** The grid of workgroups to dispatch for a batch of this size. */
export function workgroupsOf({ count, perSample }: Kernel, samples: number): readonly [x: number, y: number] {
  const groups = Math.ceil((count * (perSample ? samples : 1)) / invocationsPerGroup);
  return [Math.min(groups, groupsPerRow), Math.ceil(groups / groupsPerRow)];
}
