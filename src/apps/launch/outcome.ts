/** What one check of `orrery ready` found. */

export interface Outcome {
  readonly status: 'passed' | 'failed' | 'unchecked';
  /** What was seen, one sentence each. */
  readonly reasons: readonly string[];
  /** What to do; null where the check passed. */
  readonly remedy: string | null;
}

export const passed = (reason: string): Outcome => ({ status: 'passed', reasons: [reason], remedy: null });
export const failed = (reasons: readonly string[], remedy: string): Outcome => ({ status: 'failed', reasons, remedy });
export const unchecked = (reason: string, remedy: string): Outcome => ({
  status: 'unchecked',
  reasons: [reason],
  remedy,
});

/** Fails with the problems, if there are any. */
export const unless = (problems: readonly string[], remedy: string, otherwise: Outcome): Outcome =>
  problems.length > 0 ? failed([...new Set(problems)], remedy) : otherwise;

const namedMax = 4;

/** Lists the first few names, followed by "and N more". */
export const someOf = (names: readonly string[]): string =>
  names.slice(0, namedMax).join(', ') + (names.length > namedMax ? ` and ${names.length - namedMax} more` : '');
