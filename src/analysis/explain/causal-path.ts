/**
 * The events of an explanation after which random draws may be reseeded: its steps and the faults among them, in order.
 */
import type { Explanation } from './explain.ts';
import type { PathEvent } from './inevitable.ts';
import { givenWords } from './step-words.ts';

/** The causal path, each event once, up to the moment at which the failure showed. */
export function causalPath({ cut, finding }: Pick<Explanation, 'cut' | 'finding'>): PathEvent[] {
  const steps = cut.steps.map((one) => {
    const { sequence, at, node } = one.step;
    return { sequence, at, node, words: givenWords(one) };
  });
  const strikes = cut.strikes.map(({ at, node, fault }) => ({ sequence: null, at, node, words: `fault ${fault}` }));
  const number = ({ sequence }: PathEvent): number => sequence ?? -1;
  const events: PathEvent[] = [...steps, ...strikes].filter(({ at }) => at <= finding.at);
  return events.sort((a, b) => a.at - b.at || number(a) - number(b));
}
