/** The commands at the head of each guide print what these pages show, from the packed package. */
import { expect, test } from 'vitest';
import { needs } from '../support/python.ts';
import { followedGuides } from './heads.ts';
import { installForReaders, readGuide } from './reader.ts';

const createReader = installForReaders();

test.for(Object.entries(followedGuides))('%s', async ([guide, { filesOf, setUp, suffix, pythonModule }], context) => {
  expect.hasAssertions();
  if (pythonModule !== undefined) needs(context, pythonModule);
  const reader = createReader(readGuide(guide), filesOf === undefined ? '' : readGuide(filesOf));
  if (setUp !== undefined) await reader.follow(setUp);
  await reader.followHead(guide, { rewrite: (line) => `${line} ${suffix ?? ''}` });
});
