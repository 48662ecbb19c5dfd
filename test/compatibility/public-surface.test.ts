/**
 * What was public at a promised commit still is, so that what users wrote for that commit keeps working.
 *
 * promised.json holds the lists of those commits. An addition needs no change there. What is missing is a broken
 * promise: bring the name back. If users gain by its loss, add it to `deleted`, and its upgrade step to the changelog.
 */
import { expect, test } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { storedProject } from '../support/releases/stored-project.ts';
import { trustRuns } from '../support/trust-runs.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { explorerAnswers } from './answers.ts';
import { jsonAnswers } from './json-answers.ts';
import { readPromises, without, type Lists, type Promises } from './promises.ts';
import { commandLine, fileWords, importPaths, nodeRequests, vocabulary } from './public-surface.ts';
import { shipped } from './shipped.ts';

const promised = Object.entries(readPromises());

/** What was deleted on purpose. Each pattern is matched against `LIST: NAME`. */
const deleted: readonly RegExp[] = [
  // The manual never showed these names of the modules that it offers as libraries.
  /^orrery\/protocols\/(?:htx|sphinx|vm)\/\w+: (?:advance|Step|Hop|Product|ProductHook)$/u,
  // This example is one Python file now.
  /^further files that ship: examples\/learning\/fedproto\.ts$/u,
  // These files lie below `scenarios` now. The manual's commands take a soak by its name.
  /^further files that ship: (?:models|soaks)\//u,
  // Second spellings.
  /^scenario files: (?:draws|(?:faults|operate)\[\]\.at\.record|[\w-]+\.model = quadratic)(?: = |$)/u,
  // Keys and words that only selected an earlier behaviour.
  /^scenario files: (?:siteRules|mixnet\.renewKeys|owner\.counts|requesters\.tuning = fixed)(?: = |$)/u,
  /^scenario files: (?:training|asynchronous|gossip-averaging|swarm)\.(?:result|trackLowestLoss)(?: = |$)/u,
  /^scenario files: (?:owner|peerWork|requesters)\.result(?: = |$)/u,
];

/** What the lists of the promised commits have and today's lack, a sentence each. */
function broken(part: keyof Promises, today: Lists): string[] {
  return promised.flatMap(([commit, promises]) => {
    const reason = `and users of commit ${commit} rely on it`;
    return Object.entries(without(promises[part], today)).flatMap(([what, names]) => {
      if (today[what] === undefined) return [`${what}: gone altogether, ${reason}`];
      const lost = names.filter((name) => !deleted.some((pattern) => pattern.test(`${what}: ${name}`)));
      return lost.map((name) => `${what}: "${name}" is gone, ${reason}`);
    });
  });
}

test('a list without one of its names is a broken promise, and an addition is none', () => {
  const gone = new Set(['orrery why', 'orrery run --resume VALUE']);
  const verbs = commandLine()['verbs and flags']!.filter((name) => !gone.has(name));
  const findings = broken('names', { 'verbs and flags': [...verbs, 'orrery explain'] });
  expect(findings.filter((line) => /^(?:verbs|exit)/u.test(line))).toEqual([
    'verbs and flags: "orrery run --resume VALUE" is gone, and users of commit 780e25aa rely on it',
    'verbs and flags: "orrery why" is gone, and users of commit 780e25aa rely on it',
    'exit codes: gone altogether, and users of commit 780e25aa rely on it',
  ]);
});

test('import paths, with the names that they export', () => {
  expect(broken('imports', importPaths())).toEqual([]);
});

test('keys and words of files, verbs, flags, exit codes, and requests to live nodes', () => {
  const today = { ...fileWords(), ...vocabulary(), ...commandLine(), ...nodeRequests(), ...shipped(repositoryRoot) };
  expect(broken('names', today)).toEqual([]);
});

test("keys of the explorer's answers, of what verbs print with --json, and of verdict.json", async () => {
  const folder = storedProject();
  trustRuns(); // The explorer's folder is not the working folder here.
  const ofExplorer = await explorerAnswers(folder);
  const ofVerbs = await jsonAnswers(folder, (words) => orreryHere(words, { folder }));
  expect(broken('answers', { ...ofExplorer, ...ofVerbs })).toEqual([]);
});
