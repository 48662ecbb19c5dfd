/**
 * What tests may need of the operating system. `ORRERY_TEST_PLATFORM=darwin` or `win32` skips what that system would.
 * test/tidy/platform-rules.ts finds tests that use a feature without asking for it.
 */
import { TestRunner } from 'vitest';

const platform = process.env['ORRERY_TEST_PLATFORM'] ?? process.platform;
const isLinux = platform === 'linux';
const isPosix = platform !== 'win32';

const features = {
  loopbackRange: { isPresent: isLinux, reason: 'needs loopback addresses besides 127.0.0.1, as Linux has' },
  linux: { isPresent: isLinux, reason: 'needs Linux, for /proc, its devices, its system calls or GNU tools' },
  shell: { isPresent: isPosix, reason: 'needs a POSIX shell and its tools' },
  fileModes: { isPresent: isPosix, reason: 'needs POSIX file modes' },
  signals: { isPresent: isPosix, reason: 'needs POSIX signals' },
} as const;

/** Something that not every operating system has. */
export type Feature = keyof typeof features;

/** Whether this system has the feature. */
export const platformHas = (feature: Feature): boolean => features[feature].isPresent;

/** Runs some assertions of a test only where the feature is present. The rest of the test runs everywhere. */
export function checkWith<Result>(feature: Feature, check: () => Result): Result | undefined {
  return platformHas(feature) ? check() : undefined;
}

/** Skips the running test, with the reason, if the feature is missing. Not for concurrent tests. */
export function skipWithout(feature: Feature): void {
  TestRunner.getCurrentTest()?.context.skip(!platformHas(feature), features[feature].reason);
}
