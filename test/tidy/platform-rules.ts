/** Finds tests that assume an operating system without asking test/support/platform.ts. Long tests may assume Linux. */
import type { Feature } from '../support/platform.ts';
import type { Finding } from './finding.ts';
import type { ParsedSource } from './syntax.ts';

/** How a line of code shows that it uses a feature. */
const uses: Readonly<Record<Feature, RegExp>> = {
  loopbackRange: /(?:\b(?:open|connect|listen|fetch|of)\(|Address\b|\bhost:).*\b127\.(?!0\.0\.1\b)\d+\.[\d$]/u,
  linux: /\(['`]\/(?:proc|sys)\/|\/dev\/(?:full|shm)\b|\('(?:unshare|prlimit)'/u,
  shell: /['`!]\/bin\/(?:ba)?sh\b|\('(?:sh|bash)', \[|\bshell: true|\bexecSync\(|\bmkfifo\b/u,
  fileModes: /\.mode & 0o|\bchmod [0-7]{3}|\bchmod(?:Sync)?\(.*0o(?![67]00|755)/u,
  signals: /\bkill\(.*'SIG(?:STOP|CONT|HUP|USR)/u,
};

/** Beginnings of paths below test/ to which the rule does not apply. */
const exceptions = [
  // The rule and its examples.
  'tidy/platform-rules',
  // Programs under test. conformance.test.ts knows what each needs.
  'programs/conformance/',
  // Only long tests use these.
  'api/c/example',
  'docs/reader',
  'end-to-end/deployed/',
  'support/containers/',
  'support/live/behind-routers',
  'support/live/hostile-peer',
  'support/live/flooding-program',
  // These also run outside of tests, where nothing can be skipped.
  'tiers/costs',
  'end-to-end/accidents/changes',
  'end-to-end/accidents/machines',
];

/** A use is guarded if a function around it has already asked for its feature, or for `linux`. */
export function checkPlatform({ path: file, text, calls, functions }: ParsedSource): Finding[] {
  if (!file.startsWith('test/') || file.endsWith('.long.test.ts')) return [];
  if (exceptions.some((start) => file.startsWith(`test/${start}`))) return [];

  return Object.entries(uses).flatMap(([feature, pattern]) => {
    if (!pattern.test(text)) return [];
    const guards = calls.filter(
      ({ name, args }) =>
        /^(?:skipWithout|checkWith|platformHas)$/u.test(name) && [`'${feature}'`, "'linux'"].includes(args[0]!),
    );
    const isGuarded = (line: number): boolean =>
      functions.some(
        (around) =>
          line < around.line + around.lineCount &&
          guards.some((guard) => around.line <= guard.line && guard.line <= line),
      );

    const what = `a use of ${feature}, which not every system has`;
    const instead = `first call skipWithout('${feature}') or checkWith('${feature}') of test/support/platform.ts`;
    return text.split('\n').flatMap((code, index) => {
      const isUse = pattern.test(code) && !/^\s*(?:\/\/|\/?\*)/u.test(code);
      return isUse && !isGuarded(index + 1) ? [{ file, line: index + 1, what, instead }] : [];
    });
  });
}
