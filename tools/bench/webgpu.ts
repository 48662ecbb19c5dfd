/**
 * Local training through WebGPU beside the WebAssembly kernels, on the device that this machine has. Without one there
 * is no figure.
 */
import { DeviceProcess } from '../../src/apps/learning/webgpu/device-process.ts';
import { DeviceFailure } from '../../src/ml/backend.ts';
import { drawDigits } from '../../src/ml/data/digits.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import { trainLocally } from '../../src/ml/training/local-training.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const models = [
  { name: 'softmax', inputs: 784, classes: 10 },
  { name: 'cnn', channels: 1, height: 28, width: 28, classes: 10 },
] as const;
const options = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch: 32, rate: 0.05, momentum: 0.9 };

/** The first call, which compiles, is not counted. */
async function ratesOf(samples: number, repeat: number, train: () => unknown): Promise<number[]> {
  const rates: number[] = [];
  while (rates.length <= repeat) {
    const beganMs = performance.now();
    await train();
    rates.push((1_000 * samples) / (performance.now() - beganMs));
  }
  return rates.slice(1);
}

export async function webGpuFigures(repeat: number): Promise<readonly Figure[]> {
  const device = new DeviceProcess();
  const figures: Figure[] = [];
  try {
    const name = await device.open(() => {});
    for (const model of firstIfTiny(models)) {
      const samples = model.name === 'cnn' ? 64 : bySize(1_024, 32);
      const [weights, data] = [firstWeights(model, 1), drawDigits(1, samples, 10).train];
      const ways = {
        [name]: () => device.train({ model, weights, data, options }),
        WebAssembly: () => trainLocally(model, weights, data, options),
      };
      for (const [way, train] of Object.entries(ways)) {
        const spread = spreadOf(await ratesOf(samples, repeat, train));
        figures.push({ name: 'webgpu', what: `${model.name} on ${way}`, unit: 'samples/s', digits: 0, spread });
      }
    }
  } catch (error) {
    if (!(error instanceof DeviceFailure)) throw error;
    process.stderr.write(`webgpu: ${error.message}\n`);
  } finally {
    device.release();
  }
  return figures;
}
