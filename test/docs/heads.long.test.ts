/** The commands at the head of each guide in docs/guides print what these pages show, from the packed package. */
import { expect, test } from 'vitest';
import { prepareToFollowHeads } from './follow-head.ts';
import { followedGuides } from './heads.ts';

const followHead = prepareToFollowHeads();
const guides = Object.entries(followedGuides).filter(([guide]) => guide.startsWith('guides/'));

test.for(guides)('%s', async (guide, context) => {
  expect.hasAssertions();
  await followHead(guide, context);
});
