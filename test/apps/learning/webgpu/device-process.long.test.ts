import { ChildProcess } from 'node:child_process';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DeviceProcess } from '../../../../src/apps/learning/webgpu/device-process.ts';
import { silenceMsMax } from '../../../../src/apps/learning/webgpu/held-device.ts';
import { firstWeights } from '../../../../src/ml/models/first-weights.ts';
import { caseOf } from '../../../ml/models/random-layers.ts';
import { hasSwiftShader, useSwiftShader } from '../../../support/learning/swiftshader.ts';
import { usual } from './agreement.ts';

describe.skipIf(!hasSwiftShader)('the process of a device (needs SwiftShader)', () => {
  it('is given up and killed when it is blocked in the middle of a training', async () => {
    useSwiftShader();
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
    const [listened, lost, device] = [vi.spyOn(ChildProcess.prototype, 'on'), vi.fn<() => void>(), new DeviceProcess()];
    onTestFinished(() => {
      device.release();
      listened.mockRestore();
      vi.useRealTimers();
    });
    expect(await device.open(lost)).toBe('google swiftshader');
    const child = (listened.mock.contexts as ChildProcess[]).find(({ spawnargs }) =>
      spawnargs.join().includes('device-main'),
    )!;
    const { model, data } = caseOf(['dense 3']);
    const training = { model, data, weights: firstWeights(model, 1), options: usual };
    expect(await device.train(training)).toMatchObject({ steps: 6 });

    child.kill('SIGSTOP');
    const blocked = device.train(training);
    vi.advanceTimersByTime(2 * silenceMsMax);
    await expect(blocked).rejects.toThrow('the device did not answer for 60 s');
    expect(lost).toHaveBeenCalledOnce();
    expect(await new Promise((exited) => child.once('exit', (_, signal) => exited(signal)))).toBe('SIGKILL');
  });

  it('is a failure of the device if the system refuses to start it', async () => {
    useSwiftShader({ TOO_LONG: 'x'.repeat(4_000_000) });
    const failure = { name: 'DeviceFailure', message: 'the process of the device could not be started: spawn E2BIG' };
    await expect(new DeviceProcess().open(() => {})).rejects.toMatchObject(failure);
  });
});
