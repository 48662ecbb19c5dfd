import { expect, onTestFinished, test, vi } from 'vitest';
import { BackendUnavailable } from '../../src/kernel/node/tasks.ts';
import { startBackend } from '../../src/ml/backend.ts';

test('the backend starts without any file', async () => {
  await expect(startBackend()).resolves.toBeUndefined();
});

test('without SIMD the backend says what to do', async () => {
  const validate = vi.spyOn(WebAssembly, 'validate').mockReturnValue(false);
  onTestFinished(() => validate.mockRestore());
  await expect(startBackend()).rejects.toThrow(BackendUnavailable);
  await expect(startBackend()).rejects.toThrow(/no WebAssembly SIMD.*training\.model to bowl/u);
});
