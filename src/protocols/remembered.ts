/** Memoization of pure functions. No answer depends on what is remembered, so none of it belongs to a snapshot. */

/** `compute` with its answers kept by text; all are forgotten when there are `max` of them. */
export function rememberedByText<Answer>(max: number, compute: (text: string) => Answer): (text: string) => Answer {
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

/** `compute` with its answer kept for as long as the value lives, which must never change. */
export function rememberedByIdentity<Given extends object, Answer>(compute: (given: Given) => Answer): (given: Given) => Answer {
  const known = new WeakMap<Given, Answer>();
  return (given) => {
    let answer = known.get(given);
    if (answer === undefined) known.set(given, (answer = compute(given)));
    return answer;
  };
}
