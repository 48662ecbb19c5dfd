/** Generates with a model that this process holds. Requests take turns token by token. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { generate } from '../../ml/language/generation.ts';
import { ModelRefused } from '../../ml/models/model-refused.ts';
import type { Transformer } from '../../ml/transformer/transformer.ts';
import { ApiError } from './api-error.ts';
import type { Generate } from './served-model.ts';

/** Generates with a model in this process, and yields to the event loop between steps. */
export function generateHere(transformer: Transformer, endTokens: readonly number[]): Generate {
  return async function* tokens(generation, signal) {
    try {
      for (const token of generate(transformer, { ...generation, endTokens })) {
        if (token !== null) yield token;
        await nextTurn();
        signal.throwIfAborted();
      }
    } catch (error) {
      throw error instanceof ModelRefused
        ? new ApiError('model_unavailable', `The model failed: ${error.message}.`)
        : error;
    }
  };
}
