import { describe, expect, it } from 'vitest';
import { drawDigits } from '../../../../src/ml/data/digits.ts';
import { layerKinds } from '../../../../src/ml/models/layer-words.ts';
import { layersOf } from '../../../../src/ml/models/layers.ts';
import { caseOf, randomCase } from '../../../ml/models/random-layers.ts';
import { hasSwiftShader } from '../../../support/learning/swiftshader.ts';
import { expectAgreement, suiteDevice } from './agreement.ts';

const cases = [0, 1, 4, 5, 6, 8, 12, 14, 17].map((seed) => randomCase(seed, 0.3));

it('the drawn models have every kind of layer and every loss', () => {
  expect(new Set(cases.flatMap(({ model }) => layersOf(model).map(({ kind }) => kind)))).toEqual(new Set(layerKinds));
  expect(new Set(cases.map(({ model }) => model.loss)).size).toBe(4);
});

describe.skipIf(!hasSwiftShader)(
  'training through WebGPU agrees with WebAssembly within rounding (needs SwiftShader)',
  () => {
    const device = suiteDevice();

    it.each(cases.map((one) => [one.model.layers.join(', '), one] as const))('for %s', (_, { model, data }) =>
      expectAgreement(device(), model, data),
    );

    it('for the cnn', () => {
      const cnn = { name: 'cnn', channels: 1, height: 28, width: 28, classes: 10 } as const;
      return expectAgreement(device(), cnn, drawDigits(1, 10, 10).train, { batch: 6 });
    });

    it('for a model that begins without weights, and whose running statistics AdamW must leave alone', () => {
      const { model, data } = caseOf(['dropout 0.2', 'batchnorm', 'dense 3']);
      return expectAgreement(device(), model, data, { optimizer: 'adamw', weightDecay: 0.5 });
    });
  },
);
