/** Runs where ORRERY_TEST_MODELS names a folder with the real models. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { openModel, type LanguageModel } from '../../../../src/apps/inference/language-models/open-model.ts';
import { generate } from '../../../../src/ml/language/generation.ts';
import { greedy } from '../../../../src/ml/transformer/sampling.ts';
import { Transformer } from '../../../../src/ml/transformer/transformer.ts';
import { agreementOf, realModels, referenceOf } from '../../../support/inference/reference-logits.ts';

const folder = process.env['ORRERY_TEST_MODELS'];

describe.skipIf(folder === undefined).each(realModels)('%s (needs ORRERY_TEST_MODELS)', (name) => {
  const reference = referenceOf(name);
  const open = (): Promise<LanguageModel> => openModel(join(folder!, name), { environment: {} });

  it('tokenizes texts and chats, and continues them, as transformers does', async () => {
    const { shape, tokenizer, endTokens, weights } = await open();
    expect(reference.texts.map(([text]) => [text, tokenizer.encode(text)])).toEqual(reference.texts);
    expect(tokenizer.hasChatTemplate ? tokenizer.encodeChat(reference.chat![0]) : undefined).toEqual(
      reference.chat?.[1],
    );
    const [prompt, generated] = reference.greedy;
    const model = new Transformer(shape, 'float32', await weights('float32'));
    const steps = [...generate(model, { prompt, tokensMax: generated.length, sampling: greedy, endTokens })];
    expect(steps.filter((token) => token !== null)).toEqual(generated);
  });

  it('has the logits of transformers in float32', async () => {
    const { largestError, perplexity } = await agreementOf(await open(), 'float32', reference);
    expect(largestError).toBeLessThan(1e-3);
    expect(perplexity).toBeCloseTo(reference.perplexity, 2);
  });

  it('has a perplexity within 2 % of that in int8', async () => {
    const { perplexity } = await agreementOf(await open(), 'int8', reference);
    expect(Math.abs(perplexity / reference.perplexity - 1)).toBeLessThan(0.02);
  });
});
