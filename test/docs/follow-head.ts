/** Follows the commands at the head of one guide. */
import type { TestContext } from 'vitest';
import { needs } from '../support/python.ts';
import type { Preparation } from './heads.ts';
import { installForReaders, readGuide } from './reader.ts';

/** Installs the package for the tests of a file, and returns the function that follows a guide. */
export function prepareToFollowHeads() {
  const createReader = installForReaders();
  return async ([guide, { filesOf, setUp, suffix, pythonModule }]: [string, Preparation], context: TestContext) => {
    if (pythonModule !== undefined) needs(context, pythonModule);
    const reader = createReader(readGuide(guide), filesOf === undefined ? '' : readGuide(filesOf));
    if (setUp !== undefined) await reader.follow(setUp);
    await reader.followHead(guide, { rewrite: (line) => `${line} ${suffix ?? ''}` });
  };
}
