/** Follows the commands at the head of one guide. */
import type { TestContext } from 'vitest';
import { needs } from '../support/python.ts';
import { readFiles, readHead } from './examples.ts';
import { continuingGuides, type Preparation } from './heads.ts';
import { readCases } from './pages.ts';
import { prepareReaders, readGuide, skipReport } from './reader.ts';

/** Installs the package for the tests of a file, and returns the function that follows a guide and its continuations. */
export function prepareToFollowHeads() {
  const createReader = prepareReaders({ isWarm: true });
  return async ([guide, preparation]: [string, Preparation], context: TestContext) => {
    const { filesOf, setUp, suffix, pythonModule, furtherCases, needsReport = false } = preparation;
    if (pythonModule !== undefined) needs(context, pythonModule);
    const reader = createReader(readGuide(guide), filesOf === undefined ? '' : readGuide(filesOf));
    if (setUp !== undefined) await reader.follow(setUp);
    const rewrite = (line: string): string => (needsReport ? line : skipReport(line)) + (suffix ?? '');
    await reader.followHead(guide, { rewrite });
    if (furtherCases !== undefined) {
      const cases = readCases(furtherCases);
      for (const [name, text] of readFiles(cases)) reader.write(name, text);
      for (const { line, shown } of readHead(cases).commands) await reader.follow(rewrite(line), shown);
    }
    for (const [next, before] of Object.entries(continuingGuides)) {
      if (before === guide) await reader.followHead(next, { rewrite });
    }
  };
}
