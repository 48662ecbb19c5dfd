/**
 * A time-out that only ends what hangs. It is below that of a test, so that the failure names the awaited condition.
 */
export const patienceMs = 500_000;

/** Options for `expect.poll`, `vi.waitFor` and `vi.waitUntil`, which otherwise give up after a second. */
export const patiently = { timeout: patienceMs };
