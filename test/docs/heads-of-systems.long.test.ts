/** The same as heads.long.test.ts, for the guides of the systems. try-it.long.test.ts follows their first pages. */
import { expect, test } from 'vitest';
import { prepareToFollowHeads } from './follow-head.ts';
import { followedSystemGuides } from './heads.ts';

const followHead = prepareToFollowHeads();

test.for(Object.entries(followedSystemGuides))('%s', async (guide, context) => {
  expect.hasAssertions();
  await followHead(guide, context);
});
