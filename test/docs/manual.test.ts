/** The shape of the manual. test/package.long.test.ts follows the same links in the installed package. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { searchTerms } from '../../tools/site/search-terms.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { blocksOf, brokenLinks, commandsOf, linksOf, proseOf, readPages } from './pages.ts';

const pages = readPages(repositoryRoot);
const written = [...pages].filter(([path]) => !/^docs\/(?:reference|gallery)\//u.test(path));

test('links lead to files and headings that exist', () => {
  expect(brokenLinks(repositoryRoot)).toEqual([]);
});

test('a link to a missing file or heading is found', () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'README.md'), '# A `b`, c\n[sound](#a-b-c) [heading](#d) [file](e.md)');
  expect(brokenLinks(folder)).toEqual(['README.md: README.md#d', 'README.md: e.md']);
});

test('the index links every written page', () => {
  const linked = new Set(linksOf('docs/README.md', pages.get('docs/README.md')!).map(({ path }) => path));
  expect(written.map(([path]) => path).filter((path) => !linked.has(path))).toEqual(['README.md']);
});

test("grep finds each of the field's terms in the page about it", () => {
  // A term that a line break divides counts as missing, because grep reads line by line.
  const missing = searchTerms.filter(([term, path]) => !pages.get(path)!.toLowerCase().includes(term.toLowerCase()));
  expect(missing).toEqual([]);
});

test('the source files that pages name exist', () => {
  const sourcePath = /(?<=`)(?:src|test|tools|assets|examples)\/[a-z-]+\/[a-z\d/.-]+(?=`)/gu;
  const named = written.flatMap(([, text]) => proseOf(text).match(sourcePath) ?? []);
  const missing = named.filter((path) => !['', '.ts'].some((end) => existsSync(join(repositoryRoot, path + end))));
  // `echo` is the system that a reader adds.
  expect(missing.filter((path) => !path.includes('/echo'))).toEqual([]);
});

test('pages for users point to no source file, which the package lacks', () => {
  const forUsers = written.filter(([path]) => !/^(?:ARCHITECTURE|docs\/project\/)/u.test(path));
  expect(forUsers.flatMap(([, text]) => proseOf(text).match(/\bsrc\/[a-z-]+\/\S+/gu) ?? [])).toEqual([]);
});

/** The manual, and the pages beside it that users read too. */
const allPages = new Map(pages);
for (const path of ['CHANGELOG.md', 'SECURITY.md', 'sdk/python/README.md']) {
  allPages.set(path, readFileSync(join(repositoryRoot, path), 'utf8'));
}

const pageOfCommits = 'docs/compatibility.md';

/**
 * The commits that a page names. In prose, that is any word that looks like a hash. Blocks and quoted phrases of output
 * are full of ids, so there a word counts only if it is a `known` commit, or follows "commit" or `--compare`.
 */
function findCommits(text: string, known: readonly string[]): string[] {
  const prose = proseOf(text).replaceAll(/`[^`\n]*`/gu, (code) => (code.includes(' ') ? '' : code));
  const hashLike = /(?<![\w.-])(?!ed25519)(?=\d*[a-f])(?=[a-f]*\d)(?:[\da-f]{7,12}|[\da-f]{40})\b(?!…)/gu;
  const introduced = /(?<=\bcommits? |--compare )[\da-f]{7,40}\b/gu;
  const words = text.match(/\b[\da-f]{7,40}\b/gu) ?? [];
  const ofThisRepository = words.filter((word) => known.some((commit) => commit.startsWith(word.slice(0, 7))));
  return [...new Set([...(prose.match(hashLike) ?? []), ...(text.match(introduced) ?? []), ...ofThisRepository])];
}

test('only compatibility.md names commits, because users have versions', () => {
  // The page lists every release, so this needs no git history, which a shallow clone lacks.
  const known = pages.get(pageOfCommits)!.match(/\b[\da-f]{7,40}\b/gu)!;
  const checked = [...allPages].filter(([path]) => path !== pageOfCommits);
  const named = checked.flatMap(([path, text]) => findCommits(text, known).map((commit) => `${path}: ${commit}`));
  expect(named).toEqual([]);
});

test.each([
  ['This holds since 1f64f5b0.', ['1f64f5b0']],
  ['This holds since `1f64f5b0`.', ['1f64f5b0']],
  ['See commit 1234567.', ['1234567']],
  ['```sh\ngit checkout 9957945\n```', ['9957945']],
  ['```sh\nnpm run bench -- --compare e45463cb\n```', ['e45463cb']],
  ['Up to 1000000 keys of ed25519 are defaced, as in `provider (1a2b3c4d)`.\n```text\njob 6c2ea60f\n```', []],
])('the commits in %j are %j', (text, commits) => {
  expect(findCommits(text, ['9957945'])).toEqual(commits);
});

const firstPages = written.map(([path]) => path).filter((path) => /^docs\/systems\/.*README/u.test(path));

test.each(firstPages)('%s begins with three commands, and has design, guarantees and limits', (path) => {
  const text = pages.get(path)!;
  const headings = text.match(/(?<=^## ).*/gmu)!;
  expect(headings[0]).toBe('Try it');
  expect(commandsOf(blocksOf(text, 'sh')[0]!)).toHaveLength(3);
  expect(headings).toEqual(expect.arrayContaining(['Design', 'Guarantees', 'Limits']));
});
