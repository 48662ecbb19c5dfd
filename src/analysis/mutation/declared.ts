/**
 * Mutants that the user has declared equivalent: no run can tell them from the unmutated role.
 *
 * A file of plain text: lines that begin with `#` say why, and the lines under them name mutants, one a line; an empty
 * line ends a reason. Declared mutants are not hunted and are not counted.
 */

export type Declared =
  | { readonly kind: 'read'; readonly reasons: ReadonlyMap<string, string> }
  /** What is wrong, with the line. */
  | { readonly kind: 'refused'; readonly message: string };

/** Reads such a file; `mutants` are the names of all existing mutants. */
export function readDeclared(text: string, file: string, mutants: ReadonlySet<string>): Declared {
  const reasons = new Map<string, string>();
  let reason: string[] = [];
  let named = false;
  for (const [index, line] of text.split('\n').entries()) {
    const refuse = (message: string): Declared => ({ kind: 'refused', message: `${file}:${index + 1}: ${message}` });
    if (line.trim() === '') {
      reason = [];
    } else if (line.startsWith('#')) {
      reason = named ? [line.slice(1).trim()] : [...reason, line.slice(1).trim()];
      named = false;
    } else {
      const name = line.trim();
      if (reason.length === 0) {
        return refuse('a mutant is declared equivalent without a reason: expected a line with # above it');
      }
      if (!mutants.has(name)) return refuse(`there is no mutant "${name}"`);
      if (reasons.has(name)) return refuse(`the mutant "${name}" is declared twice`);
      reasons.set(name, reason.join(' '));
      named = true;
    }
  }
  return { kind: 'read', reasons };
}
