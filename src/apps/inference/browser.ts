/** The system `inference` in a web page, which has only the tiny language model. */
import { modelRequestOf } from '../../ml/transformer/model-names.ts';
import type { BrowserServices } from '../../scenario/services.ts';
import { tinyModelFile } from './language-models/tiny-model.ts';

export const services: BrowserServices = {
  bundledFile(name) {
    const request = modelRequestOf(name);
    return request?.model === 'tiny' ? () => tinyModelFile(request.precision) : undefined;
  },
};
