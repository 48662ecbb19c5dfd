/**
 * The causal slice of an explanation as one JSON object: what `orrery why --json` prints.
 *
 * Times are µs of virtual time, steps are named by the sequence number of their input in the trace, and texts are for
 * display. The caller adds the time at which the failure became certain, if requested.
 */
import type { ValueMap, Value } from '../../kernel/codec.ts';
import type { Explanation } from './explain.ts';
import { givenWords, observationWords } from './step-words.ts';

/** The graph; everything in it is plain data. */
export function whyGraph(explanation: Explanation, { scenario }: { readonly scenario: string }): ValueMap {
  const { verdict, finding, trace, ancestors, forgotten, facts, cut, calls, standstill, needs, story } = explanation;
  const graph = {
    scenario,
    verdict,
    trace,
    finding,
    ancestors,
    forgotten,
    facts,
    keys: cut.keys,
    steps: cut.steps.map((one) => ({
      ...one.step,
      reason: one.reason,
      given: givenWords(one),
      records: (one.detail?.records ?? []).map(({ kind, data }) => observationWords(kind, data)),
      saves: one.detail?.saves ?? [],
    })),
    edges: cut.edges,
    missing: cut.missing,
    strikes: cut.strikes,
    ...(calls && { calls }),
    standstill,
    needs,
    story,
    ...(explanation.contents && { contents: explanation.contents }),
    ...(explanation.merges && { merges: explanation.merges }),
  };
  return graph as unknown as Value as ValueMap;
}
