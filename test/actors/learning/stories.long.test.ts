/** The stories of whole trainings, each with all its seeds and moments: the quick tests tell them with the first. */
import { vi } from 'vitest';

vi.stubEnv('STORY_VARIANTS', 'all');
await import('./bootstrap-deaths.test.ts');
await import('./committee-checkpoints.test.ts');
await import('./committee-clients.test.ts');
await import('./committee-equivocation.test.ts');
await import('./committee-failures.test.ts');
await import('./committee-refusals.test.ts');
await import('./committee-review.test.ts');
await import('./committee-sharing.test.ts');
await import('./secure-sums.test.ts');
await import('./training-runs.test.ts');
