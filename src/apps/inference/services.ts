/** The language models of the system `inference`, in Node. */
import { modelRequestOf } from '../../ml/transformer/model-names.ts';
import type { SystemServices } from '../../scenario/services.ts';

export const services: SystemServices = {
  dataSource(name) {
    const request = modelRequestOf(name);
    if (request === undefined) return undefined;
    return {
      kind: 'model',
      name: request.model,
      isShipped: request.model === 'tiny',
      async read(attachesWeights, places) {
        const { readModelFile } = await import('./language-models/model-data-file.ts');
        return readModelFile(name, attachesWeights, places);
      },
    };
  },
};
