/** Which perplexity the result of a language model states. */
import { expect, test } from 'vitest';
import { makeResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { declaredEncoding } from '../../../../src/protocols/learning/training/site-shape.ts';

const encoding = declaredEncoding({ dataset: 'sites', model: 'mlp', sites: { columns: { note: 'text' } } });
const section = { sites: {}, aggregate: 'mean', rounds: 1, modelProvenance: { encoding: JSON.stringify(encoding) } };

// Two halves of the tokens have the perplexities 2 and 8. Their mean is 5, but all tokens together have √(2 × 8) = 4.
const loss = (Math.log(2) + Math.log(8)) / 2;

test.each([
  [{ sites: 2, loss, scoredTokens: 200 }, { perplexity: 5 }, 4],
  [{ sites: 2, loss, scoredTokens: 200 }, {}, 4],
  [{ sites: 2, loss }, { perplexity: 5 }, undefined],
  [{ sites: 2, scoredTokens: 200 }, { perplexity: 5 }, undefined],
  [{ sites: 1, loss }, { perplexity: 5 }, 5],
  [{ sites: 1, loss }, {}, 4],
  [{ sites: 0, loss }, { perplexity: 5 }, 5],
  [{ sites: 1 }, {}, undefined],
])("the figures %j and the trainer's metrics %j give the perplexity %s", (figures, own, perplexity) => {
  const evaluation = { round: 1, samples: 20, ...figures, metrics: { ...own, bleu: 0.5 } };
  const result = makeResult({ round: 1, evaluation, evaluators: [] }, section, { key: 'training' });
  const nearPerplexity = expect.closeTo(perplexity ?? Number.NaN, 9);
  expect(result.evaluation?.metrics).toEqual({ bleu: 0.5, perplexity: perplexity && nearPerplexity });
});
