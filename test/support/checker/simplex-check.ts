/** Checks of examples/simplex.ts. */
import simplex from '../../../examples/simplex.ts';
import { wholeExploration } from '../../../src/checker/exploration.ts';
import { ModelCheck } from '../../../src/checker/model-check.ts';

type Values = Parameters<typeof simplex.build>[0];

export const simplexModel = (values: Partial<Values>) =>
  simplex.build({ views: 2, byzantineLeads: 0, restarts: false, states: 'votes', plant: 'none', ...values });

/** `pass` means that every state was visited, each `always` holds and each `sometimes` was seen. */
export function checkSimplex(values: Partial<Values>, statesMax: number = Infinity) {
  const model = simplexModel(values);
  const check = new ModelCheck(model, 'bfs', {
    ...wholeExploration,
    statesMax,
    symmetry: model.symmetry !== undefined,
  });
  while (!check.advance(100_000));
  if (check.crash !== null) throw check.crash.error;
  const broken = check.verdicts().find(({ kind, verdict }) => kind === 'always' && verdict === 'fails');
  const path = broken?.path?.steps.map(({ action }) => model.actionText(action));
  return { outcome: check.outcome(), unique: check.exploration.visited.count, broken: broken?.property, path };
}
