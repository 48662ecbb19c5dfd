/** Searches the model of examples/secure-sum.ts. */
import secureSum from '../../examples/secure-sum.ts';
import { BreadthFirst } from '../../src/checker/breadth-first.ts';
import { wholeExploration } from '../../src/checker/exploration.ts';
import { defaultsOf } from '../../src/checker/model-file.ts';

export type Values = Partial<Parameters<typeof secureSum.build>[0]>;

/** Visits every state, also beyond a violation. */
export function search(values: Values): { states: number; violated: string[]; isUnmasked: boolean } {
  const model = secureSum.build({ ...defaultsOf(secureSum.parameters), ...values } as Required<Values>);
  const exploration = new BreadthFirst(model, { ...wholeExploration, stopAtViolation: false });
  while (!exploration.advance(100_000));
  const { found, visited } = exploration;
  const violated = found
    .filter(({ kind }) => kind === 'violation')
    .map(({ property }) => property)
    .sort();
  return { states: visited.count, violated, isUnmasked: found.some(({ kind }) => kind === 'witness') };
}
