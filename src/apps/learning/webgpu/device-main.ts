/** The process that holds a WebGPU device for a node: the module that device-process.ts forks. */
import type { LocalTrainingResult } from '../../../ml/training/training.ts';
import type { FromDevice, ToDevice } from './device-process.ts';
import { HeldDevice } from './held-device.ts';
import { gpuOfNode } from './node-gpu.ts';

const say = (message: FromDevice): void => void process.send?.(message);
const answer = (given: string | LocalTrainingResult): void => say({ answer: given });
const fail = ({ message }: Error): void => say({ failure: message });

const device = new HeldDevice(gpuOfNode);
process.on('message', (message: ToDevice) =>
  message === 'alive' ? say(message) : device.train(message).then(answer, fail),
);
// An orderly exit would wait for a device that hangs.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
// The node alone decides when this process ends, although a terminal's signals reach its whole group.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
await device.open(fail).then(answer, fail);
