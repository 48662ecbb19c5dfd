/** The commands at the head of each guide in docs/guides print what these pages show, from the packed package. */
import { expect, test } from 'vitest';
import { prepareToFollowHeads } from './follow-head.ts';
import { followedGuides, type Preparation } from './heads.ts';

const untilServing =
  '> ui.log 2>&1 & while kill -0 $! && ! grep -q ^ui= ui.log; do sleep 1; done; kill $!; wait; cat ui.log';

/** The later sections of a guide that begin with an example of their own. */
const followedSections: Readonly<Record<string, Preparation>> = {
  'guides/failures#Asking why': {},
  'guides/failures#The explorer': {
    setUp: 'npx orrery run aggregator-replaced --no-report',
    suffix: ` --port 0 ${untilServing}`,
  },
  'guides/hunting#Coverage': {},
  'guides/hunting#Guided search': { setUp: 'cp "$CHECKOUT"/test/canaries/small/two-phase/* .' },
  'guides/hunting#Hunts over many machines': {
    filesOf: 'learning/ways-of-training#Selecting workers and stopping early',
  },
  'guides/machines#Devices': {},
  'guides/runs#Exporting a run': { filesOf: 'start/first-role', setUp: 'npx orrery run ping.yaml --no-report' },
};

const followHead = prepareToFollowHeads();
const guides = Object.entries(followedGuides).filter(([guide]) => guide.startsWith('guides/'));

test.for([...guides, ...Object.entries(followedSections)])('%s', async (guide, context) => {
  expect.hasAssertions();
  await followHead(guide, context);
});
