/**
 * Enforces the layout and determinism rules of ARCHITECTURE.md in every file of the project. The rules are in
 * test/tidy/, their own tests in test/tidy/rules.test.ts. Each finding is a line `file:line: what;
 * instead: …`.
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { entrySources } from './support/releases/entry-sources.ts';
import { formatFinding, type Finding } from './tidy/finding.ts';
import { browserEntries, pageBuilder } from './tidy/folders.ts';
import { findDeadFiles, findNodeBehind, findTfjsTypesBehind } from './tidy/import-graph.ts';
import { checkImports } from './tidy/import-rules.ts';
import { checkLiveIsGeneral, checkMechanisms } from './tidy/mechanism-rules.ts';
import { checkExplanations, checkLock, checkPins, dependenciesOf, type Manifest } from './tidy/package-rules.ts';
import { checkPlatform } from './tidy/platform-rules.ts';
import { checkCode, checkText } from './tidy/shape-rules.ts';
import { isCode, readSources, repositoryRoot } from './tidy/sources.ts';
import { checkSteadiness } from './tidy/steady-rules.ts';
import { parseSource, type ParsedSource } from './tidy/syntax.ts';
import { checkSystems, systemsIn } from './tidy/system-rules.ts';
import { checkWords } from './tidy/word-rules.ts';

const readText = (path: string) => readFileSync(join(repositoryRoot, path), 'utf8');
const manifestText = readText('package.json');
const manifest = JSON.parse(manifestText) as Manifest;
const entries = [...entrySources.values()].map((address) => address.slice(address.lastIndexOf('/src/') + 1));
const textFindings: Finding[] = [];
const sources = new Map<string, ParsedSource>();
for (const source of readSources()) {
  textFindings.push(...checkText(source));
  if (isCode(source.path)) sources.set(source.path, parseSource(source));
}

// Vitest's worker keeps this module while it runs other test files. The parsed sources take 500 MB, which each later
// garbage collection would have to mark.
afterAll(() => sources.clear());

/** Fails with all findings at once, one a line. */
function expectNone(findings: readonly Finding[]): void {
  expect(findings.map(formatFinding).join('\n')).toBe('');
}

function checkAll(check: (source: ParsedSource) => readonly Finding[]): Finding[] {
  return [...sources.values()].flatMap(check);
}

test('the rules see the project: its folders, its tests, its launcher', () => {
  for (const path of ['src/kernel/codec.ts', 'src/authoring/actors/define.ts', 'test/tidy.test.ts', 'bin/orrery.mjs']) {
    expect(sources.get(path)?.imports.length, path).toBeGreaterThan(0);
  }
});

test('imports keep to the folders, and libraries to theirs', () => {
  const bundled = JSON.parse(readText('tools/bundled/package.json')) as Manifest;
  const dependencies = new Set(
    Object.keys({
      ...bundled.dependencies,
      ...manifest.dependencies,
      ...manifest.optionalDependencies,
      ...manifest.peerDependencies,
    }),
  );
  expectNone(checkAll((source) => checkImports(source, dependencies)));
});

test('each system keeps to its folders, and systems form no cycle', () => {
  expect(systemsIn(sources)).toContain('chain');
  expectNone(checkSystems(sources));
});

test.each(browserEntries)('nothing behind %s needs Node', (entry) => {
  expect(sources.has(entry), `${entry} is missing`).toBe(true);
  expectNone(findNodeBehind(sources, entry));
});

test('only the entry point orrery/tfjs brings the types of TensorFlow.js into a project', () => {
  const others = entries.filter((entry) => entry !== 'src/tfjs.ts');
  expectNone(others.flatMap((entry) => findTfjsTypesBehind(sources, entry)));
  expect(findTfjsTypesBehind(sources, 'src/tfjs.ts')).not.toEqual([]);
});

test('no word of code reads a clock, chance, locale or host where results must repeat', () => {
  expectNone(checkAll(checkWords));
});

test('no test depends on chance, on the speed of the machine or on a port that others may take', () => {
  expectNone(checkAll(checkSteadiness));
});

test('a test that needs Linux or POSIX says so, unless it is long', () => {
  expectNone(checkAll(checkPlatform));
});

test('one file loads WebAssembly, one renames drafts, and one starts live nodes', () => {
  expectNone(checkAll(checkMechanisms));
});

test('src/live knows nothing of trainings', () => {
  expectNone(checkAll(checkLiveIsGeneral));
});

test('no rule is silenced, no observation is cast, and each export has a name and one file', () => {
  expectNone(checkAll(checkCode));
});

test('files have telling names, and hold no marker of unfinished work, path of one machine or host of a registry', () => {
  expectNone(textFindings);
});

test('every file of src is reached from the command line, and every file of the page from its beginning', () => {
  const testing = [...sources.keys()].filter((path) => path.startsWith('src/testing/'));
  // The registry has the lists of what ships.
  const roots = ['src/cli/main.ts', 'page/main.tsx', 'src/actors/registry.ts', ...testing, ...entries];
  expectNone(findDeadFiles(sources, roots, 'src/'));
  expectNone(
    findDeadFiles(
      sources,
      ['page/main.tsx', 'page/peer/main.tsx', 'page/chat/main.tsx', 'page/live/main.tsx', pageBuilder],
      'page/',
    ),
  );
});

test('dependencies are pinned, explained and locked without a registry', () => {
  const manifests = [
    'package.json',
    'tools/api-reference/package.json',
    'tools/bundled/package.json',
    'tools/site/package.json',
    'test/programs/packages/package.json',
    'test/programs/orms/package.json',
    'test/programs/stores/package.json',
  ];
  const names = manifests.flatMap((file) => [...dependenciesOf(JSON.parse(readText(file)) as Manifest).keys()]);
  const reasons = 'docs/dependencies.md';
  expectNone([
    ...manifests.flatMap((file) => checkPins(file, readText(file))),
    ...checkExplanations(new Set(names), reasons, readText(reasons)),
    ...[
      'package-lock.json',
      'tools/site/package-lock.json',
      'test/programs/packages/package-lock.json',
      'test/programs/orms/package-lock.json',
      'test/programs/stores/package-lock.json',
    ].flatMap((file) => checkLock(file, readText(file))),
  ]);
});

test('links in documents lead to files that exist', () => {
  const documents = globSync('{*,{docs,examples,test/canaries,tools}/**/*}.md', {
    cwd: repositoryRoot,
    exclude: ['**/node_modules'],
  });
  expect(documents).toContain('ARCHITECTURE.md');
  const link = /\]\((?!https?:|#)([^)\s#]+)/gu;
  const pathsIn = (document: string): string[] => Array.from(readText(document).matchAll(link), ([, path]) => path!);
  const broken = documents.flatMap((document) =>
    pathsIn(document)
      .filter((path) => !existsSync(join(repositoryRoot, dirname(document), path)))
      .map((path) => `${document}: ${path}`),
  );
  expect(broken).toEqual([]);
});
