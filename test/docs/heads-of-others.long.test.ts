/** The same as heads.long.test.ts, for the guides in the other folders. One file would exceed a turn of CI. */
import { expect, test } from 'vitest';
import { prepareToFollowHeads } from './follow-head.ts';
import { followedGuides } from './heads.ts';

const followHead = prepareToFollowHeads();
const guides = Object.entries(followedGuides).filter(([guide]) => !guide.startsWith('guides/'));

test.for(guides)('%s', async (guide, context) => {
  expect.hasAssertions();
  await followHead(guide, context);
});
