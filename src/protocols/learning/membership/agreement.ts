/**
 * The property that bootstraps come to agree on which nodes are present, judged from the views that they report.
 *
 * Bootstraps learn of a change at different moments, so what matters is how long they differ: the property holds for a
 * run at whose end they agree, or have differed for no more than a few exchanges, and in which at least two of them
 * once held the same view with a node in it. A bootstrap that was killed, or reported nothing for a few exchanges, does
 * not count until it reports again. A network in which nodes join or leave faster than bootstraps exchange may never
 * show two equal views.
 */
import { inIdOrder } from '../../../kernel/ids.ts';
import {
  irrelevant,
  observing,
  satisfied,
  unmet,
  type Fact,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { MembershipData } from './observations.ts';

const { property } = observing<MembershipData>();

/** This many exchanges may pass until bootstraps agree again, and until a silent one no longer counts. */
const exchangesOfGrace = 5;

/** The view that a bootstrap reported last. */
type Held = { present: number; digest: string; graceUs: Micros; sequence: number; at: Micros };
type Agreement = {
  held: { [bootstrap: string]: Held };
  /** Whether at least two bootstraps once held the same view with a node in it. */
  everAgreed: boolean;
  /** Since when they differ; null while they agree. */
  differSinceUs: Micros | null;
};

/** Bootstraps that still count, in id order. */
function listCountingBootstraps({ held }: Agreement, nowUs: Micros): readonly string[] {
  return inIdOrder(Object.keys(held)).filter((node) => nowUs - held[node]!.at <= held[node]!.graceUs);
}

/** Notes whether those that count agree now. */
function updateDisagreement(state: Agreement, nowUs: Micros): void {
  const views = listCountingBootstraps(state, nowUs).map((node) => state.held[node]!);
  const agree = views.every(({ digest }) => digest === views[0]!.digest);
  state.differSinceUs = agree ? null : (state.differSinceUs ?? nowUs);
  if (agree && views.length > 1 && views[0]!.present > 0) state.everAgreed = true;
}

function take(state: Agreement, observation: ObservationOfKind<MembershipData, 'view-held'>): void {
  const { node, sequence, at, data } = observation;
  const { present, digest, everyUs } = data;
  state.held[node] = { present, digest, graceUs: exchangesOfGrace * everyUs, sequence, at };
}

/** The outcome at the end of the run. */
function conclude(state: Agreement, nowUs: Micros): PropertyOutcome {
  const nodes = listCountingBootstraps(state, nowUs);
  const facts: readonly Fact[] = nodes.map((node) => {
    const { sequence, at, present, digest } = state.held[node]!;
    return { sequence, at, node, words: `${node} counted ${present} nodes as present, digest ${digest}` };
  });
  if (!state.everAgreed) {
    return { ...unmet, because: 'no two bootstraps ever counted the same nodes as present', facts };
  }
  if (state.differSinceUs === null) return satisfied;
  const differUs = nowUs - state.differSinceUs;
  const graceUs = nodes.reduce((longest, node) => Math.max(longest, state.held[node]!.graceUs), 0);
  if (differUs <= graceUs) return satisfied;
  const because = `for ${Math.floor(differUs / 1_000_000)} s bootstraps have differed on who is present`;
  return { ...unmet, because, facts };
}

/** Live bootstraps hold the same view, except for short periods. */
export const bootstrapsAgree: Property<Agreement> = property({
  name: 'bootstraps agree on who is there',
  kind: 'eventually',
  // The judge emits `world-run-ended` itself; the property is undecided until then.
  watches: ['view-held', 'world-killed', 'world-run-ended'],
  start: () => ({ held: {}, everAgreed: false, differSinceUs: null }),
  observe(state, observation) {
    if (observation.kind === 'view-held') take(state, observation);
    if (observation.kind === 'world-killed') delete state.held[observation.node];
    updateDisagreement(state, observation.at);
    return observation.kind === 'world-run-ended' ? conclude(state, observation.at) : irrelevant;
  },
});
