/** Which errors are trouble of the real machine. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { findAbort, findTroubleInOutput } from '../../../src/kernel/verdicts/aborts.ts';

test.each([
  ['OSError: [Errno 28] No space left on device', 'disk'],
  ['Error: EMFILE: too many open files, open', 'openFiles'],
  ['MemoryError', 'memory'],
  ['torch.OutOfMemoryError: CUDA out of memory.', 'memory'],
  ['fatal error: runtime: out of memory', 'memory'],
  ['out of memory', 'memory'],
  ["AttributeError: module 'torch' has no attribute 'OutOfMemoryError'", undefined],
  ['RuntimeError: simulated out of memory', undefined],
  ['AssertionError: too many open files', undefined],
])('%s: %s', (output, code) => {
  expect(findTroubleInOutput(output)).toBe(code);
});

test.each([
  [2 ** 34, undefined],
  [2 ** 20, 'memory'],
])('a failed allocation on a machine with %d free bytes: %s', (freeBytes, code) => {
  const error = new RangeError('Array buffer allocation failed');
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal('ArrayBuffer', function allocate(byteLength: number) {
    if (byteLength > freeBytes) throw error;
    return { byteLength };
  });
  expect(findAbort(error)?.code).toBe(code);
});
