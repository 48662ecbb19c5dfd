/** What a section tells a hunt: the keys that it may vary, and the failures that it should accept. Types only. */
import type { ValueMap } from '../../../kernel/codec.ts';

/** A key of a section whose value is a seed for something that does not depend on the run's own seed. */
export interface SeedKey {
  /** What the key decides, such as `the order of replies`. */
  readonly decides: string;
  /** Whether the key has an effect in a run with this decoded section; by default it has. */
  readonly isUsed?: (section: ValueMap) => boolean;
}

/** A failure that a hunt counts without failing for it. It needs `expectation`, `message` or both. */
export interface KnownFailure {
  /** The name of the expectation that fails. */
  readonly expectation?: string;
  /** One text or several, which the failure's message must all contain. */
  readonly message?: string | readonly string[];
  /** Why the failure is accepted. */
  readonly because: string;
  /**
   * Whether the run cannot go on after this failure. Goals that the run then misses do not count as further failures.
   */
  readonly endsRun?: boolean;
}
