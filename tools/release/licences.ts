/** Checks the licence that each locked package declares, as an SPDX expression (SPDX 2.3, annex D). */
import parse from 'spdx-expression-parse';
import { idAt, nameAt, type Lock } from './lock.ts';

/** Permissive licences, which ask for no more than a notice. */
const allowed: ReadonlySet<string> = new Set([
  '0BSD',
  'Apache-2.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'CC0-1.0',
  'ISC',
  'MIT',
  'Unlicense',
]);

export interface Exception {
  readonly names: RegExp;
  readonly licence: string;
  readonly reason: string;
}

/** Each holds only for packages that are neither installed with Orrery nor bundled into it. */
const knownExceptions: readonly Exception[] = [
  {
    names: /^lightningcss(?:-|$)/u,
    licence: 'MPL-2.0',
    reason: "vite's CSS minifier; the licence covers its files and not its output",
  },
  {
    names: /^argparse$/u,
    licence: 'Python-2.0',
    reason: "js-yaml's command line, which dclint brings; permissive, with longer terms",
  },
  { names: /^minimatch$/u, licence: 'BlueOak-1.0.0', reason: 'TypeDoc matches paths with it; permissive' },
  { names: /^spdx-exceptions$/u, licence: 'CC-BY-3.0', reason: 'a list of names, which only this check reads' },
];

function isSatisfied(expression: parse.Info): boolean {
  if ('license' in expression) return expression.exception === undefined && allowed.has(expression.license);
  const sides = [expression.left, expression.right];
  return expression.conjunction === 'or' ? sides.some(isSatisfied) : sides.every(isSatisfied);
}

function objectionTo(licence: string | undefined): string | undefined {
  if (licence === undefined) return 'declares no licence';
  try {
    return isSatisfied(parse(licence)) ? undefined : `has the licence ${licence}, which is not allowed`;
  } catch {
    return `declares ${JSON.stringify(licence)}, which is no SPDX expression`;
  }
}

/** One sentence for each problem. `shipped` has the folders of the packages that users get. */
export function licenceProblems(lock: Lock, shipped: ReadonlySet<string>, exceptions = knownExceptions): string[] {
  const unused = new Set(exceptions);
  const problems: string[] = [];
  for (const [folder, { license, link }] of Object.entries(lock)) {
    // A link's target has an entry of its own.
    const objection = link ? undefined : objectionTo(license);
    if (objection === undefined) continue;
    const exception = exceptions.find(({ names, licence }) => licence === license && names.test(nameAt(lock, folder)));
    if (exception !== undefined) unused.delete(exception);
    const subject = `${idAt(lock, folder)} ${objection}`;
    if (shipped.has(folder)) problems.push(`${subject}, and users get it: replace it.`);
    else if (exception === undefined) {
      problems.push(`${subject}: replace it, or add an exception to tools/release/licences.ts.`);
    }
  }
  return [
    ...problems,
    ...[...unused].map(({ names }) => `No package needs the exception for ${names.source}: remove it.`),
  ];
}
