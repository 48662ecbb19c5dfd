/** What users' code prints in this process, and the warnings about it. */
import { onTestFinished, vi } from 'vitest';
import { labelUserLogs } from '../../src/platform/user-logs.ts';

/** Collects standard error until the end of the test, and returns the function that reads it. */
export function capturePrinted(): () => string {
  labelUserLogs();
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  return () => write.mock.calls.map(([text]) => String(text)).join('');
}
