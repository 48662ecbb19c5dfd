/**
 * The properties of inference. The expected tokens come from a loop over the whole model in one process, which shares
 * only the kernels with the servers: no task, cache key, chunk or batch.
 */
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import { isComplete, type Dismissal, type InferenceObservations } from './observations.ts';

const { property } = observing<InferenceObservations>();

/** `killedAt` is the first death since its last token. */
type Open = { client: NodeId; expected: readonly number[] | null; released: number; killedAt: Micros | null };
type Requests = { open: Record<string, Open>; ended: number; failure: string | null };

const deaths = ['world-killed', 'world-left'] as const;
const lifeKinds = ['inference-begun', 'inference-token', 'inference-ended'] as const;

function follow(
  requests: Requests,
  name: string,
  { node, kind, data, at }: ObservationOfKind<InferenceObservations>,
): void {
  const { open } = requests;
  if (kind === 'inference-begun') open[name] = { client: node, expected: data.expected, released: 0, killedAt: null };
  if (kind === 'inference-token' && name in open) {
    Object.assign(open[name]!, { released: open[name]!.released + 1, killedAt: null });
  }
  if (kind === 'inference-ended') {
    const { end, words } = data;
    delete open[name];
    requests.ended += 1;
    if (!isComplete(end) && end !== 'cancelled') requests.failure ??= `the ${name} failed: ${words}`;
  }
  if (deaths.some((death) => death === kind)) {
    for (const [other, request] of Object.entries(open)) {
      if (request.client === node) delete open[other];
      else if (request.released > 0 && kind === 'world-killed') request.killedAt ??= at;
    }
  }
}

type Judge = (
  observation: ObservationOfKind<InferenceObservations>,
  request: Open | undefined,
  requests: Requests,
) => PropertyOutcome | string;

/**
 * Follows the requests of living clients. `judge` sees them as they were before the observation; a text is a violation.
 */
function following(name: string, kind: Property['kind'], judge: Judge): Property<Requests> {
  return property({
    name,
    kind,
    watches: [...lifeKinds, ...deaths, 'world-run-ended'],
    start: () => ({ open: {}, ended: 0, failure: null }),
    observe(requests, observation) {
      const { node, data } = observation;
      const request = 'request' in data ? `request ${data.request} of ${node}` : '';
      const outcome = judge(observation, requests.open[request], requests);
      follow(requests, request, observation);
      return typeof outcome === 'string'
        ? violated(`the ${request} ${outcome}`, factOf(observation, outcome))
        : outcome;
    },
  });
}

const rightTokens = following(
  'every released token is what one machine computes',
  'always',
  ({ kind, data }, request) => {
    const expected = request?.expected ?? null;
    if (expected === null) return irrelevant;
    if (kind === 'inference-token') {
      const { index, token } = data;
      const right = expected[index] ?? 'none';
      return token === right ? satisfied : `got ${token} as its token ${index}, where one machine gives ${right}`;
    }
    if (kind !== 'inference-ended' || !isComplete(data.end)) return irrelevant;
    return request!.released === expected.length
      ? satisfied
      : `ended after ${request!.released} tokens of ${expected.length}`;
  },
);

const orderedTokens = following('tokens are released in order and once', 'always', ({ kind, data }, request) => {
  if (kind !== 'inference-token') return irrelevant;
  if (request === undefined) return 'got a token after its end';
  return data.index === request.released ? satisfied : `got its token ${data.index} after ${request.released} tokens`;
});

const pauseUsMax = 2_000_000;

const shortPause = following('the next token comes within 2 s of a kill', 'always', ({ kind, at }, request) => {
  const killedAt = request?.killedAt ?? null;
  if (killedAt === null || !lifeKinds.some((lifeKind) => lifeKind === kind)) return irrelevant;
  return at - killedAt <= pauseUsMax
    ? satisfied
    : `had no token for ${((at - killedAt) / 1e6).toFixed(2)} s after a kill`;
});

const atTheEnd = (name: string, { mayFail }: { readonly mayFail: boolean }) =>
  following(name, 'eventually', ({ kind }, _, { open, ended, failure }) => {
    if (kind !== 'world-run-ended') return irrelevant;
    const [first] = Object.keys(open).sort();
    if (first !== undefined) return { ...unmet, because: `the ${first} stands at ${open[first]!.released} tokens` };
    if (ended === 0) return { ...unmet, because: 'no request ended' };
    return mayFail || failure === null ? satisfied : { ...unmet, because: failure };
  });

const justConvictions: Property<Record<NodeId, true>> = property({
  name: 'only Byzantine servers are convicted',
  kind: 'always',
  watches: ['world-adversary-started', 'inference-convicted'],
  start: () => ({}),
  observe(byzantine, observation) {
    if (observation.kind === 'world-adversary-started') {
      byzantine[observation.node] = true;
      return irrelevant;
    }
    const { server, reason } = observation.data;
    if (server in byzantine) return satisfied;
    return violated(`the honest ${server} was convicted`, factOf(observation, `convicted ${server} as ${reason}`));
  },
});

const sometimesReplaced = (name: string, reason: Dismissal) =>
  sometimesObserved(name, 'inference-replaced', (data) => data['reason'] === reason);

export const inferenceInvariants: readonly Property[] = [rightTokens, orderedTokens, justConvictions];

export const inferencePhrases: readonly Property[] = [
  atTheEnd('every request for tokens ends', { mayFail: true }),
  atTheEnd('every request for tokens is completed', { mayFail: false }),
  shortPause,
  sometimesReplaced('a dead server was replaced', 'linkDown'),
  sometimesReplaced('a slow server was replaced', 'slow'),
  sometimesReplaced('a server handed over its layers', 'leaving'),
  sometimesObserved('a Byzantine server was convicted', 'inference-convicted'),
];
