/**
 * The two sizes of a benchmark. With `--tiny` it does just enough to show that its code still works.
 *
 * Sizes are constants of their modules, so the flag is read here, before `main.ts` parses the others.
 */

/** Whether this process was started with `--tiny`. */
export const isTiny: boolean = process.argv.includes('--tiny');

/** The arguments that give a child process or thread the size of this one. */
export const sizeFlags: readonly string[] = isTiny ? ['--tiny'] : [];

/** Chooses the value for the size of this run. */
export function bySize<Value>(full: Value, tiny: Value): Value {
  return isTiny ? tiny : full;
}

/** All cases of a benchmark, or only the first in a tiny run. */
export function firstIfTiny<Case>(cases: readonly Case[]): readonly Case[] {
  return isTiny ? cases.slice(0, 1) : cases;
}
