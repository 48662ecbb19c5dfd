/** The same as heads.long.test.ts, for the guides of the systems. try-it.long.test.ts follows their first pages. */
import { expect, test } from 'vitest';
import { prepareToFollowHeads } from './follow-head.ts';
import { followedSystemGuides } from './heads.ts';
import { triedGuides } from './shared-commands.ts';

const followHead = prepareToFollowHeads();
const guides = Object.entries(followedSystemGuides).filter(([guide]) => !triedGuides.includes(guide));

test.for(guides)('%s', async (guide, context) => {
  expect.hasAssertions();
  await followHead(guide, context);
});
