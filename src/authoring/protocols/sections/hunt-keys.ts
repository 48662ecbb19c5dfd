/** What a section tells a hunt: the keys that it may vary, and the failures that it should accept. Types only. */
import type { ValueMap } from '../../../kernel/codec.ts';

/** A key of a section whose whole number seeds something that the run's own seed leaves alone. */
export interface SeedKey {
  /** What it decides, such as `the order of replies`. */
  readonly decides: string;
  /** Whether it decides that in a run with this decoded section; by default it does. */
  readonly isUsed?: (section: ValueMap) => boolean;
}

/** A failure that a hunt counts without failing for it. It needs `expectation`, `message` or both. */
export interface KnownFailure {
  /** The name of the expectation that fails. */
  readonly expectation?: string;
  /** One text or several, which the failure's message must all contain. */
  readonly message?: string | readonly string[];
  /** Why it is accepted. */
  readonly because: string;
  /** Whether the run cannot go on after it, so that goals which it then misses are no further failures. */
  readonly endsRun?: boolean;
}
