/** For tests that copy a run away from its project, which makes its code foreign. */
import { onTestFinished, vi } from 'vitest';

/** Allows the code of all runs in this process, until the end of the test. */
export function trustRuns(): void {
  vi.stubEnv('ORRERY_TRUST_RUN', '1');
  onTestFinished(() => void vi.unstubAllEnvs());
}
