import { describe, expect, it, vi } from 'vitest';
import { drawDigits } from '../../../../src/ml/data/digits.ts';
import { forEach, workgroupsOf } from '../../../../src/ml/webgpu/kernel.ts';
import { caseOf, vectors } from '../../../ml/models/random-layers.ts';
import { hasSwiftShader } from '../../../support/learning/swiftshader.ts';
import { expectAgreement, suiteDevice } from './agreement.ts';

const { data } = caseOf([]);
const mlp = { name: 'mlp', inputs: 12, hidden: 7, classes: 3 } as const;
const wave = (size: number): Float32Array => Float32Array.from({ length: 115 }, (_, at) => size * (1.1 + Math.sin(at)));

describe.skipIf(!hasSwiftShader)(
  'training through WebGPU agrees with WebAssembly within rounding (needs SwiftShader)',
  () => {
    const device = suiteDevice();

    it.each([
      ['SGD', { momentum: 0 }],
      ['momentum and weight decay', { weightDecay: 0.1 }],
      ['Adam with weight decay', { optimizer: 'adam', weightDecay: 0.1 }],
      ['AdamW', { optimizer: 'adamw', weightDecay: 0.1 }],
      ["FedProx's term", { proximal: 2 }],
      ["SCAFFOLD's correction", { correction: wave(0.1) }],
      ['a clipped gradient', { gradientNormMax: 0.05, weightDecay: 0.1, correction: wave(0.1) }],
      ['carried velocities', { carried: { moments: [wave(0.1)], steps: 3 } }],
      ["Adam's carried state", { optimizer: 'adam', carried: { moments: [wave(0.01), wave(0.001)], steps: 3 } }],
    ] as const)('for an mlp with %s', (_, change) => expectAgreement(device(), mlp, data, change));

    it('for softmax regression on pixels, with a batch larger than the shard', () =>
      expectAgreement(device(), { name: 'softmax', inputs: 784, classes: 10 }, drawDigits(1, 10, 10).train));

    it('for an mlp that predicts numbers', () => expectAgreement(device(), mlp, caseOf([], vectors, 'mse').data));

    it('over several submissions, and reads back only at the end', async () => {
      const read = vi.spyOn(device(), 'read');
      await expectAgreement(device(), mlp, data, { epochs: 90, rate: 0.002 });
      expect(read).toHaveBeenCalledTimes(2);
      read.mockRestore();
    });

    it('and a faulty kernel or a buffer beyond the limit is an error, not a wrong result', async () => {
      await expect(device().pipelineOf(forEach(1, 'unknown();'))).rejects.toThrow(/^the device reported an error: /u);
      expect(() => device().storage('batch', 2 ** 40)).toThrow(
        /^the buffer "batch" needs 1,048,576 MiB, and the device allows \S+ MiB: /u,
      );
    });
  },
);

it('dispatches more workgroups than a device takes in one dimension in rows', () => {
  expect(workgroupsOf(forEach(65, ''), 9)).toEqual([2, 1]);
  expect(workgroupsOf(forEach(16_000_000, ''), 9)).toEqual([32_768, 8]);
});
