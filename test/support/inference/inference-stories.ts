/** Variations of a small network with three servers for each half of the tiny model. */
import { inferenceRun } from './inference-runs.ts';

export const server = (index: number): string => `layer-server-0${index}`;
const idsOf = (indices: readonly number[]): string => `[${indices.map(server).join(', ')}]`;

export const story = (set: readonly string[], seed = 1) =>
  inferenceRun('test/protocols/inference/two-halves.yaml', seed, set);

export const asking = (tokens: number): string =>
  `inference.requests=[{ at: 500ms, prompt: An orrery is, tokensMax: ${tokens} }]`;

export const wrapped = (adversary: string, ...indices: readonly number[]): string =>
  `wrap={ layer-server: { ids: ${idsOf(indices)}, as: ${adversary} } }`;

/** A fault that begins when the fifth token is released. */
export const midway = (effect: string): string =>
  `faults=[{ id: fault, at: { observe: inference-token, where: { index: 4 } }, ${effect} }]`;

export const killed = (...indices: readonly number[]): string => midway(`kill: { ids: ${idsOf(indices)} }`);

export const completes =
  'expect=[{ sometimes: inference-token }, { eventually: every request for tokens is completed }]';
export const pausesBriefly = completes.replace(']', ', { always: the next token comes within 2 s of a kill }]');
