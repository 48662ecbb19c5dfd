/** The same as heads.long.test.ts, for the guides of the systems. try-it.long.test.ts follows their first pages. */
import { expect, test } from 'vitest';
import { needs } from '../support/python.ts';
import { readCommands } from './examples.ts';
import { prepareToFollowHeads } from './follow-head.ts';
import { followedSystemGuides, laterSystemCommands } from './heads.ts';
import { prepareReaders, readGuide, skipReport } from './reader.ts';

const followHead = prepareToFollowHeads();
const createReader = prepareReaders({ isWarm: true });

test.for(Object.entries(followedSystemGuides))('%s', async (guide, context) => {
  expect.hasAssertions();
  await followHead(guide, context);
});

test.for(laterSystemCommands)('%s: %s', async ([guide, part, { setUp, pythonModule, needsReport }], context) => {
  expect.hasAssertions();
  if (pythonModule !== undefined) needs(context, pythonModule);
  const page = readGuide(guide);
  const { line, shown } = readCommands(page).find((one) => one.line.includes(part) && one.shown.length > 0)!;
  const reader = createReader(page);
  if (setUp !== undefined) await reader.follow(setUp);
  await reader.follow(needsReport === true ? line : skipReport(line), shown);
});
