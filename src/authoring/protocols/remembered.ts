/** Memoization of pure functions. No answer depends on what is remembered, so none of it belongs to a snapshot. */

/** Memoizes `compute` by string. The cache is cleared when it has `max` entries. */
export function memoizeByText<Answer>(max: number, compute: (text: string) => Answer): (text: string) => Answer {
  const known = new Map<string, Answer>();
  return (text) => {
    let answer = known.get(text);
    if (answer === undefined) {
      if (known.size >= max) known.clear();
      known.set(text, (answer = compute(text)));
    }
    return answer;
  };
}

/** Memoizes `compute` by object identity for the lifetime of the argument, which must be immutable. */
export function memoizeByIdentity<Given extends object, Answer>(
  compute: (given: Given) => Answer,
): (given: Given) => Answer {
  const known = new WeakMap<Given, Answer>();
  return (given) => {
    let answer = known.get(given);
    if (answer === undefined) known.set(given, (answer = compute(given)));
    return answer;
  };
}

/**
 * Puts a prefix before names that recur. The engine copies and hashes a newly joined text at its first lookup in a
 * table, and a remembered one only once.
 */
export function makePrefixer(prefix: string): (name: string) => string {
  return memoizeByText(4_096, (name) => prefix + name);
}
