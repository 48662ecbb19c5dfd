/** The terms that `minimize` can add to every gradient: those of SCAFFOLD, FedProx and their relatives. */
import { describeValue, isObject } from '../../kernel/user-code/user-calls.ts';
import { addTerms, checkTensors, findShapeDifference, mapNamed, type Named, type PlainTensor } from './tensors.ts';

/** Each step follows the gradient + `correction` + `near.strength` · (weights − `near.weights`). */
export interface GradientTerms<Tensor = PlainTensor> {
  /** Null stands for zeros. */
  readonly correction?: Named<Tensor> | null | undefined;
  readonly near?: { readonly weights: Named<Tensor>; readonly strength: number } | undefined;
}

/** The same terms as the optimisers know them: a constant, and a pull towards the weights at the start. */
export interface CheckedTerms {
  readonly correction: Named | undefined;
  readonly proximal: number;
}

function checkShaped(given: unknown, what: string, start: Named): Named {
  const tensors = checkTensors(given, what);
  const listShapes = (named: Named) => mapNamed(named, ({ shape }) => shape);
  const difference = findShapeDifference(listShapes(tensors), listShapes(start), 'the first argument of minimize');
  if (difference !== undefined) throw new Error(`${what} has ${difference}`);
  return tensors;
}

/** A pull towards any point p is one towards the start w₀, and a constant: λ(w − p) = λ(w − w₀) + λ(w₀ − p). */
export function checkTerms({ correction = null, near }: GradientTerms, start: Named): CheckedTerms {
  const constant = correction === null ? undefined : checkShaped(correction, 'correction', start);
  if (near === undefined) return { correction: constant, proximal: 0 };
  if (!isObject(near) || !Number.isFinite(near.strength) || near.strength < 0) {
    throw new Error(`near is ${describeValue(near)}: write { weights, strength }, with a strength from 0`);
  }
  const { strength } = near;
  const point = checkShaped(near.weights, 'near.weights', start);
  return { correction: addTerms([strength, start], [-strength, point], constant ?? null), proximal: strength };
}

/** Adds the terms to the gradients at `weights`. A tensor without a gradient gets none, so it stays as it is. */
export function addGradientTerms(
  gradients: Named,
  { correction, proximal }: CheckedTerms,
  { start, weights }: { readonly start: Named; readonly weights: Named },
): Named {
  if (correction === undefined) return gradients;
  return mapNamed(checkTensors(gradients, 'the gradients of a step'), (gradient, name) => {
    // The step refuses such a gradient, with its reason.
    if (!Object.hasOwn(start, name) || gradient.shape.join() !== start[name]!.shape.join()) return gradient;
    const pick = (named: Named): Named => ({ [name]: named[name]! });
    const pull =
      proximal === 0
        ? []
        : ([
            [proximal, pick(weights)],
            [-proximal, pick(start)],
          ] as const);
    return addTerms({ [name]: gradient }, pick(correction), ...pull)[name]!;
  });
}
