/** How a section is read from a file that Orrery 0.5.0 or an earlier version has stored (scenario/stored). */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { DefaultsInput } from './section-defaults.ts';

/** What a section contributes to the migration of stored scenarios. It describes the past, so it never grows. */
export interface SectionMigration {
  /**
   * Rewrites the keys that the file has under the section, before they are decoded: it drops the keys that no longer
   * exist, and respells the others. The values are unchecked. Call `tell` with a whole sentence wherever the file asked
   * for a behaviour that is gone.
   */
  readonly rewrite?: (written: ValueMap, tell: (sentence: string) => void) => ValueMap;
  /**
   * Replaces the section's `withDefaults` for a stored run, and for a training that is under way. It adds the values
   * that the section got under the file's `edition`, from 1 to 7, because the file does not hold all of them.
   */
  readonly withDefaults?: (section: ValueMap, input: DefaultsInput, edition: number) => ValueMap;
  /** The keys that only `withDefaults` of this migration adds. A training that is resumed again keeps them. */
  readonly ownKeys?: readonly string[];
}
