/**
 * Ends a command that could not be parsed, with the verdict `invalid` as its last line, like every other end
 * of a run.
 *
 * Scripts read the last line of standard output after every kind of error, so a misspelt flag of `run` or
 * `replay`, or a misspelt verb, must not leave it empty. Verbs that normally print no verdict print none
 * here.
 */
import { printableJson } from '../kernel/text/plain-words.ts';
import { shellWord } from '../platform/user-shell.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { systemVerbs } from './system-verbs.ts';
import { invalidVerdict, verdictLine } from './verdict-line.ts';

/** Verbs that print no verdict. */
const otherVerbs: ReadonlySet<string> = new Set([
  'help',
  'list',
  'init',
  'report',
  'export',
  'study',
  'data',
  'privacy',
  'doctor',
  'ui',
  'deploy',
  'node',
  'status',
  'completion',
  'backup',
  'restore',
]);

/**
 * The last line of a check that could not begin, as analysis/check/check-text writes it, which --help does not load.
 */
const invalidCheckLine = 'check=invalid model=- unique=0 states=0 depth=0 wall=0.000';

/** The last line of a shrinking that could not begin, as verbs/results/shrink writes it. */
const invalidShrinkLine = 'shrink=invalid scenario=- faults=0..0 nodes=0..0 tries=0 wall=0.000';

/** The last line of an explanation that could not begin, as verbs/results/why writes it. */
const invalidWhyLine = 'why=invalid scenario=- property=- ancestors=0 shown=0 wall=0.000 certain=-';

/**
 * The last line of a hunt and of a worker that could not begin, as verbs/hunt/hunt and verbs/hunt/hunt-worker write
 * them.
 */
export const invalidHuntLine =
  'hunt=invalid scenario=- runs=0 known=0 failed=0 distinct=0 cached=0 virtual=0.000000 wall=0.000';
const invalidWorkerLine = 'worker=invalid batches=0 runs=0 undelivered=0 wall=0.000';

const invalidLines: ReadonlyMap<string, string> = new Map([
  ['check', invalidCheckLine],
  ['shrink', invalidShrinkLine],
  ['why', invalidWhyLine],
  ['hunt', invalidHuntLine],
]);

/** Removes user names and passwords from addresses, because nothing that is printed may contain a password. */
export function withoutPasswords(text: string): string {
  return text.replaceAll(/:\/\/\S*@/gu, '://…@').replaceAll(/password=[^&\s]*/gu, 'password=…');
}

/** Prints the verdict of a command that could not be parsed or was aborted; `message` is the reason. */
export function endUsage(
  argv: readonly string[],
  message: string,
  terminal: Terminal,
  outcome: 'invalid' | 'aborted' = 'invalid',
): void {
  const [verb] = argv;
  if (verb === undefined || verb.startsWith('-') || otherVerbs.has(verb)) return;
  if (verb === 'verify' || Object.hasOwn(systemVerbs, verb)) {
    if (argv.includes('--json')) terminal.result(printableJson({ error: 'invalid', message }));
    return;
  }
  const line = invalidLines.get(verb);
  if (line !== undefined) {
    const json = printableJson({ [verb]: outcome, messages: [message] });
    return terminal.result(argv.includes('--json') ? json : line.replace('=invalid', `=${outcome}`));
  }
  if (verb === 'hunt-worker') return terminal.result(invalidWorkerLine);
  const verdict = invalidVerdict(
    {
      scenario: '-',
      seed: seedIn(argv),
      world: 'sim',
      replay: withoutPasswords(['npx', 'orrery', ...argv].map(shellWord).join(' ')),
      messages: [message],
    },
    outcome,
  );
  terminal.result(argv.includes('--json') ? printableJson(verdict) : verdictLine(verdict));
}

/** The seed among the arguments, as far as it can be read; otherwise the default. */
function seedIn(argv: readonly string[]): number {
  const after = argv.indexOf('--seed') + 1;
  const text = after > 0 ? argv[after] : argv.find((word) => word.startsWith('--seed='))?.slice('--seed='.length);
  const seed = text !== undefined && /^\d+$/u.test(text) ? Number(text) : 1;
  return Number.isSafeInteger(seed) ? seed : 1;
}
