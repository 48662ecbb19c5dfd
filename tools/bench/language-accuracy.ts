/**
 * How far real language models are from `transformers` in each precision, on 192 tokens. ORRERY_TEST_MODELS names their
 * folder.
 */
import { join } from 'node:path';
import { openModel } from '../../src/apps/inference/language-models/open-model.ts';
import { precisions } from '../../src/ml/transformer/shape.ts';
import { agreementOf, realModels, referenceOf } from '../../test/support/inference/reference-logits.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

export async function languageAccuracyFigures(): Promise<readonly Figure[]> {
  const folder = process.env['ORRERY_TEST_MODELS'];
  if (folder === undefined) {
    throw new Error(`ORRERY_TEST_MODELS must name a folder that has ${realModels.join(' and ')}`);
  }
  const figures: Figure[] = [];
  const add = (what: string, digits: number, value: number): void => {
    figures.push({ name: 'language-accuracy', what, unit: '', digits, spread: spreadOf([value]) });
  };
  for (const name of firstIfTiny(realModels)) {
    const [model, reference] = [await openModel(join(folder, name), { environment: {} }), referenceOf(name)];
    const tokens = bySize(reference.tokens, reference.tokens.slice(0, 4));
    add(`${name}, perplexity in transformers`, 3, reference.perplexity);
    for (const precision of firstIfTiny(precisions)) {
      const { largestError, perplexity } = await agreementOf(model, precision, { ...reference, tokens });
      add(`${name}, perplexity in ${precision}`, 3, perplexity);
      add(`${name}, largest logit error in ${precision}`, 5, largestError);
    }
  }
  return figures;
}
