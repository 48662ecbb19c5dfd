/** What clients and servers observe. Nothing here holds a token or text of a request that a node's owner made. */
import type { Measure } from '../../authoring/protocols/define.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { RefusalReason } from './messages.ts';

/** A request is complete at an `end` token or at its `length`. The last three are failures. */
export const endings = ['end', 'length', 'cancelled', 'noRoute', 'noSecondOpinion', 'noProgress'] as const;
export type Ending = (typeof endings)[number];
export const isComplete = (end: Ending): boolean => end === 'end' || end === 'length';

/** A `worker` computes the tokens of a span as they come, and a `checker` computes them again. */
export type Duty = 'worker' | 'checker';
export type Dismissal = 'linkDown' | 'slow' | 'convicted' | 'dissent' | 'leaving' | 'unsigned' | RefusalReason;

type OfSpan = { request: string; from: number; to: number };

export type InferenceObservations = {
  'inference-begun': {
    request: string;
    promptTokens: number;
    tokensMax: number;
    prompt: string | null;
    expected: readonly number[] | null;
  };
  'inference-assigned': OfSpan & { server: NodeId; duty: Duty };
  'inference-replaced': OfSpan & { server: NodeId; reason: Dismissal };
  'inference-deferred': { request: string };
  'inference-split': OfSpan & { cuts: readonly number[] };
  'inference-disputed': OfSpan & { position: number; servers: readonly NodeId[] };
  'inference-convicted': OfSpan & { server: NodeId; reason: 'outvoted' | 'malformed' | 'inconsistent' };
  'inference-rolled-back': { request: string; tokens: number };
  'inference-token': { request: string; index: number; token: number | null };
  'inference-text': { request: string; index: number; texts: readonly string[] };
  'inference-ended': { request: string; end: Ending; words: string; tokens: number };
  'inference-timed': {
    request: string;
    firstTokenSeconds: number;
    longestPauseSeconds: number;
    tokensPerSecond: number;
  };
  'inference-batch': { from: number; to: number; steps: number; tokens: number };
  'inference-session-expired': { client: NodeId };
};

export const inferenceRecords: Readonly<Record<keyof InferenceObservations, string>> = {
  'inference-begun':
    'a client took a `request`; one of the scenario has its `prompt`, and the tokens `expected` of one machine',
  'inference-assigned': 'a client gave a `server` the `duty` of worker or checker for the layers `from` to before `to`',
  'inference-replaced': 'a client took the layers `from` to before `to` away from a `server`, for a `reason`',
  'inference-deferred': 'a client put a running `request` back into its queue, because the servers lack room for all',
  'inference-split': 'a client divided the layers `from` to before `to` at `cuts`, to fit the spans that servers hold',
  'inference-disputed': '`servers` disagreed about a `position` of a request',
  'inference-convicted': 'a client found that a `server` gave a false result, and does not use it again',
  'inference-rolled-back': 'a client dropped `tokens` that it had not released, because they came from a false result',
  'inference-token': 'a client released the token at an `index`; `token` is null for a request of its owner',
  'inference-text': 'the `texts` of the released tokens from an `index` on, for a request of the scenario',
  'inference-ended': 'a request came to its `end` after some `tokens`; `words` explain a failure',
  'inference-timed':
    'a complete request took `firstTokenSeconds`, paused for `longestPauseSeconds`, and gave `tokensPerSecond`',
  'inference-batch': 'a server computed several `steps` together',
  'inference-session-expired': 'a server dropped a session whose `client` had fallen silent',
};

const timingMeasure = (name: string, about: string, unit: string): Measure => ({
  name,
  about,
  unit,
  bounds: { min: 0 },
  kind: 'inference-timed',
  field: name,
});

export const inferenceMeasures: readonly Measure[] = [
  timingMeasure('firstTokenSeconds', 'Time from a request to its first released token.', 's'),
  {
    ...timingMeasure('longestPauseSeconds', 'Longest time between two released tokens of a request.', 's'),
    summary: 'largest',
  },
  timingMeasure('tokensPerSecond', 'Released tokens of a request, over its whole time.', 'tokens/s'),
];
