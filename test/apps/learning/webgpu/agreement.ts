/** Compares a training on SwiftShader with the same training on the WebAssembly kernels. */
import { afterAll, beforeAll, expect } from 'vitest';
import { TrainingDevice } from '../../../../src/apps/learning/webgpu/device.ts';
import { trainOnDevice } from '../../../../src/apps/learning/webgpu/training.ts';
import type { Dataset } from '../../../../src/ml/data/dataset.ts';
import { firstWeights } from '../../../../src/ml/models/first-weights.ts';
import { trainLocally } from '../../../../src/ml/training/local-training.ts';
import type { LocalTrainingOptions } from '../../../../src/ml/training/training.ts';
import type { DeviceModel } from '../../../../src/ml/webgpu/step-plan.ts';
import { swiftShaderGpu } from '../../../support/learning/swiftshader.ts';

/** With 29 samples the last batch of an epoch has one. */
export const usual: LocalTrainingOptions = {
  seed: 1,
  worker: 'worker-00',
  round: 2,
  epochs: 2,
  batch: 14,
  rate: 0.02,
  momentum: 0.9,
};

export const distance = (a: Float32Array, b: Float32Array): number =>
  a.reduce((largest, value, at) => Math.max(largest, Math.abs(value - b[at]!)), 0);

/** A device for the tests of a suite. */
export function suiteDevice(): () => TrainingDevice {
  let device: TrainingDevice;
  beforeAll(async () => {
    device = new TrainingDevice(await (await swiftShaderGpu().requestAdapter())!.requestDevice(), (answer) => answer);
  });
  afterAll(() => device.gpu.destroy());
  return () => device;
}

/** The weights differ by less than a thousandth of how far they moved. */
export async function expectAgreement(
  device: TrainingDevice,
  model: DeviceModel,
  data: Dataset,
  change: Partial<LocalTrainingOptions> = {},
): Promise<void> {
  const [start, options] = [firstWeights(model, 1), { ...usual, ...change }];
  const [exact, found] = [
    trainLocally(model, start, data, options),
    await trainOnDevice(device, model, start, data, options),
  ];
  expect(start.length).toBeLessThan(10_000);
  expect(distance(found.weights, exact.weights)).toBeLessThan(distance(exact.weights, start) / 1_000);
  expect(found.steps).toBe(exact.steps);
  for (const figure of ['loss', 'lossRms', 'accuracy'] as const) {
    expect(found[figure], figure).toBeCloseTo(exact[figure], 4);
  }
  expect(found.carried?.steps).toBe(exact.carried?.steps);
  for (const [place, moment] of (exact.carried?.moments ?? []).entries()) {
    expect(distance(found.carried!.moments[place]!, moment)).toBeLessThan(1e-5);
  }
}
